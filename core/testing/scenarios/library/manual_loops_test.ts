import { equal } from "node:assert/strict";
import { caseCount } from "../../thoroughness.ts";
import { runScenario } from "../scenario.ts";
import { libraryScenario } from "./manual_loops.ts";

const SEED_COUNT = caseCount(5, 200);

Deno.test(`the manual's loops lose no record silently (${SEED_COUNT} seeds)`, async () => {
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const { failure } = await runScenario(libraryScenario, seed);
    equal(failure, null, `deno task sim ${seed} library: ${failure}`);
  }
});
