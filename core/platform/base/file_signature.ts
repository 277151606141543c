// Recognizes the binary files that users mistake for text, so that an error can name them.

import { decodeLatin1 } from "./bytes.ts";

const SIGNATURES = {
  gzip: "\x1f\x8b\x08",
  zstd: "\x28\xb5\x2f\xfd",
  zip: "PK\x03\x04",
  bzip2: "BZh91AY&SY",
  xz: "\xfd7zXZ",
  lz4: "\x04\x22\x4d\x18",
  Parquet: "PAR1\x15",
  Avro: "Obj\x01",
};

export type BinaryKind = keyof typeof SIGNATURES;

/** The kind of file that begins with these bytes; `null` if it may be text. */
export function binaryKindOf(head: Uint8Array): BinaryKind | null {
  // The digit of bzip2 is its level.
  const text = decodeLatin1(head.subarray(0, 10)).replace(/^BZh\d/, "BZh9");
  return (Object.keys(SIGNATURES) as BinaryKind[]).find((kind) =>
    text.startsWith(SIGNATURES[kind])
  ) ?? null;
}
