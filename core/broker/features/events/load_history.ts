// The broker's client traffic in each minute of the last day, for the console's charts.

import { DAY_MS, MINUTE_MS, SECOND_MS } from "../../../platform/base/units.ts";
import type { Clock } from "../../../platform/host/host.ts";
import type { TopicMetrics } from "../../../platform/metrics/broker_metrics.ts";
import {
  describeLoadHistoryRequest,
  describeLoadHistoryResponse,
} from "../../../platform/wire/kafka/messages/describe_load_history.ts";
import type { Infer } from "../../../platform/wire/kafka/schema.ts";
import {
  type HandlerContext,
  serve,
  type ServedApi,
} from "../../api/context.ts";

type Sample = Infer<typeof describeLoadHistoryResponse>["samples"][number];

export class LoadHistory {
  /** Oldest first. They end at whole minutes, so that the samples of brokers can be added. */
  readonly samples: Sample[] = [];
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly #traffic: TopicMetrics;
  #minuteMs: number;
  #sampledMs: number;
  #totals: readonly number[] = [0, 0, 0];

  constructor(
    clock: Pick<Clock, "wallMs" | "monotonicMs">,
    traffic: TopicMetrics,
  ) {
    this.#clock = clock;
    this.#traffic = traffic;
    this.#minuteMs = this.#currentMinuteMs();
    this.#sampledMs = clock.monotonicMs();
  }

  tick(): void {
    const timeMs = this.#currentMinuteMs();
    if (timeMs === this.#minuteMs) return;
    const { bytesIn, bytesOut, messagesIn } = this.#traffic;
    const totals = [bytesIn.count, bytesOut.count, messagesIn.count];
    const nowMs = this.#clock.monotonicMs();
    const seconds = (nowMs - this.#sampledMs) / SECOND_MS;
    const [bytesInPerSecond, bytesOutPerSecond, recordsInPerSecond] = totals
      .map((total, at) =>
        Math.round((total - this.#totals[at]) / seconds * 100) / 100
      );
    const { samples } = this;
    // The clock may have been set back.
    while ((samples.at(-1)?.timeMs ?? -Infinity) >= timeMs) samples.pop();
    samples.push({
      timeMs,
      bytesInPerSecond,
      bytesOutPerSecond,
      recordsInPerSecond,
    });
    while (samples[0].timeMs <= timeMs - DAY_MS) samples.shift();
    this.#minuteMs = timeMs;
    this.#sampledMs = nowMs;
    this.#totals = totals;
  }

  #currentMinuteMs(): number {
    return Math.floor(this.#clock.wallMs() / MINUTE_MS) * MINUTE_MS;
  }
}

export const describeLoadHistory: ServedApi = serve(
  describeLoadHistoryRequest,
  describeLoadHistoryResponse,
  {
    versions: [0, 0],
    requires: [["Describe", "Cluster"]],
    handle: ({ sinceMs }, { broker }: HandlerContext<"features">) => ({
      throttleTimeMs: 0,
      errorCode: 0,
      samples: broker.features.get(LoadHistory).samples.filter(({ timeMs }) =>
        timeMs >= sinceMs
      ),
    }),
    failure: (failure) => ({ throttleTimeMs: 0, ...failure, samples: [] }),
  },
);
