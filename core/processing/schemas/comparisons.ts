// What the compatibility checks of all formats share: recursion, limits and field paths.

import { SchemaError, stepLimit } from "./errors.ts";
import { COMPARISON_STEPS_MAX } from "./limits.ts";
import type { Incompatibility } from "./schema.ts";

const REPORTED_MAX = 20;
const DEPTH_MAX = 500;
const STEPS_PER_PAIR = 20;
const TOO_COMPLEX = "the schemas are too complex to compare";

type Compare<T> = (
  reader: T,
  writer: T,
  nested: Comparisons<T>,
) => Incompatibility[];

/** Compares each pair of types once. A pair that recurs inside itself counts as compatible. */
export class Comparisons<T> {
  readonly #results = new Map<T, Map<T, Incompatibility[]>>();
  /** Counts work that grows with the size of a type. */
  readonly spend: (count: number) => void = stepLimit(
    COMPARISON_STEPS_MAX,
    TOO_COMPLEX,
  );
  #depth = 0;

  constructor(private readonly compare: Compare<T>) {}

  /** @throws {SchemaError} If the schemas are too complex to compare. */
  of(reader: T, writer: T): Incompatibility[] {
    const byWriter = this.#results.get(reader) ?? new Map();
    this.#results.set(reader, byWriter);
    const known = byWriter.get(writer);
    this.spend(known ? 1 + known.length : STEPS_PER_PAIR);
    if (known) return known;
    if (++this.#depth > DEPTH_MAX) throw new SchemaError(TOO_COMPLEX);
    byWriter.set(writer, []);
    const result = this.compare(reader, writer, this).slice(0, REPORTED_MAX);
    byWriter.set(writer, result);
    this.#depth--;
    return result;
  }
}

export function problem(code: string, description: string): Incompatibility[] {
  return [{ code, path: "", description }];
}

/** Prefixes paths with a field name, or with `[]` for the items of an array or a map. */
export function under(
  step: string,
  found: readonly Incompatibility[],
): Incompatibility[] {
  return found.map((each) => ({
    ...each,
    path: /^(\[|$)/.test(each.path) ? step + each.path : `${step}.${each.path}`,
  }));
}
