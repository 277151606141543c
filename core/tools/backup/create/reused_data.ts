// Finds the partitions of an earlier backup whose packs are missing or truncated, so that
// a new backup does not depend on them. It reads no records; `verify.ts` does.

import { CorruptBackupError } from "../errors.ts";
import type { IndexEntry, TopicState } from "../format/manifest.ts";
import type { Repository } from "../format/repository.ts";
import { emptyPartition } from "./partition_copy.ts";

/** Bounds the start of a run. Beyond it, only the manifest's own entries are checked. */
const PAGE_READS_MAX = 256;

/** Returns the topics with those partitions emptied, so that they are uploaded again. */
export async function withoutLostData(
  repository: Repository,
  topics: readonly TopicState[],
  nowMs: number,
  onLost: (partition: string, problem: string) => void,
): Promise<readonly TopicState[]> {
  if (topics.length === 0) return topics;
  const sizes = await repository.listPackSizes(), { moves } = repository;
  let readCount = 0;
  const check = async (index: readonly IndexEntry[]): Promise<void> => {
    for (const entry of index) {
      const { pack, sizeBytes } = entry.blob, key = moves.keyOf(pack);
      const position = moves.positionOf(entry.blob) ?? Infinity;
      if ((sizes.get(key) ?? 0) < position + sizeBytes) {
        const problem = sizes.has(key) ? "is truncated" : "is missing";
        throw new CorruptBackupError(`${key} in ${repository.url} ${problem}`);
      }
      if (entry.level !== 0 && readCount++ < PAGE_READS_MAX) {
        await check(await repository.readPage(entry));
      }
    }
  };
  const results: TopicState[] = [];
  for (const topic of topics) {
    const partitions = [...topic.partitions];
    for (const [partition, { index, generation }] of partitions.entries()) {
      await check(index).catch((error) => {
        if (!(error instanceof CorruptBackupError)) throw error;
        onLost(`${topic.name}-${partition}`, error.problem);
        partitions[partition] = {
          ...emptyPartition(nowMs),
          generation: Math.max(generation + 1, nowMs),
        };
      });
    }
    results.push({ ...topic, partitions });
  }
  return results;
}
