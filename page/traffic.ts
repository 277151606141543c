// The cluster's traffic over time: the brokers' history, followed by the page's own samples.

import type {
  BrokerRow,
  LoadRow,
} from "../core/broker/features/console/rows.ts";
import { moment, sum } from "./format.ts";

const KEPT_SECONDS = 15 * 60;

interface Look {
  readonly seconds: number;
  readonly brokers: readonly BrokerRow[];
}

type Rate = "bytesIn" | "bytesOut" | "recordsIn";

/** Rates per second; `null` is a gap. Times are in seconds since 1970. */
export type Traffic =
  & { readonly times: number[] }
  & Readonly<Record<Rate, (number | null)[]>>;

let looks: readonly Look[] = [];

/** The next user may not be allowed to see the samples. */
export function forgetTraffic(): void {
  looks = [];
}

/** Adds the brokers' current values. @returns Rates per second, for each sample. */
export function noteTraffic(brokers: readonly BrokerRow[]): Traffic {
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
  field: Rate,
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

/** The sums of the brokers' minutes, and then the later samples of `recent`. */
export function withHistory(
  history: readonly LoadRow[],
  recent: Traffic,
): Traffic {
  const minutes = Map.groupBy(history, ({ time }) => Date.parse(time) / 1000);
  const past = [...minutes.keys()].flatMap((time, at, all) =>
    all[at + 1] > time + 60 ? [time, time + 60] : time
  );
  const isLater = (_: unknown, at: number): boolean =>
    recent.times[at] > (past.at(-1) ?? 0);
  const rates = (field: Rate): (number | null)[] => [
    ...past.map((time) =>
      sum(minutes.get(time)?.map((row) => row[`${field}PerSecond`]) ?? [])
    ),
    ...recent[field].filter(isLater),
  ];
  return {
    times: [...past, ...recent.times.filter(isLater)],
    bytesIn: rates("bytesIn"),
    bytesOut: rates("bytesOut"),
    recordsIn: rates("recordsIn"),
  };
}

/** Names the brokers whose traffic the sums lack, because they are down or have restarted. */
export function historyGaps(
  history: readonly LoadRow[],
  brokers: readonly BrokerRow[],
): string[] {
  if (history.length === 0) return [];
  return brokers.filter(({ state }) => state !== "gone").flatMap(({ id }) => {
    const first = history.find(({ broker }) => broker === id);
    if (first === undefined) return `broker ${id}`;
    const firstMs = Date.parse(first.time);
    return firstMs - Date.parse(history[0].time) > 60_000
      ? `broker ${id} before ${moment(firstMs)}`
      : [];
  });
}
