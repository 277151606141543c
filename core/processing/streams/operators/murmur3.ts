// MurmurHash3, the 128-bit x64 variant. Foreign-key joins use it to check that a
// response still refers to the current value.
//
// Source: Austin Appleby, MurmurHash3_x64_128, in the public domain; the seed is that of
// Kafka Streams.

const SEED = 104729n;
const C1 = 0x87c37b91114253d5n;
const C2 = 0x4cf5ad432745937fn;
const BLOCK_BYTES = 16;
const HASH_BYTES = 16;

const cut = (value: bigint) => BigInt.asUintN(64, value);
const rotate = (value: bigint, by: bigint) =>
  cut(value << by) | value >> (64n - by);
const mix1 = (word: bigint) => cut(rotate(cut(word * C1), 31n) * C2);
const mix2 = (word: bigint) => cut(rotate(cut(word * C2), 33n) * C1);

function finish(value: bigint): bigint {
  let mixed = value ^ value >> 33n;
  mixed = cut(mixed * 0xff51afd7ed558ccdn);
  mixed ^= mixed >> 33n;
  mixed = cut(mixed * 0xc4ceb9fe1a85ec53n);
  return mixed ^ mixed >> 33n;
}

/** The hash, both halves with their highest byte first. */
export function murmur3(bytes: Uint8Array): Uint8Array {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const whole = bytes.length - bytes.length % BLOCK_BYTES;
  let h1 = SEED, h2 = SEED;
  for (let at = 0; at < whole; at += BLOCK_BYTES) {
    h1 ^= mix1(view.getBigUint64(at, true));
    h1 = cut(cut(rotate(h1, 27n) + h2) * 5n + 0x52dce729n);
    h2 ^= mix2(view.getBigUint64(at + 8, true));
    h2 = cut(cut(rotate(h2, 31n) + h1) * 5n + 0x38495ab5n);
  }
  if (whole < bytes.length) {
    const rest = new Uint8Array(BLOCK_BYTES);
    rest.set(bytes.subarray(whole));
    const words = new DataView(rest.buffer);
    if (bytes.length - whole > 8) h2 ^= mix2(words.getBigUint64(8, true));
    h1 ^= mix1(words.getBigUint64(0, true));
  }
  const size = BigInt(bytes.length);
  h1 = cut((h1 ^ size) + (h2 ^ size));
  h2 = cut((h2 ^ size) + h1);
  h1 = finish(h1);
  h2 = finish(h2);
  h1 = cut(h1 + h2);
  const hash = new Uint8Array(HASH_BYTES);
  const target = new DataView(hash.buffer);
  target.setBigUint64(0, h1);
  target.setBigUint64(8, cut(h2 + h1));
  return hash;
}
