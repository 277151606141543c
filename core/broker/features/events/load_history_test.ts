import { deepStrictEqual, equal } from "node:assert/strict";
import { DAY_MS, MINUTE_MS } from "../../../platform/base/units.ts";
import { TopicMetrics } from "../../../platform/metrics/broker_metrics.ts";
import { LoadHistory } from "./load_history.ts";

Deno.test("the load history has each minute of the last day once, also after the clock is set back", () => {
  let nowMs = 0, shiftMs = 0;
  const traffic = new TopicMetrics("");
  const history = new LoadHistory({
    wallMs: () => nowMs + shiftMs,
    monotonicMs: () => nowMs,
  }, traffic);
  const second = (): void => {
    nowMs += 1000;
    traffic.bytesIn.count += 500;
    traffic.messagesIn.count += 5;
    history.tick();
  };
  while (nowMs < 2 * DAY_MS) second();
  equal(history.samples.length, 1440);
  deepStrictEqual(history.samples[0], {
    timeMs: DAY_MS + MINUTE_MS,
    bytesInPerSecond: 500,
    bytesOutPerSecond: 0,
    recordsInPerSecond: 5,
  });
  shiftMs = -10 * MINUTE_MS;
  second();
  equal(history.samples.length, 1430);
});
