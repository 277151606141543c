import { strictEqual } from "node:assert/strict";
import { asciiName } from "./names.ts";

const nameOf = (text: string) => {
  const bytes = new TextEncoder().encode(`<${text}>`);
  return asciiName(bytes, 1, bytes.length - 1);
};

Deno.test("no name is taken for another that was met before it", () => {
  // Far more than are kept, and some that begin as others do.
  const names = Array.from({ length: 5000 }, (_, index) => index.toString(36));
  for (const name of [...names, "\0\0", "\0", "", ...names.toReversed()]) {
    strictEqual(nameOf(name), name);
    strictEqual(nameOf(name), name);
  }
});

Deno.test("names end where ASCII does", () => {
  strictEqual(nameOf("a\x7f"), "a\x7f");
  strictEqual(asciiName(Uint8Array.of(0x61, 0x80), 0, 2), null);
});
