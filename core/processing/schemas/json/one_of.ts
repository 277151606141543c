// Compatibility rules for a reader's `oneOf`, which rejects a value that matches two alternatives.
//
// Whether two schemas have a value in common is not decided in general. Like Confluent's registry,
// kq accepts an overlap that it cannot show.

import { type Comparisons, problem } from "../comparisons.ts";
import { SchemaError } from "../errors.ts";
import type { JsonMap } from "../exact_json.ts";
import type { Incompatibility } from "../schema.ts";

/** Compares the `oneOf` of readers, for one pair of documents. */
export class OneOfRules {
  /** `null` once it has exceeded its limits. */
  #exact: Comparisons<unknown> | null;

  /** @param exact Finds nothing only if the reader accepts every value of the writer as it is. */
  constructor(exact: Comparisons<unknown>) {
    this.#exact = exact;
  }

  /** Call it if an alternative of the reader accepts each alternative of the writer. */
  check(
    reader: JsonMap,
    writer: JsonMap,
    nested: Comparisons<unknown>,
  ): Incompatibility[] {
    const read = reader.oneOf;
    if (!Array.isArray(read) || read.length < 2) return [];
    const isOneOf = Array.isArray(writer.oneOf);
    const written = [writer.oneOf ?? writer.anyOf ?? writer].flat();
    if (!isOneOf && written.length > 1) {
      return problem(
        "COMBINED_TYPE_CHANGED",
        "the reader's oneOf rejects a value that matches two alternatives, and the writer's anyOf allows it",
      );
    }
    if (!hasOwnAlternatives(read, written, nested)) {
      return problem(
        "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
        "the reader's oneOf lacks a separate alternative for each of the writer's",
      );
    }
    return this.#addsOverlap(read, written)
      ? problem(
        "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
        "a value of the writer matches two alternatives of the reader's oneOf; use anyOf to allow that",
      )
      : [];
  }

  /** Whether the values of some alternative are within one of the writer's and two of the reader's. */
  #addsOverlap(read: readonly unknown[], written: readonly unknown[]): boolean {
    const exact = this.#exact;
    if (exact === null) return false;
    const count = (alternatives: readonly unknown[], part: unknown): number =>
      alternatives.filter((each) =>
        each === part || exact.of(each, part).length === 0
      ).length;
    try {
      // New alternatives usually come last.
      return [...written, ...read].reverse().some((part) =>
        part !== false && count(read, part) > 1 && count(written, part) === 1
      );
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      this.#exact = null;
      return false;
    }
  }
}

/** Whether each alternative of the writer can be assigned a different one of the reader that accepts it. */
function hasOwnAlternatives(
  read: readonly unknown[],
  written: readonly unknown[],
  nested: Comparisons<unknown>,
): boolean {
  /** From the index of a reader's alternative to the writer's that it is assigned to. */
  const owners = new Map<number, unknown>();
  // Alternatives usually keep their order, so each search starts after the previous match.
  let next = 0;
  const assign = (branch: unknown, visited: Set<number>): boolean => {
    const start = next;
    for (let step = 0; step < read.length; step++) {
      const at = (start + step) % read.length;
      if (nested.of(read[at], branch).length > 0 || visited.has(at)) continue;
      visited.add(at);
      next = at + 1;
      if (owners.has(at) && !assign(owners.get(at), visited)) continue;
      owners.set(at, branch);
      return true;
    }
    return false;
  };
  return written.every((branch) => assign(branch, new Set()));
}
