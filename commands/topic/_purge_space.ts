// The notes of `kq topic purge` about disk space.

import { byTopic } from "../../core/platform/base/by_topic.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";
import { formatBytes } from "../../core/tools/cli/expressions/rate_expression.ts";
import type { PartitionPurge } from "../../core/tools/topics/purge_offsets.ts";

/** The partitions of a topic that get a line each. */
const LINES_MAX = 10;

export function describeFreedSpace(
  purges: readonly PartitionPurge[],
): string[] {
  return [...byTopic(purges)].flatMap(([topic, partitions]) => {
    const freedBytes = partitions.reduce(
      (sum, each) => sum + each.freedBytes,
      0,
    );
    const partial = partitions.filter((each) => moreBytes(each) > 0)
      .sort((a, b) => moreBytes(b) - moreBytes(a));
    const lines = partial.slice(0, LINES_MAX).map(describeLargerPurge);
    if (partial.length > LINES_MAX) {
      lines.push(
        `${topic}: the purge ends inside a segment in ${partial.length} partitions in all`,
      );
    }
    if (freedBytes > 0 || partial.length > 0) {
      lines.unshift(
        `${topic}: the purge frees ${
          formatBytes(freedBytes)
        }, counting one replica of each partition`,
      );
    }
    return lines;
  });
}

/** The command names the partition, because its offset would be wrong for the others. */
function describeLargerPurge(purge: PartitionPurge): string {
  const { topic, partition, beforeOffset, nextOffset, highWatermark } = purge;
  const name = `${topic}:${partition}`;
  const command = commandLine({
    command: "topic purge",
    args: [name],
    flags: { before: `${nextOffset}` },
  });
  const cost = nextOffset >= highWatermark
    ? ", and delete all records of the partition"
    : "";
  return `${name}: offset ${beforeOffset} is inside a segment; ${command} would free ${
    formatBytes(moreBytes(purge))
  } more${cost}`;
}

function moreBytes({ freedBytes, nextFreedBytes }: PartitionPurge): number {
  return nextFreedBytes - freedBytes;
}
