import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { MemorySlice } from "../../log/log_slice.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import {
  type BatchContent,
  decodeBatch,
  encodeBatch,
  readBatchHeader,
} from "../../platform/record/record_batch.ts";
import type { AcquiredRecords } from "./acquisition.ts";
import { BatchTrimmer } from "./batch_trimmer.ts";
import type { LocatedBatch } from "./log_cursor.ts";

class CountingSlice extends MemorySlice {
  wholeReads = 0;

  override part(position: number, sizeBytes: number): MemorySlice {
    if (sizeBytes === this.sizeBytes) this.wholeReads++;
    return super.part(position, sizeBytes);
  }
}

/** A compacted batch with the even offsets from 100 to 2098. */
function storedBatch(content: Partial<BatchContent> = {}): Uint8Array {
  const records = Array.from({ length: 1000 }, (_, i) => ({
    offset: 100 + 2 * i,
    timestampMs: 5000 + i % 7,
    key: i % 3 === 0 ? null : encodeUtf8(`k${i}`),
    value: i % 5 === 0 ? null : encodeUtf8(`${Math.sin(i)}`),
    headers: [{ key: "h", value: encodeUtf8(`${i}`) }],
  }));
  return encodeBatch({ records, ...content });
}

function locate(bytes: Uint8Array): LocatedBatch & { slice: CountingSlice } {
  return {
    ...readBatchHeader(bytes),
    isSkipped: false,
    slice: new CountingSlice(bytes),
    position: 0,
  };
}

function range(firstOffset: number, count = 1): AcquiredRecords {
  return { firstOffset, lastOffset: firstOffset + count - 1, deliveryCount: 1 };
}

Deno.test("a trimmed batch has exactly the acquired records, with every codec and timestamp type", async () => {
  const trimmer = new BatchTrimmer();
  for (
    const compression of ["none", "gzip", "snappy", "lz4", "zstd"] as const
  ) {
    for (const logAppendTimeMs of [undefined, 9000]) {
      const bytes = storedBatch({ compression, logAppendTimeMs });
      const records = decodeBatch(bytes);
      await fc.assert(
        fc.property(
          fc.nat(1000),
          fc.nat(1000),
          fc.integer({ min: 2, max: 9 }),
          (a, b, count) => {
            const acquired = [range(99 + a, count), range(1110 + b, count)];
            deepEqual(
              decodeBatch(trimmer.trim("t-0", locate(bytes), acquired)!),
              records.filter(({ offset }) =>
                acquired.some((each) =>
                  each.firstOffset <= offset && offset <= each.lastOffset
                )
              ),
            );
          },
        ),
        { numRuns: 20 },
      );
    }
  }
});

Deno.test("a batch is read once for all its records, and is then dropped from the cache", () => {
  const trimmer = new BatchTrimmer();
  const batch = locate(storedBatch());
  for (let offset = 100; offset <= batch.lastOffset; offset += 2) {
    ok(trimmer.trim("t-0", batch, [range(offset)])!.length < 120);
  }
  equal(batch.slice.wholeReads, 1);
  trimmer.trim("t-0", batch, [range(100)]);
  equal(batch.slice.wholeReads, 2);
});

Deno.test("the cache evicts the least recently used batch", () => {
  const trimmer = new BatchTrimmer();
  const record = { key: null, value: new Uint8Array(1 << 20), timestampMs: 0 };
  const batch = locate(encodeBatch({ records: [record, record, record] }));
  for (let i = 0; i < 12; i++) trimmer.trim(`t-${i}`, batch, [range(0)]);
  trimmer.trim("t-11", batch, [range(1)]);
  equal(batch.slice.wholeReads, 12);
  trimmer.trim("t-0", batch, [range(1)]);
  equal(batch.slice.wholeReads, 13);
});

Deno.test("a corrupt batch never gets a valid checksum", () => {
  const bytes = storedBatch();
  bytes[bytes.length - 1] ^= 1;
  equal(new BatchTrimmer().trim("t-0", locate(bytes), [range(2098)]), null);
});
