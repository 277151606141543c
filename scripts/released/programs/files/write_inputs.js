// Writes the input files of formats.sh, the same ones at each run.

import { Buffer } from "node:buffer";
import { writeFileSync as save } from "node:fs";

const WORDS = [
  "a",
  "Zoë",
  "ÉCOLE",
  "straße",
  "İstanbul",
  "ΟΔΟΣ",
  "日本語",
  "😀",
  '"q"',
  "b\\s",
  "x".repeat(70),
  "%v",
  "=1",
  "\x1b[1m",
  ..."\t /,\u2028\x7f\u212a\ufffd\ufeff\x85",
];

let state = 1;
const below = (limit) => (state = state * 48271 % 2147483647) % limit;
const pick = (...items) => items[below(items.length)];
const times = (length, item) =>
  Array.from({ length }, (_, index) => item(index));
const text = (wordsMax) =>
  times(below(wordsMax), () => pick(...WORDS)).join("");

const rows = times(2000, (index) => `k${index}${text(2)}::${text(12)}`);
save("lf.txt", rows.join("\n") + "\n");
save("crlf.txt", "\ufeff" + rows.join("\r\n"));
save("cr.txt", rows.slice(0, 50).join("\r"));
save("utf16.txt", "\ufeff" + rows.join("\r\n"), "utf16le");
save("latin1.txt", "é:ü\nß:ñ\n", "latin1");
save("blank.txt", "\n\na\n\n\r\n \nb");
// These lines end around the boundaries of read buffers.
save(
  "edges.txt",
  [16, 14, 17].flatMap((power) =>
    [1, 0, -1, -1, 2].map((extra) =>
      `k::${"x".repeat(2 ** power + extra - 5)}\r\n`
    )
  ).join(""),
);

const records = times(1000, () =>
  JSON.stringify({
    key: pick(null, "", text(12)),
    value: pick(null, "", text(12) + "\n\0", text(40)),
    timestamp: 1_700_000_000_000 + below(9999),
    headers: times(
      below(3),
      () => ({ key: text(3), value: pick(null, text(3)) }),
    ),
  }));
save("plain.ndjson", records.join("\r\n"));
save(
  "escaped.ndjson",
  records.join("\n").replace(
    /[\x80-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  ),
);

const blobs = times(
  300,
  () =>
    Buffer.from(times(pick(0, 1, 3, 16, 17, 300), () => below(256))).toString(
      "hex",
    ),
);
blobs.push("eda080", "c080", "f4908080", "61e282");
save("hex.txt", blobs.join("\n") + "\n");
save(
  "sized.bin",
  blobs.map((hex) => (hex.length / 2).toString(16).padStart(8, "0") + hex).join(
    "",
  ),
  "hex",
);

save(
  "docs.json",
  times(200, (index) =>
    JSON.stringify({
      id: JSON.rawJSON(pick(index, -index, 2n ** 63n - 1n, 2n ** 53n + 1n)),
      s: text(30),
      d: below(1e9) / 7,
      o: pick(null, "Zoë"),
      a: times(index % 7, (item) => item),
    }) + "\n").join(""),
);
const types = {
  id: "long",
  s: "string",
  d: "double",
  o: ["null", "string"],
  a: { type: "array", items: "int" },
};
save(
  "doc.avsc",
  JSON.stringify({
    type: "record",
    name: "Doc",
    fields: Object.entries(types).map(([name, type]) => ({ name, type })),
  }),
);
save(
  "doc.proto",
  'syntax = "proto3"; message Doc { int64 id = 1; string s = 2; double d = 3; optional string o = 4; repeated int32 a = 5; }',
);
