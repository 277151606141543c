import assert from "node:assert/strict";
import {
  type Outcome,
  parseExpectations,
  score,
  type TestRun,
  unexpectedResults,
} from "./results.ts";

function run(method: string, ...outcomes: Outcome[]): TestRun {
  const results = outcomes.map((outcome, index) => ({
    outcome,
    variant: `[${index + 1}]`,
    reason: "",
  }));
  return {
    harness: "older",
    className: "kafka.ATest",
    method,
    results,
    seconds: 1,
  };
}

Deno.test("JUnit suites: every result that the list does not predict is unexpected", () => {
  const expected = parseExpectations(
    "failed: why\n  ATest#a\nn/a: why\n  ATest#a[2]\n",
  );
  const variants = (run: TestRun) =>
    unexpectedResults(expected, run).map(({ variant }) => variant);
  assert.deepEqual(variants(run("a", "failed", "n/a", "passed")), ["[3]"]);
  assert.deepEqual(variants(run("b", "failed", "n/a", "passed")), [
    "[1]",
    "[2]",
  ]);
  assert.throws(() => parseExpectations("failed:\n  ATest"), /REASON/);
});

Deno.test("JUnit suites: the score counts each set of parameters", () => {
  assert.equal(
    score([run("a", "failed", "passed"), run("b", "n/a", "passed")]),
    "older harness: 2 of 3 pass, 1 not applicable, 0 not run",
  );
});
