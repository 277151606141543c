// Writes small tar archives of regular files, in the format "ustar" of POSIX.1-1988.

import { assert } from "./assert.ts";
import { concatBytes, encodeUtf8 } from "./bytes.ts";
import { sum } from "./sum.ts";

const BLOCK_BYTES = 512;
const NAME_BYTES_MAX = 100;

/** @param files By path. Only their owner can read them. */
export function writeTar(
  files: ReadonlyMap<string, Uint8Array>,
  modifiedMs: number,
): Uint8Array {
  return concatBytes([
    ...[...files].flatMap(([path, bytes]) => [
      headerOf(path, bytes.length, modifiedMs),
      bytes,
      new Uint8Array(-bytes.length & (BLOCK_BYTES - 1)),
    ]),
    new Uint8Array(2 * BLOCK_BYTES),
  ]);
}

function headerOf(
  path: string,
  sizeBytes: number,
  modifiedMs: number,
): Uint8Array {
  assert(encodeUtf8(path).length <= NAME_BYTES_MAX, "A path fits its field");
  const header = new Uint8Array(BLOCK_BYTES);
  const text = (at: number, value: string): void =>
    header.set(encodeUtf8(value), at);
  const octal = (at: number, digitCount: number, value: number): void =>
    text(at, `${value.toString(8).padStart(digitCount, "0")}\0`);
  text(0, path);
  octal(100, 7, 0o600);
  octal(108, 7, 0); // owner
  octal(116, 7, 0); // group
  octal(124, 11, sizeBytes);
  octal(136, 11, Math.floor(modifiedMs / 1000));
  // The checksum counts its own field as spaces. The type "0" is a regular file.
  text(148, "        0");
  text(257, "ustar\x0000");
  octal(148, 6, sum([...header]));
  return header;
}
