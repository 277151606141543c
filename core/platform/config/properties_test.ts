import { deepEqual, equal, throws } from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { encodeUtf16 } from "../../testing/encode_utf16.ts";
import { ConfigError } from "./config_error.ts";
import { parseProperties } from "./properties.ts";

const encode = (text: string) => new TextEncoder().encode(text);

function parse(text: string): { [key: string]: string } {
  return Object.fromEntries(parseProperties(encode(text), "f").texts);
}

function messageOf(bytes: Uint8Array): string {
  try {
    parseProperties(bytes, "server.properties");
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return "taken";
}

Deno.test("parseProperties() reads what Java's Properties reads", () => {
  const cases: [text: string, expected: { [key: string]: string }][] = [
    ["a=1\nb:2\nc 3\nd\t=\t4", { a: "1", b: "2", c: "3", d: "4" }],
    ["# note\n  ! note\n\n \t\na=1", { a: "1" }],
    ["a=1\r\nb=2\rc=3", { a: "1", b: "2", c: "3" }],
    ["\ufeffa=1", { a: "1" }],
    ["a=x,\\\n   y,\\\r\n\tz", { a: "x,y,z" }],
    ["a=x\\\\\nb=y", { a: "x\\", b: "y" }],
    ["a=x\\", { a: "x" }],
    ["a\\=b\\ c=d", { "a=b c": "d" }],
    ["a = b=c:d ", { a: "b=c:d " }],
    ["a=\\u00e9\\t\\q", { a: "é\tq" }],
    ["alone", { alone: "" }],
    ["ключ=значение", { "ключ": "значение" }],
  ];
  for (const [text, expected] of cases) deepEqual(parse(text), expected, text);
});

Deno.test("parseProperties() reports where each key was written", () => {
  const { positions } = parseProperties(
    encode("# one\na=x\\\n  y\n\nb=2"),
    "conf/s.properties",
  );
  deepEqual(positions.get("a"), { source: "conf/s.properties", line: 2 });
  deepEqual(positions.get("b"), { source: "conf/s.properties", line: 5 });
});

Deno.test("parseProperties() reads random files as java.util.Properties does", async () => {
  const file = new URL(
    "../../../testdata/config/java-properties.jsonl.gz",
    import.meta.url,
  );
  const cases = gunzipSync(await Deno.readFile(file)).toString().trim()
    .split("\n").map((line) => JSON.parse(line));
  equal(cases.length, 4000);
  for (const { file, read } of cases) {
    const bytes = Uint8Array.fromBase64(file);
    let got: [key: string, value: string][] | null;
    try {
      got = [...parseProperties(bytes, "f").texts]
        .sort(([a], [b]) => a < b ? -1 : 1);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      got = null;
    }
    deepEqual(got, read, JSON.stringify(new TextDecoder().decode(bytes)));
  }
});

Deno.test("parseProperties() lets the last value of a key win, and warns of likely mistakes", () => {
  const { texts, positions, doubts } = parseProperties(
    encode(
      'log.dirs=/a\nnode.id=1\r\nlog.dirs=/b\nnode.id=1\na=“b c”\nd=e="f"\n',
    ),
    "server.properties",
  );
  deepEqual([...texts], [
    ...[["log.dirs", "/b"], ["node.id", "1"], ["a", "“b c”"]],
    ["d", 'e="f"'],
  ]);
  equal(positions.get("log.dirs")?.line, 3);
  deepEqual(doubts, [
    "server.properties:1 log.dirs: overridden by line 3",
    "server.properties:5 a: the quotes are part of its value",
  ]);
});

Deno.test("parseProperties() decodes a line as UTF-8 if valid, otherwise as ISO 8859-1", () => {
  const bytes = new Uint8Array([
    ...encode("\ufeff# caf"),
    0xe9, // é in ISO 8859-1
    ...encode("\nutf=caf\u00e9 \u4e2d\nlatin=caf"),
    0xe9,
    ...encode("\n# "),
    ...[0xd6, 0xd0, 0xce, 0xc4], // GBK
    ...encode("\na=1"),
  ]);
  deepEqual(Object.fromEntries(parseProperties(bytes, "f").texts), {
    utf: "caf\u00e9 \u4e2d",
    latin: "caf\u00e9",
    a: "1",
  });
});

Deno.test("parseProperties() reads UTF-16 with a byte order mark, and reports it without one", () => {
  for (const order of ["little", "big"] as const) {
    const marked = encodeUtf16("\ufeffa=é\r\nb=2\r\n", order);
    deepEqual([...parseProperties(marked, "f").texts], [["a", "é"], [
      "b",
      "2",
    ]]);
    equal(
      messageOf(encodeUtf16("a=1\n", order)),
      "server.properties:1 expected UTF-8 text, got UTF-16 without a byte " +
        "order mark: save it as UTF-8",
    );
  }
});

Deno.test("parseProperties() names the line of a broken escape", () => {
  equal(
    messageOf(encode("a=1\nb=\\u00zz")),
    "server.properties:2 expected four hexadecimal digits after \\u, got " +
      '"\\\\u00"',
  );
});

Deno.test("parseProperties() names the line that has a huge key", () => {
  throws(
    () => parseProperties(new Uint8Array(2e6).fill(0x78), "zoo.cfg"),
    /zoo.cfg:1 .* key of more than/,
  );
});
