// A value is familiar only if it cannot change the inferred types.

import { equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { JsonShapes } from "./json_shapes.ts";

const VALUES: [text: string, isFamiliar: boolean][] = [
  ["1", false],
  ["-8999999999999999", true],
  ["9007199254740993", false],
  ["1234567890123456789", false],
  ["-12345678901234567", true],
  ["9223372036854775808", false],
  ["9223372036854775808", false],
  ["1.5", false],
  ["0.0012345678901234567", true],
  ["0.123456789012345678", false],
  ['{"a":[1,"]"],"b":{"c":null}}', false],
  ['{"a":[22, "x\\"y"], "b":{"c":null}}', true],
  ['{"a":[1,"x"],"b":{"d":null}}', false],
  ['{"a":[1e3,"x"],"b":{"c":null}}', false],
  ['{"a":[1,"x"],"b":{},"c":null}', false],
  ['{"a":[9223372036854775808]}', false],
  ['{"a":[9223372036854775808]}', false],
];

Deno.test("shapes differ by names, nesting and kinds of values", () => {
  const shapes = new JsonShapes();
  const isFamiliar = (text: string, column: number) => {
    shapes.isFamiliar = true;
    equal(shapes.valueEnd(encodeUtf8(`${text},1`), 0, column), text.length);
    return shapes.isFamiliar;
  };
  for (const [text, wanted] of VALUES) equal(isFamiliar(text, 0), wanted, text);
  equal(isFamiliar("1", 1), false);
  throws(() => isFamiliar('{"a":[1}', 0), /closing bracket/);
});
