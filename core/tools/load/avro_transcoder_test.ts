// The transcoder gives the bytes of `AvroEncoder`, or leaves the value to it.

import { deepEqual, ok } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { AvroSchema } from "../../processing/schemas/avro/avro.ts";
import { parseExactJson } from "../../processing/schemas/exact_json.ts";
import { AvroTranscoder } from "./avro_transcoder.ts";
import { withAvroTimes } from "./schema_times.ts";

const time = (logicalType: string) => ({
  type: logicalType === "date" ? "int" : "long",
  logicalType,
});
const PAIR = {
  type: "record",
  name: "Pair",
  fields: [{ name: "a", type: "int" }, {
    name: "ab",
    type: ["string", "null"],
    default: "x",
  }, {
    name: "next",
    type: ["null", "Pair"],
  }],
};
// deno-fmt-ignore
const TYPES: readonly unknown[] = [
  "null", "boolean", "int", "long", "float", "double", "string", "bytes", PAIR, ["null", PAIR], ["null", "int", "string"],
  { type: "enum", name: "E", symbols: ["x", "xy"] }, { type: "array", items: "long" }, { type: "map", values: "int" },
  { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 }, ["double", "null"], ["null", "string"],
  ...["date", "timestamp-millis", "timestamp-micros", "timestamp-nanos", "local-timestamp-millis"].map(time),
];
// deno-fmt-ignore
const VALUES: readonly string[] = [
  "null", "true", "false", "0", "-0", "-1", "1.0", "19.99", "-0.000001", "1e3", "1E400", "1e39", "2147483647", "2147483648", "-2147483649",
  "999999999999999", "9007199254740993", "0.12345678901234567", '""', '"x"', '"xy"', '"12"', '"NaN"', '"é\\"\\n"', '"\\ud800"', '"Größe"',
  "[]", "[ 1 , -2 ]", "[1,null]", "{}", '{"a":1}', '{ "ab" : null , "a" : 2 }', '{"a":1,"a":2}', '{"ab":"y","a":1,"ab":"z"}', '{"a":1,"b":2}',
  '{"\\u0061":1}', '{"Pair":{"a":1}}', '{"string":"x"}', `${'{"next":'.repeat(7)}null${',"a":3}'.repeat(7)}`,
  ...["2027-01-05", "1969-12-31", "2027-02-30", "2027-1-5", "0001-01-01", "9999-12-31"].flatMap((date) =>
    ["", " 10:00", "T24:00:00", "T10:00:60", "T10:00:00.", "Txx:00:00"].concat(
      ["", ".5", ".123", ".123400", ".123456789"].flatMap((fraction) =>
        ["", "Z", "+00", "+00:00", "+00:30", "+0030", "-05"].map((zone) => ` 23:59:58${fraction}${zone}`))
    ).map((rest) => `"${date}${rest}"`)
  ),
];

Deno.test("each type with each value, in each order of the fields", () => {
  let [validCount, transcodedCount] = [0, 0];
  for (const type of TYPES) {
    const fields = [{ name: "v", type }, {
      name: "n",
      type: "int",
      default: 7,
    }];
    const schema = new AvroSchema({
      text: JSON.stringify({ type: "record", name: "R", fields }),
      references: new Map(),
    });
    const encode = schema.encoder({ style: "plain", isFramed: true });
    const transcoder = new AvroTranscoder(schema.type, Uint8Array.of(9));
    for (
      const json of VALUES.flatMap((
        v,
      ) => [`{"v":${v},"n":1}`, ` {"n": 1, "v": ${v} }`, `{"v":${v}}`])
    ) {
      let expected: number[] | null = null;
      try {
        expected = [
          9,
          ...encode(withAvroTimes(schema.type, parseExactJson(json))),
        ];
        validCount++;
      } catch {
        // The transcoder must not accept it either.
      }
      const bytes = transcoder.transcode(encodeUtf8(json));
      if (bytes === null) continue;
      transcodedCount++;
      deepEqual([...bytes], expected, `${JSON.stringify(type)}: ${json}`);
    }
  }
  ok(
    validCount > 1000 && transcodedCount > 0.99 * validCount,
    `${transcodedCount} of ${validCount}`,
  );
});

Deno.test("a value that is larger than the buffer is left to the encoder", () => {
  const { type } = new AvroSchema({ text: '"string"', references: new Map() });
  const transcoder = new AvroTranscoder(type, new Uint8Array());
  for (const start of ["", "\\n"]) {
    deepEqual(
      transcoder.transcode(encodeUtf8(`"${start}${"x".repeat(300_000)}"`)),
      null,
    );
  }
});
