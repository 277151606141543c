// The table of remedies on the simulator. The rows of one section share a test, because together
// they must run every command of that section.

import { deepEqual } from "node:assert/strict";
import { loadLazyModules } from "../../lazy_modules.ts";
import { caseStride, gateSample } from "../../thoroughness.ts";
import { type Remedy, runRemedy } from "./remedy.ts";
import {
  cachePasswordHashes,
  lagMetadata,
  SimMachines,
} from "./sim_machines.ts";
import { commandsOf } from "./sources.ts";
import { REMEDIES } from "./table.ts";

await loadLazyModules();

/** Longer than a controlled shutdown takes, so one broker learns of its steps afterwards. */
const LAG_MS = 500;
const LAGGING_NODE = 3;

/** `kq cluster init` writes no site with a coordinator ensemble, so those rows have one broker per node. */
function isSimulatedWith(row: Remedy, brokersPerNode: number): boolean {
  const needed = row.hasEnsemble ? 1 : row.brokersPerNode ?? brokersPerNode;
  return row.runsOn !== "processes" && needed === brokersPerNode;
}

const sample = REMEDIES.filter(({ isSweep }) => isSweep).filter((_, index) =>
  index % caseStride(20) === caseStride(20) - 1
);
const simulated = REMEDIES.filter((row) =>
  isSimulatedWith(row, 1) && (!row.isSweep || sample.includes(row))
);

const sections = Map.groupBy(simulated, (row) => row.sections?.[0] ?? row.name);

for (const [title, rows] of gateSample([...sections])) {
  Deno.test(`the remedy works: ${title}`, async () => {
    using _cache = cachePasswordHashes();
    const followed: string[] = [];
    for (const row of rows) {
      const machines = new SimMachines(1);
      followed.push(
        ...await machines.operator.run(() => runRemedy(row, machines)),
      );
    }
    const commands = rows[0].sections === undefined ? [] : commandsOf(title);
    deepEqual(
      commands.filter((command) =>
        !followed.some((line) => line.startsWith(command))
      ),
      [],
    );
  });
}

/** The test suite runs these with lagging metadata, and `scripts/thorough` all rows that have causes. */
const LAG_SAMPLE = ["a broker is offline", "a setting differs between brokers"];
const lagging = simulated.filter(({ name, causes, hasEnsemble }) =>
  causes !== undefined && !hasEnsemble &&
  (caseStride(2) === 1 || LAG_SAMPLE.includes(name))
);

for (const row of gateSample(lagging)) {
  Deno.test(`the causes are right with lagging metadata: ${row.name}`, async () => {
    using _cache = cachePasswordHashes();
    using _lag = lagMetadata(LAGGING_NODE, LAG_MS);
    const machines = new SimMachines(1);
    await machines.operator.run(() => runRemedy(row, machines));
  });
}

/** The test suite runs these with two brokers on each node, and `scripts/thorough` all rows. */
const TWO_BROKER_SAMPLE = [
  "all disks are full: a purge keeps the records that are written once there is space",
  "a node is not ready until its second broker has caught up",
  "network: the link between two brokers is cut",
];
const withTwoBrokers = REMEDIES.filter((row) =>
  isSimulatedWith(row, 2) &&
  (caseStride(2) === 1 || TWO_BROKER_SAMPLE.includes(row.name))
);

for (const row of gateSample(withTwoBrokers)) {
  Deno.test(`the remedy works with two brokers on each node: ${row.name}`, async () => {
    using _cache = cachePasswordHashes();
    const machines = new SimMachines(1);
    await machines.operator.run(() => runRemedy(row, machines, 2));
  });
}
