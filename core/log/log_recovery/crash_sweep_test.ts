// Crashes the process at every disk call of every log operation, in four ways, and then
// restarts: flushed data is there, deleted data is not, and all files agree.

import { ok } from "node:assert/strict";
import {
  ENDINGS,
  PointCount,
  sweepCrashes,
} from "../../testing/sweeps/disk_sweep.ts";
import { DISK_WORKLOADS } from "../../testing/sweeps/disk_workloads.ts";
import { caseCount } from "../../testing/thoroughness.ts";

const counts = new PointCount();

for (const workload of DISK_WORKLOADS) {
  for (const ending of ENDINGS) {
    Deno.test(`logs (${workload.name}) survive a crash at any disk call (${ending})`, async () => {
      const count = await sweepCrashes(workload, ending, counts);
      ok(count > caseCount(13, 150), `only ${count} calls were tried`);
    });
  }
}

Deno.test("every step of a log's life cycle was tested as a crash point", () => {
  console.log(`ends of a process at a disk call:\n${counts}`);
  ok(counts.total > caseCount(450, 5000), `only ${counts.total} were tried`);
});
