import { strictEqual } from "node:assert/strict";
import { caseCount } from "../../thoroughness.ts";
import { runScenario } from "../scenario.ts";
import { badNodesScenario } from "./bad_nodes.ts";

const SEED_COUNT = caseCount(4, 3000);

Deno.test(`half-broken, empty and old nodes end with one history (${SEED_COUNT} seeds)`, async () => {
  const failures: string[] = [];
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const { failure } = await runScenario(badNodesScenario, seed);
    if (failure !== null) {
      failures.push(`deno task sim ${seed} bad-nodes: ${String(failure)}`);
    }
  }
  strictEqual(failures.length, 0, failures.join("\n"));
});
