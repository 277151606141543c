// Apache Kafka's own integration tests, unmodified, against kq. Fails if a result differs
// from expected.txt, and ends with the score.
//
// usage: scripts/deno run -A scripts/conformance/kafka_tests/main.ts [OPTION…] [NAME…]
// short: scripts/deno run -A scripts/conformance/kafka_tests/main.ts --sample
//
//   NAME        CLASS, CLASS#METHOD, or a harness: newer or older; all tests by default
//   --sample    the few tests that the gate runs
//   --list      prints the names, and runs nothing
//   --kafka     starts Apache Kafka instead of kq, to find out whether the adapter is at fault
//   --jobs N    runs N tests at a time (default: 2)
//   --out DIR   keeps results and logs there, and continues an earlier run: only tests
//               without a result, or with an unexpected one, are started
//
// KQ names the executable; a build starts much faster than the source. Needs Linux, Java 17
// and Maven. README.md in the parent folder explains the adapter.

import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { UnavailableError } from "../../harness/unavailable.ts";
import { installAdapter, listTests, TestJvm } from "./jvm.ts";
import {
  expectationOf,
  type Expectations,
  nameOf,
  namesOf,
  parseExpectations,
  score,
  type Test,
  type TestRun,
  unexpectedResults,
} from "./results.ts";

/** Quick tests that together use each part of the adapter. */
const SAMPLE = [
  "AuthorizerIntegrationTest#shouldInitTransactionsWhenAclSet",
  "BootstrapControllersIntegrationTest#testAclsByControllers",
  "ConsumerGroupHeartbeatRequestTest#testFencedMemberCanRejoinWithEpochZero",
  "PlaintextAdminIntegrationTest#testLogStartOffsetAfterDeleteRecords",
  "ReassignPartitionsCommandTest#testReassignment",
  "SaslClientsWithInvalidCredentialsTest#testKafkaAdminClientWithAuthenticationFailure",
];

/** In the order of the names. */
function select(all: readonly Test[], names: readonly string[]): Test[] {
  const byName = Map.groupBy(
    all.flatMap((test) => namesOf(test).map((name) => ({ name, test }))),
    ({ name }) => name,
  );
  const unknown = names.find((name) => !byName.has(name));
  if (unknown !== undefined) {
    throw new Error(`No test is named ${unknown}; --list prints the names`);
  }
  if (names.length === 0) return [...all];
  return [
    ...new Set(
      names.flatMap((name) => byName.get(name)!.map(({ test }) => test)),
    ),
  ];
}

/** The latest run of each test. */
async function readRuns(file: string): Promise<Map<string, TestRun>> {
  const text = await Deno.readTextFile(file).catch(() => "");
  const runs = text.split("\n").slice(0, -1).map((line): TestRun =>
    JSON.parse(line)
  );
  return new Map(runs.map((run) => [nameOf(run), run]));
}

function print(run: TestRun, expectations: Expectations): void {
  const unexpected = unexpectedResults(expectations, run);
  for (const result of run.results) {
    const { variant, outcome, reason } = result;
    const mark = unexpected.includes(result) ? "FAIL" : "ok  ";
    console.log(
      `${mark} ${nameOf(run)}${variant} ${outcome} (${run.seconds} s) ${reason}`
        .trim(),
    );
  }
}

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    sample: { type: "boolean" },
    list: { type: "boolean" },
    kafka: { type: "boolean" },
    jobs: { type: "string", default: "2" },
    out: { type: "string" },
  },
});
if (!/^[1-9]\d*$/.test(options.jobs)) {
  throw new Error(`--jobs: expected a positive number, got ${options.jobs}`);
}
const adapter = await installAdapter(options.kafka ? "kafka" : "kq").catch(
  (error) => {
    if (!(error instanceof UnavailableError)) throw error;
    console.log(`skipped: ${error.message}`);
    Deno.exit(0);
  },
);
const tests = select(await listTests(adapter), [
  ...options.sample ? SAMPLE : [],
  ...positionals,
]);
if (options.list) {
  console.log(tests.map(nameOf).join("\n"));
  Deno.exit(0);
}

const listed = parseExpectations(
  await Deno.readTextFile(new URL("expected.txt", import.meta.url)),
);
// What fails on kq must pass on Apache Kafka.
const expectations = new Map(
  [...listed].filter(([, { outcome }]) =>
    !options.kafka || outcome !== "failed"
  ),
);
const out = options.out ??
  await Deno.makeTempDir({ prefix: "kq-kafka-results-" });
const folder = resolve(out, adapter.server);
await Deno.mkdir(folder, { recursive: true });
const resultsFile = `${folder}/results.jsonl`;
const runs = await readRuns(resultsFile);
for (const test of tests) {
  const expected = expectationOf(expectations, test);
  if (expected.outcome !== "n/a" && expected.outcome !== "skipped") continue;
  runs.set(nameOf(test), {
    ...test,
    results: [{ ...expected, variant: "" }],
    seconds: 0,
  });
}

function isPending(test: Test): boolean {
  const run = runs.get(nameOf(test));
  return run === undefined || unexpectedResults(expectations, run).length > 0;
}

const queue = tests.filter(isPending).values();
await Promise.all(Array.from({ length: Number(options.jobs) }, async () => {
  const jvm = new TestJvm(adapter);
  for (const test of queue) {
    const logFolder = `${folder}/${nameOf(test)}`;
    await Deno.remove(logFolder, { recursive: true }).catch(() => {});
    const startMs = performance.now();
    const results = await jvm.run(test, logFolder);
    const run = {
      ...test,
      results,
      seconds: Math.round((performance.now() - startMs) / 1000),
    };
    runs.set(nameOf(test), run);
    Deno.writeTextFileSync(resultsFile, `${JSON.stringify(run)}\n`, {
      append: true,
    });
    print(run, expectations);
  }
  await jvm.close();
}));

const unexpectedCount = tests.filter(isPending).length;
if (unexpectedCount > 0) {
  console.log(
    `The logs are in ${folder}. To repeat only these tests, add --out ${out}`,
  );
} else if (options.out === undefined) {
  await Deno.remove(out, { recursive: true });
}
console.log(
  `${
    score(tests.map((test) => runs.get(nameOf(test))!))
  }; ${unexpectedCount} unexpected`,
);
Deno.exit(unexpectedCount === 0 ? 0 : 1);
