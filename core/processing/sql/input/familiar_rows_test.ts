// Passing over familiar CSV rows must not change the inferred types, the warnings or their line numbers.

import { deepEqual, ok } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { fileChunks } from "../../../platform/base/read_chunk.ts";
import { inferCsv } from "./infer_csv.ts";
import { csvRowEnd, textRows } from "./text_rows.ts";

const LATE_ROWS = [
  "1.5,1.5,true,x,",
  "007,1.5,true,x,",
  "9007199254740993,9007199254740993,true,x,",
  "1,0.123456789012345678,true,x,",
  "1,1.,maybe,x,7",
  '1,1.5,true,"a\n1,1.5,true,b",\nabout 3,1.5,true,x,',
  ",,,,",
  "\n\n-,1e3,true,x,",
];

async function infer(text: string, usesRuns: boolean) {
  const bytes = encodeUtf8(text);
  const read = fileChunks((target, position) => {
    const part = bytes.subarray(position, position + target.length);
    target.set(part);
    return part.length;
  });
  let recordCount = 0;
  const { source, notes } = await inferCsv(
    "t.csv",
    [..."abcde"],
    async function* (runs) {
      const own = usesRuns ? runs : undefined;
      for await (
        const list of textRows(read, "t.csv", csvRowEnd(","), 0, own)
      ) {
        recordCount += list.length;
        yield list;
      }
    },
    ",",
  );
  return { result: [source.values, notes], recordCount };
}

Deno.test("a late row counts, also between runs of familiar rows", async () => {
  for (const [index, late] of LATE_ROWS.entries()) {
    const end = index % 2 === 0 ? "\n" : "\r\n";
    const rows = ['-12,0.25,false,"a,""b""",', ",3,,é,", ""].join(end);
    const text = rows.repeat(index === 0 ? 8000 : 1500) + late + end +
      rows.repeat(200);
    const [fast, slow] = [await infer(text, true), await infer(text, false)];
    deepEqual(fast.result, slow.result, late);
    ok(fast.recordCount < slow.recordCount - 500, late);
  }
});
