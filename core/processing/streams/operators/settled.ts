// Results of a program's own functions.

/**
 * The result as it is forwarded: `undefined` becomes null.
 *
 * @throws {TypeError} For a promise, whose value would arrive after its record's turn.
 */
export function settled<T>(result: T): T {
  if (result === undefined) return null as T;
  if (
    typeof result === "object" && result !== null && "then" in result &&
    typeof result.then === "function"
  ) {
    throw new TypeError(
      "got a promise, but this step is synchronous: use mapValuesAsync for lookups, " +
        "and prepare or prepareDecode in a serde",
    );
  }
  return result;
}
