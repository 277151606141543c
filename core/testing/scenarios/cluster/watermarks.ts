// The on-disk content of a simulated broker's log, by offset. It is tracked without disk
// calls, so that observing has no side effects.

import { readUint32 } from "../../../platform/base/big_endian.ts";
import { summarize } from "../../../log/segment/batch_summary.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { SimDisk } from "../../sim/disk.ts";

const CRC_POSITION = 17;

/** Tracks the content of a simulated broker's log by offset, without calling its disk. */
export class LogMarks {
  /** By offset: the batch that contains it, identified by its epoch, position and checksum. */
  readonly marks: string[] = [];

  /** Watches a log from now on. */
  constructor(log: PartitionLog, disk: SimDisk) {
    for (const segment of log.segments.all()) {
      if (segment.sizeBytes > 0) this.#note(disk.readFile(segment.log.path));
    }
    this.marks.length = log.logEndOffset;
    const { append, truncateTo, truncateFullyTo } = log;
    log.append = (bytes, options) => {
      const result = append.call(log, bytes, options);
      // An append that was rolled back may have had these offsets.
      if (!result.isDuplicate && result.sizeBytes > 0) {
        this.marks.length = Math.min(this.marks.length, result.baseOffset);
        this.#note(bytes.subarray(0, result.sizeBytes));
      }
      return result;
    };
    const cut = () => {
      this.marks.length = log.logEndOffset;
    };
    log.truncateTo = (offset) => {
      truncateTo.call(log, offset);
      cut();
    };
    log.truncateFullyTo = (offset) => {
      truncateFullyTo.call(log, offset);
      this.marks.length = 0;
      cut();
    };
  }

  #note(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const batch = summarize(bytes, at, at, false);
      const crc = readUint32(bytes, at + CRC_POSITION).toString(16);
      const mark = `${batch.partitionLeaderEpoch}:${batch.baseOffset}:${crc}`;
      for (let o = batch.baseOffset; o <= batch.lastOffset; o++) {
        this.marks[o] = mark;
      }
      at += batch.sizeBytes;
    }
  }
}
