import { strictEqual } from "node:assert/strict";
import { asciiName } from "./names.ts";

const nameOf = (text: string) => {
  const bytes = new TextEncoder().encode(`<${text}>`);
  return asciiName(bytes, 1, bytes.length - 1);
};

Deno.test("a name is never confused with one seen earlier", () => {
  // Far more than the cache holds, and some with common prefixes.
  const names = Array.from({ length: 5000 }, (_, index) => index.toString(36));
  for (const name of [...names, "\0\0", "\0", "", ...names.toReversed()]) {
    strictEqual(nameOf(name), name);
    strictEqual(nameOf(name), name);
  }
});

Deno.test("only ASCII names are interned", () => {
  strictEqual(nameOf("a\x7f"), "a\x7f");
  strictEqual(asciiName(Uint8Array.of(0x61, 0x80), 0, 2), null);
});
