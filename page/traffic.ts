// The cluster's traffic since the page was opened: brokers keep no history.

import type { BrokerRow } from "../core/broker/features/console/rows.ts";
import { sum } from "./format.ts";

const KEPT_SECONDS = 15 * 60;

interface Look {
  readonly seconds: number;
  readonly brokers: readonly BrokerRow[];
}

let looks: readonly Look[] = [];

/** Adds the brokers' current values. @returns Rates per second, for each sample. */
export function noteTraffic(brokers: readonly BrokerRow[]) {
  const seconds = Date.now() / 1000;
  looks = [...looks.filter((look) => look.seconds > seconds - KEPT_SECONDS), {
    seconds,
    brokers,
  }];
  return {
    times: looks.map((look) => look.seconds),
    bytesIn: ratesOf("bytesIn"),
    bytesOut: ratesOf("bytesOut"),
    recordsIn: ratesOf("recordsIn"),
  };
}

/** From the counter's growth; from a broker's own mean rate if it is new or has restarted. */
function ratesOf(
  field: "bytesIn" | "bytesOut" | "recordsIn",
): (number | null)[] {
  return looks.map(({ seconds, brokers }, index) => {
    const before: Look | undefined = looks[index - 1];
    return sum(brokers.map((broker) => {
      const earlier = before?.brokers.find(({ id }) => id === broker.id);
      const grown = (broker[field] ?? NaN) - (earlier?.[field] ?? NaN);
      return grown >= 0
        ? grown / (seconds - before.seconds)
        : broker[`${field}PerSecond`];
    }));
  });
}
