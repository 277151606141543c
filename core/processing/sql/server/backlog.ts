// Whether a query and its feeders are catching up. A live query has lag between its commits too.

import type { Admin } from "../../../client/admin.ts";
import { partitionKey } from "../../../client/metadata.ts";
import { sum } from "../../../platform/base/sum.ts";
import type { Clock } from "../../../platform/host/host.ts";
import { topicsToRead } from "../../streams/runtime/assignment/subscription.ts";
import {
  type Application,
  inputCounts,
  withFeeders,
} from "../../streams/runtime/watermarks/pipeline.ts";
import {
  type Input,
  offsetsAt,
  readSnapshot,
  type Snapshot,
} from "../../streams/runtime/watermarks/progress.ts";
import { listsOf, type SqlCluster } from "../cluster/cluster.ts";

/** The age up to which a waiting record is normal, in addition to two commit intervals for each query. */
const LIVE_MS = 5000;
/** A watermark that is further behind than this holds back the results of a replay. */
const HELD_MS = 60_000;

/** The number of offsets left to read, which is 0 if only windows have yet to close; `null` if the queries are current. */
export async function readBacklog(
  admin: Admin,
  cluster: SqlCluster,
  clock: Clock,
  own: Application,
  commitMs: number,
): Promise<number | null> {
  const applications = withFeeders(own), counts = await inputCounts(admin, own);
  const inputs = applications.flatMap(({ plan, applicationId: group }) =>
    (topicsToRead(plan, group) as string[]).flatMap((topic) =>
      Array.from(
        { length: counts.get(topic) ?? 0 },
        (_, partition): Input => ({ group, topic, partition }),
      )
    )
  );
  const now = await readSnapshot(admin, clock, inputs);
  const lagOf = (input: Input): number =>
    now.of(input).endOffset - now.of(input).offset;
  const lagging = inputs.filter((input) => lagOf(input) > 0);
  const count = sum(lagging.map(lagOf));
  const isStarting = lagging.some((input) =>
    !now.of(input).isExact && now.of(input).offset === 0
  );
  const holdsResults = inputs.map((input) => now.of(input)).some((
    { isWaiting, holdMs, partitionMs, watermarkMs },
  ) => isWaiting && holdMs > 0 && partitionMs - watermarkMs > HELD_MS);
  if (isStarting || holdsResults) return count;
  if (count === 0) return null;
  const liveMs = LIVE_MS + 2 * commitMs * applications.length;
  const wallMs = clock.wallMs(), recentMs = Math.floor(wallMs - liveMs);
  const recent = await offsetsAt(admin, lagging, recentMs);
  const hasOldRecords = lagging.some((input) => {
    const offset = recent.get(partitionKey(input))!;
    return offset < 0 || now.of(input).offset < offset;
  });
  if (hasOldRecords) return count;
  // The search by time also stops at a transaction marker or a timestamp in the future, and old records may follow those.
  const unclear = lagging.filter((input) =>
    Math.abs(wallMs - now.of(input).partitionMs) > liveMs
  );
  const byReader = Map.groupBy(
    unclear,
    ({ group, topic }) => `${group} ${topic}`,
  );
  for (const places of byReader.values()) {
    const partitionCount = counts.get(places[0].topic)!;
    for await (
      const ms of nextTimestamps(cluster, now, places, partitionCount)
    ) {
      if (ms < recentMs) return count;
    }
  }
  return null;
}

/** The timestamp of the first record that waits for a group, in each of some partitions of one topic. */
async function* nextTimestamps(
  cluster: SqlCluster,
  now: Snapshot,
  places: readonly Input[],
  partitionCount: number,
): AsyncGenerator<number> {
  const from = Array<number>(partitionCount).fill(Infinity);
  for (const place of places) from[place.partition] = now.of(place).offset;
  const left = new Set(places.map(({ partition }) => partition));
  const input = await cluster.read(places[0].topic, { from, hasEnd: true });
  for await (const records of listsOf(input)) {
    for (const { partition, timestampMs } of records) {
      if (left.delete(partition)) yield timestampMs;
      if (left.size === 0) return;
    }
  }
}
