// Recognizes errors of the JavaScript engine. They have no codes, and each shares its class
// with unrelated errors, so this file has to match their text.

/** Whether a bigint was mixed with a number, or passed to a function that takes none. */
export function isBigIntMisuse(error: unknown): boolean {
  return error instanceof TypeError && error.message.includes("BigInt");
}

/** Ignores the class, because a parser may wrap the engine's `RangeError`. */
export function isStackOverflow(error: unknown): boolean {
  return error instanceof Error && error.message.includes("call stack");
}

export function isStringTooLong(error: unknown): boolean {
  return error instanceof RangeError && error.message.includes("string length");
}
