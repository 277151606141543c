// Explains why partitions may have several records per key, although nothing blocks the log cleaner.

import type { Admin } from "../../core/client/admin.ts";
import type { CompactionDescription } from "../../core/client/admin/compaction.ts";
import type { PartitionResult } from "../../core/client/leader_calls.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import { partitionLabel } from "../../core/tools/topics/topic_partitions.ts";
import { boundsOf } from "../../core/tools/groups/groups.ts";

/** One line for each reason. */
export async function duplicateReasons(
  admin: Admin,
  results: readonly PartitionResult<CompactionDescription>[],
): Promise<string[]> {
  const idle = results.filter(({ value }) =>
    value !== null && !value.isRunning && value.openRequestId === 0 &&
    (value.uncleanableReason ?? value.delayReason) === null
  );
  const bounds = await boundsOf(admin, idle);
  const byReason = Map.groupBy(idle, (each) => {
    const { isCompacted, dirtyBytes, cleanOffset } = each.value!;
    const { start, end } = bounds.get(partitionKey(each))!;
    if (!isCompacted) return "cleanup.policy does not include compact";
    if (dirtyBytes > 0) {
      return "the log cleaner starts when the dirty ratio exceeds min.cleanable.dirty.ratio, or after max.compaction.lag.ms; kq compact compacts now";
    }
    return start !== null && end !== null && cleanOffset >= 0 &&
        end > Math.max(start, cleanOffset)
      ? "the active segment is not compacted until it rolls (segment.bytes, segment.ms); kq compact compacts now"
      : null;
  });
  return [...byReason].flatMap(([reason, alike]) =>
    reason === null
      ? []
      : `${
        nameList(alike.map(partitionLabel))
      } may have duplicate keys: ${reason}`
  );
}
