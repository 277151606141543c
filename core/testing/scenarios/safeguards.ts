// For tests that remove a safeguard, to show that a scenario catches its absence.

import { match, ok } from "node:assert/strict";
import { runScenario, type Scenario } from "./scenario.ts";

const SEEDS_MAX = 150;

/** Replaces a method for all instances; returns how to undo it. */
export function replace<T extends object, K extends keyof T>(
  { prototype }: { prototype: T },
  name: K,
  make: (original: T[K]) => T[K],
): () => void {
  const original = prototype[name];
  prototype[name] = make(original);
  return () => prototype[name] = original;
}

/**
 * Removes a safeguard, and tries seeds until one fails for the expected reason.
 *
 * @param firstSeed A seed that is known to catch it, which saves the search until a change
 * of the code changes that seed's run.
 */
export async function expectCaught(
  scenario: Scenario,
  reason: RegExp,
  remove: () => () => void = () => () => {},
  firstSeed = 1,
): Promise<void> {
  const undo = remove();
  try {
    for (let tried = 0; tried < SEEDS_MAX; tried++) {
      const seed = (firstSeed - 1 + tried) % SEEDS_MAX + 1;
      const { failure } = await runScenario(scenario, seed);
      if (failure !== null) {
        if (tried > 3) {
          console.log(`firstSeed: ${seed} would save ${tried} runs`);
        }
        return match(String(failure), reason, `seed ${seed}: ${failure}`);
      }
    }
  } finally {
    undo();
  }
  ok(false, `${SEEDS_MAX} seeds did not catch it`);
}
