import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { csvField, splitCsvLine } from "./csv.ts";

Deno.test("splitCsvLine() reads what csvField() writes", () => {
  const fields = ["", "a", " b ", "c,d", '"', 'e""f', "g\nh", ""];
  const line = fields.map((field) => csvField(field)).join(",");
  deepStrictEqual(splitCsvLine(line, ","), fields);
  deepStrictEqual(splitCsvLine(line, ",", { isLenient: true }), fields);
});

Deno.test("splitCsvLine() trims fields and accepts an unclosed quote only if lenient", () => {
  const split = (line: string) => splitCsvLine(line, ";", { isLenient: true });
  deepStrictEqual(split('; a ; "b;c" ;"d'), ["", "a", "b;c", '"d']);
  deepStrictEqual(splitCsvLine('; a ;"b" ', ";"), ["", " a ", "b "]);
  strictEqual(splitCsvLine('a;"b""', ";"), null);
});
