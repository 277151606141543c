// The notes of `kq topic purge` about disk space.

import { byTopic } from "../../core/platform/base/by_topic.ts";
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
    const lines = partial.slice(0, LINES_MAX).map((each) =>
      `${topic}:${each.partition}: offset ${each.beforeOffset} is inside a segment; ` +
      `--before ${each.nextOffset} would free ${
        formatBytes(moreBytes(each))
      } more`
    );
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

function moreBytes({ freedBytes, nextFreedBytes }: PartitionPurge): number {
  return nextFreedBytes - freedBytes;
}
