// Selects the test files of the default run, and divides files into parts. Each part is one process.
//
// Deno gives each test module its own isolate, which loads and optimizes most of kq again. So files run in shards:
// generated modules that import many files each. A shard's files are neighbors, because those share most of their code.

import { dirname } from "node:path/posix";
import { costOf, type Costs } from "./costs.ts";

/** The CPU seconds of the default run's files. Starting the processes adds to that. */
export const BUDGET_SECONDS = 162;

/** The default run has these files, whatever they cost. */
export const ESSENTIAL_FILES: readonly string[] = [
  // Real brokers, and a cluster with a failover.
  "core/tools/test_cluster/test_cluster_test.ts",
  "scripts/docs/readme_test.ts",
  // One seed of each simulation.
  "scripts/checks/sim_test.ts",
  // These reach the most lines of commands/ that the cheapest files miss.
  "commands/mirror/mirror_test.ts",
  "commands/offset/metadata_test.ts",
  "commands/on_call_test.ts",
  "commands/queue/queue_test.ts",
  "commands/sql/server_test.ts",
  "commands/topic/copy_test.ts",
];

/** Sweeps and further seeds of simulations. The gate leaves them to `--all`, which each release runs. */
export const RELEASE_FILES: readonly string[] = [
  "commands/error_codes_test.ts",
  "commands/lost_responses_test.ts",
  "commands/not_checked_test.ts",
  "core/broker/dispatch/fuzz_test.ts",
  "core/client/error_codes_test.ts",
  "core/testing/scenarios/baseline/baseline_test.ts",
  "core/testing/scenarios/ensemble/ensemble_test.ts",
  "core/testing/scenarios/ensemble_plans/plans_test.ts",
  "core/testing/scenarios/lag/recordings_test.ts",
  "core/testing/scenarios/library/manual_loops_test.ts",
  "core/testing/scenarios/lost_responses/lost_responses_test.ts",
  "core/testing/scenarios/pairs/pairs_test.ts",
  "core/testing/scenarios/restarts/restarts_test.ts",
  "core/testing/scenarios/share/share_groups_test.ts",
  "scripts/checks/kept_seeds_test.ts",
];

/** Each shard takes seconds to load and warm up, so there are few. Their number is the same on all machines, so that a failure repeats. */
const SHARD_COUNT = 6;
const SHARD_SECONDS_MIN = 5;
const SHARD_SECONDS_MAX = 60;

/** The essential files, the cheapest file of each folder of the product, and then the cheapest files that fit the budget. */
export function defaultFiles(
  files: readonly string[],
  costs: Costs,
  budgetSeconds = BUDGET_SECONDS,
): string[] {
  const cheapestFirst = files.toSorted((a, b) =>
    costOf([a], costs) - costOf([b], costs)
  );
  const folders = Map.groupBy(
    cheapestFirst.filter((file) => !/^(scripts|core\/testing)\//.test(file)),
    dirname,
  );
  const selected = new Set([
    ...ESSENTIAL_FILES,
    ...[...folders.values()].map(([cheapest]) => cheapest),
  ]);
  let seconds = costOf([...selected], costs);
  for (const file of cheapestFirst.filter((file) => !selected.has(file))) {
    seconds += costOf([file], costs);
    if (seconds <= budgetSeconds) selected.add(file);
  }
  return files.filter((file) => selected.has(file));
}

/** Divides files, in their order, into shards of about equal cost. */
export function shardsOf(files: readonly string[], costs: Costs): string[][] {
  const totalSeconds = costOf(files, costs);
  let remainingCount = Math.max(
    1,
    Math.min(SHARD_COUNT, Math.floor(totalSeconds / SHARD_SECONDS_MIN)),
    Math.ceil(totalSeconds / SHARD_SECONDS_MAX),
  );
  // A file that exceeds a shard's share gets its own shard.
  const large = files.filter((file) =>
    costOf([file], costs) > totalSeconds / remainingCount
  );
  const remaining = files.filter((file) => !large.includes(file));
  const shards = large.map((file) => [file]);
  remainingCount = Math.max(
    1,
    Math.round(remainingCount * costOf(remaining, costs) / totalSeconds) || 1,
  );
  for (; remaining.length > 0; remainingCount--) {
    let freeSeconds = remainingCount === 1
      ? Infinity
      : costOf(remaining, costs) / remainingCount;
    const shard: string[] = [];
    do {
      freeSeconds -= costOf([remaining[0]], costs);
      shard.push(remaining.shift()!);
    } while (
      remaining.length > 0 && costOf([remaining[0]], costs) / 2 <= freeSeconds
    );
    shards.push(shard);
  }
  return shards;
}

/** The parts of a run. The longest come first, so that the last ones end together. */
export function partsOf(
  files: readonly string[],
  costs: Costs,
  runsAlone: (file: string) => boolean,
): string[][] {
  const { alone = [], shared = [] } = Object.groupBy(
    files,
    (file) => runsAlone(file) ? "alone" : "shared",
  );
  return [...shardsOf(shared, costs), ...alone.map((file) => [file])]
    .sort((a, b) => costOf(b, costs) - costOf(a, costs));
}
