// For tests that remove a safeguard, to show that a scenario catches its absence.

import { match, ok } from "node:assert/strict";
import { runScenario, type Scenario } from "../scenario.ts";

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

/** Removes a safeguard, and tries seeds until one fails for the expected reason. */
export async function expectCaught(
  scenario: Scenario,
  reason: RegExp,
  remove: () => () => void,
): Promise<void> {
  const undo = remove();
  try {
    for (let seed = 1; seed <= SEEDS_MAX; seed++) {
      const { failure } = await runScenario(scenario, seed);
      if (failure !== null) {
        return match(String(failure), reason, `seed ${seed}: ${failure}`);
      }
    }
  } finally {
    undo();
  }
  ok(false, `${SEEDS_MAX} seeds did not catch it`);
}
