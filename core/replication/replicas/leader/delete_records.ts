// Deletes the beginning of a partition permanently. A live replica that still had the
// records could become leader and bring them back.
//
// Source: KIP-107.

import type { Partition } from "../partition.ts";
import type { Purgatory } from "../purgatory.ts";

interface DeletedBefore {
  /** The lowest log start offset of all live replicas. */
  readonly lowWatermark: number;
  /** Whether some live replica had not deleted them by the timeout. */
  readonly isLate: boolean;
}

/**
 * Resolves once every live replica has deleted all records before an offset, or at the
 * timeout.
 *
 * @throws {KafkaError} As `Partition.deleteRecordsBefore`; NOT_LEADER_OR_FOLLOWER if the
 * leader changes meanwhile.
 */
export function deleteOnReplicas(
  partition: Partition,
  offset: number,
  { purgatory, timeoutMs }: {
    readonly purgatory: Purgatory;
    readonly timeoutMs: number;
  },
): DeletedBefore | Promise<DeletedBefore> {
  const look = (): DeletedBefore => {
    const lowWatermark = partition.lowWatermark();
    return { lowWatermark, isLate: lowWatermark < offset };
  };
  partition.deleteRecordsBefore(offset);
  const now = look();
  if (!now.isLate) return now;
  return new Promise((done, reject) => {
    const settle = (isOver: boolean): boolean => {
      try {
        const found = look();
        if (found.isLate && !isOver) return false;
        done(found);
      } catch (error) {
        reject(error);
      }
      return true;
    };
    purgatory.add(
      { wake: () => settle(false), expire: () => settle(true) },
      [partition.deleters],
      timeoutMs,
    );
  });
}
