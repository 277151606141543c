// Finds the source topics to which producers still write. A promotion would leave their records behind.

import { OffsetAt } from "../../../client/list_offsets.ts";
import { listOffsetsAt } from "../../../client/topic_lookups.ts";
import { SECOND_MS } from "../../../platform/base/units.ts";
import { sleep } from "../../../platform/host/host.ts";
import type { FlowClients } from "../clients.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";

/** A producer that pauses for longer goes unnoticed. */
const WATCH_MS = 2 * SECOND_MS;

/** Runs `step`, and returns the names of the source topics that grow during it, or within the first two seconds. */
export async function topicsWrittenDuring(
  { host: { clock }, source }: FlowClients,
  topics: readonly MirroredTopic[],
  step: () => Promise<void>,
): Promise<string[]> {
  if (topics.length === 0) return await step().then(() => []);
  const partitions = topics.flatMap(({ original }) => original!.partitions);
  const readEnds = (): Promise<number[]> =>
    listOffsetsAt(source, partitions, OffsetAt.latest);
  const before = await readEnds();
  const untilMs = clock.monotonicMs() + WATCH_MS;
  await step();
  await sleep(clock, Math.max(untilMs - clock.monotonicMs(), 0));
  const after = await readEnds();
  const grown = partitions.filter((_, index) => after[index] > before[index]);
  return [...new Set(grown.map(({ topic }) => topic))];
}
