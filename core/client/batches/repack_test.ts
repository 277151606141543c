import { deepEqual, equal, throws } from "node:assert/strict";
import { concatBytes, encodeUtf8 } from "../../platform/base/bytes.ts";
import { encodeMessageSet } from "../../platform/record/message_set.ts";
import {
  batchCompressionId,
  decodeBatch,
  encodeBatch,
} from "../../platform/record/record_batch.ts";
import { splitBatches } from "./batch_views.ts";
import { repack } from "./repack.ts";

const OPTIONS = { from: 0, maxBytes: 1000, compression: "none" } as const;

function records(...offsets: number[]) {
  return offsets.map((offset) => ({
    offset,
    timestampMs: 7,
    key: null,
    value: encodeUtf8(`${offset}`),
  }));
}

Deno.test("a compressed batch is sent unchanged, whatever is configured for uncompressed ones", () => {
  const zipped = encodeBatch({ records: records(2, 3), compression: "gzip" });
  const plain = [0, 1].map((offset) =>
    encodeBatch({ records: records(offset) })
  );
  const packs = repack([...plain, zipped], { ...OPTIONS, compression: "lz4" });
  deepEqual(packs.map(({ batch, runs }) => [batchCompressionId(batch), runs]), [
    [3, [[0, 2]]],
    [1, [[2, 2]]],
  ]);
  equal(packs[1].batch, zipped);
});

Deno.test("offset gaps are closed, and the log append time becomes the records' timestamp", () => {
  const batch = encodeBatch({
    records: records(3, 4, 5, 9),
    compression: "snappy",
    logAppendTimeMs: 99,
  });
  const [pack] = repack([batch], { ...OPTIONS, from: 4 });
  deepEqual([batchCompressionId(pack.batch), pack.runs], [2, [[4, 2], [9, 1]]]);
  deepEqual(
    decodeBatch(pack.batch).map((
      { offset, timestampMs },
    ) => [offset, timestampMs]),
    [[0, 99], [1, 99], [2, 99]],
  );
});

Deno.test("messages of old formats keep their offsets, and a partial one is left for later", () => {
  const bytes = concatBytes([
    encodeMessageSet({ magic: 0, records: records(4, 6) }),
    encodeMessageSet({ magic: 1, records: records(7, 8), compression: "gzip" }),
    encodeMessageSet({ magic: 1, records: records(9) }).subarray(0, 20),
  ]);
  deepEqual(repack(splitBatches(bytes), OPTIONS).map(({ runs }) => runs), [[[
    4,
    1,
  ], [6, 1]], [[7, 2]]]);
});

Deno.test("a corrupt batch does not get a new checksum", () => {
  const batch = encodeBatch({ records: records(5), compression: "gzip" });
  batch[batch.length - 1] ^= 1;
  throws(() => repack([batch], OPTIONS), /offset 5 is corrupt/);
});
