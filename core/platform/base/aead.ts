// Authenticated encryption with ChaCha20-Poly1305, from the runtime's own implementation.
// The runtime's synchronous AES-GCM takes about eight times the CPU time.
//
// Source: RFC 8439.

export const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const ALGORITHM = "chacha20-poly1305";
/** The runtime allocates each slice's result. A small one stays in the CPU's cache. */
const SLICE_BYTES = 65_536;

/** How much longer a sealed message is than its plaintext. */
export const SEALING_BYTES = NONCE_BYTES + TAG_BYTES;

/**
 * Writes the nonce, the ciphertext and the tag to the start of `target`.
 *
 * @param nonce Must never be used twice with one key.
 */
export function seal(
  key: Uint8Array,
  nonce: Uint8Array,
  plain: Uint8Array,
  target: Uint8Array,
): void {
  const cipher = process.getBuiltinModule("node:crypto")
    .createCipheriv(ALGORITHM, key, nonce, { authTagLength: TAG_BYTES });
  target.set(nonce);
  transform(cipher, plain, target.subarray(NONCE_BYTES));
  cipher.final();
  target.set(cipher.getAuthTag(), NONCE_BYTES + plain.length);
}

/** Decrypts in place. Returns `null` if the key is wrong or a byte was altered. */
export function unseal(key: Uint8Array, sealed: Uint8Array): Uint8Array | null {
  if (sealed.length < SEALING_BYTES) return null;
  const decipher = process.getBuiltinModule("node:crypto").createDecipheriv(
    ALGORITHM,
    key,
    sealed.subarray(0, NONCE_BYTES),
    { authTagLength: TAG_BYTES },
  );
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  const text = sealed.subarray(NONCE_BYTES, -TAG_BYTES);
  transform(decipher, text, text);
  try {
    decipher.final();
  } catch {
    return null;
  }
  return text;
}

function transform(
  cipher: { update(bytes: Uint8Array): Uint8Array },
  source: Uint8Array,
  target: Uint8Array,
): void {
  for (let at = 0; at < source.length; at += SLICE_BYTES) {
    const result = cipher.update(source.subarray(at, at + SLICE_BYTES));
    target.set(result, at);
    // Freeing it at once saves two fifths of the CPU time.
    const buffer = result.buffer as ArrayBuffer;
    if (result.length === buffer.byteLength) buffer.transfer(0);
  }
}
