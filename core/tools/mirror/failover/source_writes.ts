// Finds the source topics to which producers still write. A promotion would leave their records behind.

import { spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { SECOND_MS } from "../../../platform/base/units.ts";
import { sleep } from "../../../platform/host/host.ts";
import { type FlowClients, mapAtOnce } from "../clients.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";

/** A producer that pauses for longer goes unnoticed. */
const WATCH_MS = 2 * SECOND_MS;

/** Runs `step`, and returns the names of the source topics that grow during it, or within the first two seconds. */
export async function topicsWrittenDuring(
  { host: { clock }, source }: FlowClients,
  topics: readonly MirroredTopic[],
  step: () => Promise<void>,
): Promise<string[]> {
  const readEnds = (): Promise<number[]> =>
    mapAtOnce(
      topics,
      async ({ original }) =>
        sum(
          (await spansOf(source, original!.partitions)).map(({ end }) => end),
        ),
    );
  const before = await readEnds();
  const untilMs = clock.monotonicMs() + (topics.length > 0 ? WATCH_MS : 0);
  await step();
  await sleep(clock, Math.max(untilMs - clock.monotonicMs(), 0));
  const after = await readEnds();
  return topics.filter((_, index) => after[index] > before[index])
    .map(({ topic }) => topic);
}
