// Protobuf schemas: imports, compatibility and values.

import { deepEqual, equal, throws } from "node:assert/strict";
import { parseSchema } from "../parse_schema.ts";
import { BUILT_IN_FILES } from "./built_in_files.ts";

const PLAIN = { style: "plain", isFramed: true } as const;
const PROTO3 = 'syntax = "proto3"; ';

function parse(text: string, files: Record<string, string> = {}) {
  const references = new Map(
    Object.entries(files).map(([name, text]) => [name, PROTO3 + text]),
  );
  return parseSchema({ kind: "PROTOBUF", text: PROTO3 + text, references }, {
    isStrict: true,
  });
}

Deno.test("compatibility covers the imported messages that a schema uses", () => {
  const version = (inner: string, unused = "string") =>
    parse('import "a.proto"; message M { map<string, A> a = 1; }', {
      "a.proto":
        `import "b.proto"; message A { A next = 1; B b = 2; } message Unused { ${unused} u = 1; }`,
      "b.proto": `message B { ${inner} }`,
    });
  const problems = (reader: ReturnType<typeof parse>) =>
    reader.incompatibilities(version("string x = 1;")).map(({ code, path }) =>
      `${path} ${code}`
    );
  deepEqual(problems(version("int32 x = 1;")), [
    "B.x FIELD_SCALAR_KIND_CHANGED",
  ]);
  deepEqual(problems(version("string x = 1; int32 y = 2;", "int32")), []);
});

Deno.test("the files that serializers do not register can be imported, alone and together", () => {
  const imports = [
    ...BUILT_IN_FILES.keys(),
    ...["api", "type", "any", "source_context", "descriptor", "struct"].map((
      name,
    ) => `google/protobuf/${name}.proto`),
  ].map((name) => `import "${name}";`);
  for (const line of imports) parse(`${line} message M {}`);
  const schema = parse(
    `${
      imports.join("")
    } message M { google.type.DateTime at = 1; google.type.Month month = 2; }`,
  );
  const value = { at: { year: 2020, utcOffset: "3600s" }, month: "DECEMBER" };
  const bytes = schema.encoder(PLAIN)(value);
  equal(bytes.at(-1), 12);
  deepEqual(JSON.parse(schema.decoder(PLAIN)(bytes)), value);
});

Deno.test("a Value keeps its content if the schema is struct.proto itself", () => {
  const schema = parse(
    "package google.protobuf; message Value { oneof kind { string string_value = 3; } }",
  );
  const bytes = Uint8Array.of(0, 26, 1, 97);
  equal(schema.decoder(PLAIN)(bytes), '"a"');
  deepEqual(schema.encoder(PLAIN)("a"), bytes);
});

Deno.test("bytes, dates, bigints and NaN are encoded, and a mismatch is a SchemaMismatchError", () => {
  const schema = parse(`import "google/protobuf/timestamp.proto";
    message M { bytes b = 1; google.protobuf.Timestamp t = 2; int64 n = 3; repeated double d = 4; double e = 5; }`);
  const [encode, decode] = [schema.encoder(PLAIN), schema.decoder(PLAIN)];
  const value = {
    b: Uint8Array.of(1),
    t: new Date(5),
    n: 2n ** 62n + 1n,
    d: [-Infinity],
    e: NaN,
    absent: undefined,
  };
  deepEqual(JSON.parse(decode(encode(value))), {
    b: "AQ==",
    t: "1970-01-01T00:00:00.005Z",
    n: "4611686018427387905",
    d: ["-Infinity"],
    e: "NaN",
  });
  throws(() => encode({ n: true }), {
    name: "SchemaMismatchError",
    message: /^M\.n: /,
  });
});

Deno.test("a proto3 enum must begin with 0", () => {
  throws(
    () => parse("message M { enum E { A = 1; B = 0; } }"),
    /enum M.E must be 0/,
  );
  parse("enum E { A = 0; B = -1; }");
});
