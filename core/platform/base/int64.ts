// Exact 64-bit integers: a number where that is exact, a bigint beyond 2^53. Equal
// values always have the same type, so `===` and `<` work.
//
// Offsets, producer ids and server times never reach 2^53 and are plain numbers. Values
// that clients choose (record timestamps, committed offsets, settings) use this type.
// Tools that must preserve every bit ask the codec for `bigint`.

/** A number within ±2^53, else a bigint. */
export type Int64 = number | bigint;

/** The value of a bigint, truncated to 64 bits as in Java. */
export function toInt64(value: bigint): Int64 {
  const cut = BigInt.asIntN(64, value);
  const number = Number(cut);
  return Number.isSafeInteger(number) ? number : cut;
}

export function addInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return toInt64(BigInt(a) + BigInt(b));
}

export function subtractInt64(a: Int64, b: Int64): Int64 {
  if (typeof a === "number" && typeof b === "number") {
    const difference = a - b;
    if (Number.isSafeInteger(difference)) return difference;
  }
  return toInt64(BigInt(a) - BigInt(b));
}

export function minInt64(a: Int64, b: Int64): Int64 {
  return a < b ? a : b;
}

export function maxInt64(a: Int64, b: Int64): Int64 {
  return a < b ? b : a;
}
