// Assertions that stay on in production. A failed assertion is a bug in kq, so the node
// stops rather than continue with state it cannot trust.

/** What a failed `assert` throws; it must not be caught. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * States what must be true here.
 *
 * @throws {AssertionError} If the condition is false.
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Fails unconditionally: for paths so hot that building the message for `assert` matters. */
export function fail(message: string): never {
  throw new AssertionError(message);
}
