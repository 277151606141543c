import { equal, throws } from "node:assert/strict";
import { decodeText } from "./decode_text.ts";
import { encodeUtf16 } from "../../testing/encode_utf16.ts";
import { concatBytes, encodeUtf8 } from "./bytes.ts";

const TEXT = "größe,1\r\n日本,2\n";

Deno.test("decodeText() reads UTF-8 and UTF-16, without the byte order mark", () => {
  equal(decodeText(encodeUtf8(TEXT)), TEXT);
  equal(decodeText(encodeUtf8(`\ufeff${TEXT}`)), TEXT);
  equal(decodeText(encodeUtf16(`\ufeff${TEXT}`)), TEXT);
  equal(decodeText(encodeUtf16(`\ufeff${TEXT}`, "big")), TEXT);
  equal(decodeText(new Uint8Array(0)), "");
  // Only the first one is a mark.
  equal(decodeText(encodeUtf8("\ufeff\ufeffa")), "\ufeffa");
});

Deno.test("decodeText() reports the line with invalid bytes", () => {
  const cases: [bytes: Uint8Array, message: string, line: number][] = [
    [
      concatBytes([encodeUtf8("a\nb\ngr"), Uint8Array.of(0xf6, 0xdf, 10)]),
      'expected UTF-8 text, got "gr\ufffd\ufffd": it is of another encoding, ' +
      "or no text; save it as UTF-8",
      3,
    ],
    [
      encodeUtf16(TEXT),
      "expected UTF-8 text, got UTF-16 without a byte order mark: save it as " +
      "UTF-8",
      1,
    ],
    [
      concatBytes([encodeUtf16("\ufeffa\n"), Uint8Array.of(1)]),
      'expected UTF-16LE text, got "\ufffd": it is of another encoding, or no ' +
      "text; save it as UTF-8",
      2,
    ],
  ];
  for (const [bytes, message, line] of cases) {
    throws(() => decodeText(bytes), { name: "EncodingError", message, line });
  }
});
