// The results of a JUnit suite, the list of expected results, and the score.

export type Outcome = "passed" | "failed" | "n/a" | "skipped";

/** A test method. */
export interface Test {
  /** Each harness has a score of its own. */
  readonly harness: string;
  /** With its package. */
  readonly className: string;
  readonly method: string;
}

/** The result of a method for one set of parameters. */
export interface Result {
  /** The number of the set, such as `[2]`; empty if there is none. */
  readonly variant: string;
  readonly outcome: Outcome;
  readonly reason: string;
}

/** A line of the results file. */
export interface TestRun extends Test {
  readonly results: readonly Result[];
  readonly seconds: number;
}

type Expectation = Omit<Result, "variant">;

/** By `CLASS`, `CLASS#METHOD` or `CLASS#METHOD[VARIANT]`. */
export type Expectations = ReadonlyMap<string, Expectation>;

/** `CLASS#METHOD`, without the package. */
export function nameOf({ className, method }: Test): string {
  return `${className.split(".").at(-1)}#${method}`;
}

/** The names that select a test, the most specific first. */
export function namesOf(test: Test): string[] {
  return [nameOf(test), nameOf(test).split("#")[0], test.harness];
}

/** Parses headings of the form `OUTCOME: REASON`, each with indented names below it. */
export function parseExpectations(text: string): Expectations {
  const expectations = new Map<string, Expectation>();
  let current: Expectation | undefined;
  for (const line of text.split("\n")) {
    if (line === "" || line.startsWith("#")) continue;
    const heading = /^(failed|n\/a|skipped): (.+)$/.exec(line);
    if (heading) {
      current = { outcome: heading[1] as Outcome, reason: heading[2] };
    } else if (current && /^ +\S+$/.test(line)) {
      expectations.set(line.trim(), current);
    } else {throw new Error(
        `expected "OUTCOME: REASON" or an indented test name, got "${line}"`,
      );}
  }
  return expectations;
}

/** A test that is not listed must pass. */
export function expectationOf(
  expectations: Expectations,
  test: Test,
  variant = "",
): Expectation {
  return [nameOf(test) + variant, ...namesOf(test)]
    .map((name) => expectations.get(name)).find(Boolean) ??
    { outcome: "passed", reason: "" };
}

/** A pass is unexpected too if the list has the test, so that the list stays true. */
export function unexpectedResults(
  expectations: Expectations,
  run: TestRun,
): Result[] {
  return run.results.filter(({ outcome, variant }) =>
    outcome !== expectationOf(expectations, run, variant).outcome
  );
}

/** The counts of each harness. */
export function score(runs: readonly TestRun[]): string {
  return [...Map.groupBy(runs, ({ harness }) => harness)].map(
    ([harness, runs]) => {
      const results = runs.flatMap((run) => run.results);
      const count = (outcome: Outcome) =>
        results.filter((result) => result.outcome === outcome).length;
      return `${harness} harness: ${count("passed")} of ${
        count("passed") + count("failed")
      } pass, ` +
        `${count("n/a")} not applicable, ${count("skipped")} not run`;
    },
  ).sort().join("; ");
}
