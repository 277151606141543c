import { deepEqual, equal } from "node:assert/strict";
import { NONCE_BYTES, seal, SEALING_BYTES, unseal } from "./aead.ts";

Deno.test("a sealed message opens only unaltered and with its key", () => {
  const key = new Uint8Array(32).fill(1);
  for (const size of [0, 1, 65_536, 150_001]) {
    const plain = Uint8Array.from({ length: size }, (_, index) => index % 251);
    const sealed = new Uint8Array(size + SEALING_BYTES);
    seal(key, new Uint8Array(NONCE_BYTES), plain, sealed);
    deepEqual(unseal(key, sealed.slice()), plain);
    equal(unseal(new Uint8Array(32), sealed.slice()), null);
    equal(unseal(key, sealed.slice(0, -1)), null);
    for (const at of [0, sealed.length >> 1, sealed.length - 1]) {
      equal(unseal(key, sealed.with(at, sealed[at] ^ 1)), null);
    }
  }
});
