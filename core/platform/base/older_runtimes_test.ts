import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import {
  decodeBase64,
  decodeBase64Url,
  decodeHex,
  encodeBase64,
  encodeBase64Url,
  encodeHex,
} from "./bytes.ts";
import { bytesOfText, hasByteText, textOfBytes } from "./older_runtimes.ts";

Deno.test("older runtimes read and write the same hex and base64", () => {
  strictEqual(hasByteText, true, "else this compares nothing");
  const forms = [
    ["hex", encodeHex, decodeHex],
    ["base64", encodeBase64, decodeBase64],
    ["base64url", encodeBase64Url, decodeBase64Url],
  ] as const;
  for (const [form, encode, decode] of forms) {
    for (let size = 0; size < 40; size++) {
      const bytes = new Uint8Array(size).map((_, i) => i * 151 + size);
      const text = encode(bytes);
      strictEqual(textOfBytes(bytes, form), text);
      deepStrictEqual(bytesOfText(text, form), decode(text));
    }
  }
  throws(() => bytesOfText("0g", "hex"), SyntaxError);
  throws(() => bytesOfText("012", "hex"), SyntaxError);
  throws(() => bytesOfText("*", "base64"), SyntaxError);
  throws(() => bytesOfText("+", "base64url"), SyntaxError);
});
