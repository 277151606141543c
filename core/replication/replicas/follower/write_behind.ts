// A replica that is being added replicates old records that no consumer is about to
// read. They are written to the device in pieces and dropped from the page cache.
// Otherwise they would evict what consumers do read, and pile up until the kernel
// stalls all writes of the broker.

import { MIB } from "../../../platform/base/units.ts";
import type { Disk } from "../../../platform/host/host.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";

export const PIECE_BYTES = 16 * MIB;

interface Piece {
  sizeBytes: number;
  /** The previous piece, while it is being written to the device. */
  before: Promise<void> | null;
}

/**
 * Writes the data of a catching-up replica to the device and drops it from the page
 * cache.
 */
export class WriteBehind {
  readonly #disk: Pick<Disk, "uncache">;
  readonly #pieces = new WeakMap<PartitionLog, Piece>();

  constructor(disk: Pick<Disk, "uncache">) {
    this.#disk = disk;
  }

  /** @returns What to wait for before more is replicated, if the device is behind; it never rejects. */
  copied(log: PartitionLog, sizeBytes: number): Promise<void> | null {
    const piece = this.#pieces.get(log) ?? { sizeBytes: 0, before: null };
    this.#pieces.set(log, piece);
    piece.sizeBytes += sizeBytes;
    if (piece.sizeBytes < PIECE_BYTES) return null;
    if (piece.before !== null) return piece.before;
    piece.sizeBytes = 0;
    const end = () => void (piece.before = null);
    // A failed flush takes its directory offline, which reports the failure.
    piece.before = this.#writeOut(log).then(end, end);
    return null;
  }

  async #writeOut(log: PartitionLog): Promise<void> {
    // A piece may have begun in the previous segment.
    const written = log.segments.all().slice(-2)
      .map(({ log: file, sizeBytes }) => ({ file, sizeBytes }));
    await log.flush();
    for (const { file, sizeBytes } of written) {
      await this.#disk.uncache?.(file.path, sizeBytes);
    }
  }
}
