// The checks of the source: tests, static checks, golden data and simulations.

import { type Check, RUN } from "./check.ts";

/** The simulations that find the most bugs, which get more seeds than the others. */
const MAIN_SIMULATIONS = [
  "tiered",
  "backup",
  "ensemble",
  "cluster",
  "bad-days",
  "bad-nodes",
  "fault-model",
  "power-cut",
  "share",
  "streams-groups",
  "library",
  "memory",
  "requests",
  "request-order",
  "late-markers",
  "admin-changes",
];

function seedsOf(scenario: string, skippedCount = 0): Check {
  const [first, last] = [skippedCount, skippedCount + 499];
  return {
    name: `seeds ${first + 1} to ${last + 1} of ${scenario}`,
    long: [
      `${RUN} scripts/checks/sim.ts $((SEED + ${first}))-$((SEED + ${last})) ${scenario}`,
      240,
    ],
    cores: 1,
    isBackground: true,
  };
}

export const thorough: readonly Check[] = [
  // The next row checks the types. With seed 1 of each simulation, which the tests run, the two cover `deno task ok`.
  {
    name: "scripts/test",
    short: ["env -u KQ -u KQ_PORTS scripts/test --gate --no-check", 60],
    isInGate: true,
    cores: Infinity,
    printsCounts: true,
    readsAllFiles: true,
  },
  // With a large heap from the start, the type check takes a fifth less CPU time.
  {
    name: "deno task check",
    short: [
      "DENO_V8_FLAGS=--min-semi-space-size=64,--initial-old-space-size=2048,--single-threaded-gc scripts/deno task check",
      60,
    ],
    isInGate: true,
    cores: 1,
    isBackground: true,
    readsAllFiles: true,
  },
  {
    name: "the generated reference is current",
    short: ["scripts/reference --check", 15],
    isInGate: true,
    cores: 1,
    isBackground: true,
    readsAllFiles: true,
  },
  {
    name: "the library keeps its released declarations",
    short: [`${RUN} scripts/released/declarations/check.ts`, 15],
    isInGate: true,
    cores: 1,
    isBackground: true,
    readsAllFiles: true,
  },
  {
    name: "scripts/checks/golden",
    short: [
      "scripts/checks/golden testdata/wire/*.jsonl.gz testdata/record/*.jsonl.gz",
      30,
    ],
    isInGate: true,
    cores: 1,
    isBackground: true,
    printsCounts: true,
  },
  {
    name: "the CRC machine code matches its assembly",
    short: [`${RUN} scripts/generate/crc32c_code.ts`, 15],
    isInGate: true,
    needs: ["Linux x86-64"],
    cores: 1,
    isBackground: true,
  },
  {
    name: "all tests",
    short: ["env -u KQ -u KQ_PORTS scripts/test --all --no-check", 60],
    cores: Infinity,
    printsCounts: true,
    readsAllFiles: true,
  },
  {
    name: "all cases of the sweeps, and new ones of the properties",
    short: [
      "KQ_SEED=$SEED scripts/thorough core/broker/dispatch/fuzz_test.ts",
      15,
    ],
    long: ["KQ_SEED=$SEED scripts/thorough", 240],
    cores: Infinity,
    printsCounts: true,
    readsAllFiles: true,
  },
  {
    name: "every process returns to its baseline",
    long: [
      "scripts/thorough core/testing/scenarios/baseline/baseline_test.ts",
      120,
    ],
    cores: 1,
    isBackground: true,
    readsAllFiles: true,
  },
  {
    name: "each removed safeguard is noticed",
    short: ["scripts/checks/node-safeguards reload lineage", 30],
    long: ["scripts/checks/node-safeguards", 240],
    cores: 1,
    isBackground: true,
    readsAllFiles: true,
  },
];

export const seeds: readonly Check[] = [
  {
    name: "seeds that once failed",
    short: [`${RUN} scripts/checks/sim.ts kept`, 90],
    isRepeatedAfterFix: true,
    cores: 1,
    isBackground: true,
  },
  {
    name: "new seeds of all simulations",
    short: [`${RUN} scripts/checks/sim.ts $SEED-$((SEED + 9))`, 90],
    long: [`${RUN} scripts/checks/sim.ts $SEED-$((SEED + 49))`, 240],
    cores: 1,
    isBackground: true,
  },
  {
    name: "the file fault table",
    short: [`${RUN} scripts/checks/file_faults.ts manifest $SEED`, 60],
    long: [`${RUN} scripts/checks/file_faults.ts '' $SEED`, 240],
    cores: 1,
    isBackground: true,
  },
  ...MAIN_SIMULATIONS.map((scenario) => seedsOf(scenario)),
  ...[500, 1000, 1500, 2000, 2500].map((skippedCount) =>
    seedsOf("bad-nodes", skippedCount)
  ),
];
