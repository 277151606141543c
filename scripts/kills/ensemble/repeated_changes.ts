// Detects a bug in Apache ZooKeeper 3.8's own followers, which no comparison may blame on
// kq. A follower that loses its leader after NEWLEADER and before UPTODATE has written
// the changes in between, but not applied them. It requests them again and writes them to
// the same log a second time. Its next start then loads a tree that wrongly lacks, or
// still has, znodes that were deleted.

import { readLog } from "../../../core/ensemble/storage/txn_log.ts";

/**
 * The first change that appears in a server's logs a second time, after later ones;
 * `null` if there is none.
 *
 * @param directory The directory of the logs.
 */
export function repeatedChange(directory: string): bigint | null {
  for (const { name } of Deno.readDirSync(directory)) {
    if (!name.startsWith("log.")) continue;
    const { entries } = readLog(Deno.readFileSync(`${directory}/${name}`));
    const zxid = firstRepeated(entries.map(({ context }) => context.zxid));
    if (zxid !== null) return zxid;
  }
  return null;
}

/** The first zxid that is not greater than its predecessor. */
export function firstRepeated(zxids: readonly bigint[]): bigint | null {
  return zxids.find((zxid, index) => index > 0 && zxid <= zxids[index - 1]) ??
    null;
}
