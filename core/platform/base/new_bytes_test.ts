import { strictEqual } from "node:assert/strict";
import { newBytes } from "./new_bytes.ts";

Deno.test("new byte arrays are zeroed and do not overlap", () => {
  const pieces = Array.from({ length: 3000 }, (_, i) => {
    const bytes = newBytes(i % 600);
    strictEqual(bytes.length, i % 600);
    strictEqual(bytes.every((byte) => byte === 0), true);
    return bytes.fill(i);
  });
  for (const [i, bytes] of pieces.entries()) {
    strictEqual(bytes.every((byte) => byte === (i & 0xff)), true);
  }
});
