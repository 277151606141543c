// ECDSA on P-521 with SHA-256, the default of `openssl x509` for such a CA. Deno cannot
// verify it, because the hash is shorter than half of the curve's size. The library is
// loaded only for trust stores that have such a key.

import { derValues } from "../../base/der.ts";
import { hash } from "../../base/hash.ts";

/** The size of an uncompressed point, which no other key has. */
const POINT_BYTES = 133;

let curve: typeof import("@noble/curves/nist.js").p521 | null = null;

/** The point in a SubjectPublicKeyInfo, if it is on P-521. */
export function p521Point(publicKey: Uint8Array): Uint8Array | null {
  const point = derValues(derValues(publicKey)[0].content)[1].content.subarray(
    1,
  );
  return point.length === POINT_BYTES && point[0] === 4 ? point : null;
}

export async function loadP521(): Promise<void> {
  curve ??= (await import("@noble/curves/nist.js")).p521;
}

/** `false` also before `loadP521` has resolved. */
export function verifyP521(
  point: Uint8Array,
  signed: Uint8Array,
  signature: Uint8Array,
): boolean {
  return curve !== null &&
    curve.verify(signature, hash("SHA-256", signed), point, {
      format: "der",
      prehash: false,
      lowS: false,
    });
}
