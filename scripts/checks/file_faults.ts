// Runs the file fault table on the simulator: every kind of file of one node, with every kind of damage.
//
// usage: scripts/deno run -A scripts/checks/file_faults.ts [PATTERN [SEED]]
//
// PATTERN is a regular expression for the names of the runs. If it selects one run, a failure
// prints the last log lines. A run has one cell for each partition whose files it damages, and
// a file of the whole directory counts for every partition.

import { ageDisks } from "../../core/testing/scenarios/file_faults/aged_cluster.ts";
import {
  fileFaults,
  runFileFault,
} from "../../core/testing/scenarios/file_faults/file_faults.ts";
import { folderOf } from "../../core/platform/host/paths.ts";

const [pattern = "", seed = "1"] = Deno.args;
const disks = await ageDisks();
const faults = fileFaults(disks).filter(({ name }) =>
  new RegExp(pattern).test(name)
);
const counts = { passed: 0, cells: 0, inapplicable: 0, failed: 0 };
for (const fault of faults) {
  try {
    const paths = await runFileFault(disks, fault, Number(seed));
    console.log(`${paths.length > 0 ? "ok    " : "n/a   "}  ${fault.name}`);
    counts[paths.length > 0 ? "passed" : "inapplicable"]++;
    if (paths.length === 0) continue;
    const folders = new Set(paths.map(folderOf));
    counts.cells += [...disks.values.keys()].filter((name) =>
      folders.has(`/data/${name}`)
    ).length || disks.values.size;
  } catch (error) {
    counts.failed++;
    if (faults.length === 1) console.log(error);
    console.log(`FAILED  ${fault.name}: ${(error as Error).cause}`);
  }
}
console.log(
  `${counts.passed} runs with ${counts.cells} cells passed, ${counts.failed} failed, and ${counts.inapplicable} do not apply`,
);
if (counts.failed > 0 || faults.length === 0) Deno.exit(1);
