// Drains fetched records from a consumer's partitions in rotation.

import { MIB } from "../../platform/base/units.ts";
import { RecordInPlace } from "../../platform/record/record_in_place.ts";
import type { RecordChunk } from "./fetched_data.ts";
import type { PartitionPosition } from "./position.ts";

/** A count of records does not limit the memory of large ones, which may be small while compressed. */
const UNPACKED_BYTES_MAX = 4 * MIB;

/** The result of one round. */
export interface TakenRecords {
  readonly chunks: RecordChunk[];
  /** True if a position moved, with or without records. */
  readonly hasMoved: boolean;
}

/**
 * Takes at most `countMax` records, and advances the positions past them.
 *
 * @param options `first`: the partition to start with, modulo their number.
 * `takesWholeBatches`: exceeds the count to finish a batch, which would otherwise stay unpacked until
 * the partition's next turn.
 * @throws {KafkaError} If the first batch is corrupt; a later corrupt batch is left to
 * the next call, so that the records before it are returned.
 */
export function takeRecords(
  positions: readonly PartitionPosition[],
  options: {
    readonly first: number;
    readonly countMax: number;
    readonly takesWholeBatches?: boolean;
  },
): TakenRecords {
  const chunks: RecordChunk[] = [];
  let left = options.countMax, unpackedBytes = 0;
  let hasMoved = false;
  for (let i = 0; i < positions.length && left > 0; i++) {
    const position = positions[(options.first + i) % positions.length];
    if (position.isPaused) continue;
    const before = position.offset;
    while (left > 0 && position.fetched.length > 0) {
      const data = position.fetched[0];
      let chunk: RecordChunk | null;
      try {
        chunk = data.take(options.takesWholeBatches ? Infinity : left);
      } catch (error) {
        if (chunks.length === 0) throw error;
        return { chunks, hasMoved: true };
      } finally {
        position.advance(data.nextOffset, data.leaderEpoch);
      }
      if (chunk === null) {
        position.fetched.shift();
      } else {
        chunks.push(chunk);
        left -= chunk.records.length;
        const [first] = chunk.records;
        if (options.takesWholeBatches && first instanceof RecordInPlace) {
          unpackedBytes += first.bytes.length;
          if (unpackedBytes >= UNPACKED_BYTES_MAX) left = 0;
        }
      }
    }
    if (position.offset !== before) hasMoved = true;
  }
  return { chunks, hasMoved };
}
