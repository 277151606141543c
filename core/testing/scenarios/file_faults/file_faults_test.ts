// A sample of the file fault table. `scripts/checks/file_faults.ts` runs all of it.

import { ok } from "node:assert/strict";
import { type AgedDisks, ageDisks } from "./aged_cluster.ts";
import { fileFaults, runFileFault } from "./file_faults.ts";

const SAMPLE = [
  "log-start-offset-checkpoint, offset higher, stopped",
  "leader-epoch-checkpoint, last epoch much higher, stopped",
  "closed .log, leftover, stopped",
  "closed .log, middle base offset higher, running",
  "closed .txnindex, middle producer id higher, stopped",
  "coordinator/snapshot, missing, stopped",
];

let aged: Promise<AgedDisks> | undefined;

for (const name of SAMPLE) {
  Deno.test(`the fault model holds: ${name}`, async () => {
    const disks = await (aged ??= ageDisks());
    const fault = fileFaults(disks).find((each) => each.name === name)!;
    ok((await runFileFault(disks, fault, 1)).length > 0);
  });
}
