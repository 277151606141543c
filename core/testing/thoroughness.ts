// How many of its possible cases a test tries: an evenly spread sample in the test suite,
// and all of them with scripts/thorough.

export const isThorough: boolean = Deno.env.get("KQ_THOROUGH") === "1";

/** Whether `scripts/test --gate` runs the test. A release runs it without that flag too. */
export const isGate: boolean = Deno.env.get("KQ_GATE") === "1";

/** Every third case in the gate, and otherwise all of them. */
export function gateSample<T>(cases: readonly T[]): T[] {
  return cases.filter((_, index) => !isGate || index % 3 === 0);
}

/** How many cases a test tries: `some` of them, or all. */
export function caseCount(some: number, all: number): number {
  return isThorough ? all : some;
}

/** The distance between the cases that a test tries, if their order is meaningful; 1 if it tries all. */
export function caseStride(stride: number): number {
  return isThorough ? 1 : stride;
}
