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
} from "../../streams/runtime/watermarks/progress.ts";

/** The age up to which a waiting record is normal, in addition to two commit intervals for each query. */
const LIVE_MS = 5000;
/** A watermark that is further behind than this holds back the results of a replay. */
const HELD_MS = 60_000;

/** The number of offsets left to read, which is 0 if only windows have yet to close; `null` if the queries are current. */
export async function readBacklog(
  admin: Admin,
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
  const recent = await offsetsAt(
    admin,
    lagging,
    Math.floor(clock.wallMs() - liveMs),
  );
  const hasOldRecords = lagging.some((input) => {
    const offset = recent.get(partitionKey(input))!;
    return offset < 0 || now.of(input).offset < offset;
  });
  return hasOldRecords ? count : null;
}
