// Reads a replica as a read_committed consumer would if that replica led.

import type { PartitionLog } from "../../../log/partition_log.ts";
import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import { decodeBatch } from "../../../platform/record/record_batch.ts";
import { bytesOf } from "../../fixtures/log_fixture.ts";
import { summarize } from "../../../log/segment/batch_summary.ts";
import { batchesIn } from "../../../platform/record/record_stream.ts";

/** By record key; by offset for records without a key. */
export type Values = Map<string, string>;

/** The last committed value of each key that is not deleted. */
export function committedValues(
  log: PartitionLog,
  maxBytes = 1_000_000,
): Values {
  const values: Values = new Map();
  for (let offset = log.logStartOffset;;) {
    const read = log.read(offset, {
      maxBytes,
      minOneBatch: true,
      upToOffset: log.lastStableOffset,
      withAborted: true,
    });
    if (read.source.sizeBytes === 0) return values;
    const bytes = bytesOf(read);
    // Like a consumer, it trusts each batch's offset, and gets no last offsets of transactions.
    const pending = read.abortedTransactions!.toSorted((a, b) =>
      a.firstOffset - b.firstOffset
    );
    const aborting = new Set<number>();
    for (const { position } of batchesIn(bytes)) {
      const records = decodeBatch(bytes, position).filter((each) =>
        each.offset >= offset
      );
      const batch = summarize(bytes, position, position, true);
      offset = Math.max(offset, batch.lastOffset + 1);
      while (pending.length > 0 && pending[0].firstOffset <= batch.lastOffset) {
        aborting.add(pending.shift()!.producerId);
      }
      if (batch.marker?.isCommit === false) aborting.delete(batch.producerId);
      if (batch.isControl || aborting.has(batch.producerId)) continue;
      for (const { key, value, offset } of records) {
        const name = key === null ? String(offset) : decodeUtf8Lossy(key);
        if (value === null) values.delete(name);
        else values.set(name, decodeUtf8Lossy(value));
      }
    }
  }
}
