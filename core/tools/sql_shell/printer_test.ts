import { doesNotMatch, equal } from "node:assert/strict";
import { FormulaGuard } from "../../platform/base/csv.ts";
import { STRING } from "../../processing/values/sql_type.ts";
import { rowPrinter, SQL_OUTPUTS, type SqlOutput } from "./printer.ts";

const TEXT = "a\x1b[2J\x9b2J";

async function printed(
  output: Exclude<SqlOutput, "parquet">,
  width: number,
): Promise<string> {
  const pieces: string[] = [];
  const text = (piece: string): Promise<void> =>
    Promise.resolve(void pieces.push(piece));
  await rowPrinter({ text, width, columnWidth: 0, wraps: true }, output, [{
    name: TEXT,
    type: STRING,
  }], new FormulaGuard(() => {})).print([[TEXT]]);
  return pieces.join("");
}

Deno.test("no format sends control characters to a terminal, and a pipe gets them unchanged", async () => {
  for (const output of SQL_OUTPUTS) {
    if (output !== "parquet") {
      doesNotMatch(await printed(output, 80), /[^\n -~]/, output);
    }
  }
  equal(JSON.parse(await printed("ndjson", 80))[TEXT], TEXT);
  equal(await printed("csv", Infinity), `${TEXT}\n${TEXT}\n`);
  equal(
    await printed("ndjson", Infinity),
    `${JSON.stringify({ [TEXT]: TEXT })}\n`,
  );
});
