// Turns the per-item results of a request into values, or throws the first error.

import type { PartitionResult } from "./leader_calls.ts";

/** @throws The first error among them. */
export function valuesOf<T>(results: readonly PartitionResult<T>[]): T[] {
  throwFirst(results);
  return results.map(({ value }) => value!);
}

export function throwFirst(
  results: readonly { readonly error: Error | null }[],
): void {
  for (const { error } of results) if (error !== null) throw error;
}
