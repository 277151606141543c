// Fails every disk call of every log operation, once: an error returns
// KAFKA_STORAGE_ERROR or stops the start, nothing half-done is built upon, and the next
// start finds what was flushed.

import { ok } from "node:assert/strict";
import {
  FAULTS,
  PointCount,
  sweepFaults,
} from "../../testing/sweeps/disk_sweep.ts";
import { DISK_WORKLOADS } from "../../testing/sweeps/disk_workloads.ts";
import { caseCount } from "../../testing/thoroughness.ts";

const counts = new PointCount();

for (const workload of DISK_WORKLOADS) {
  for (const fault of FAULTS) {
    const { kind, ending } = fault;
    Deno.test(`logs (${workload.name}) survive any disk call failing (${kind}, then ${ending})`, async () => {
      const count = await sweepFaults(workload, fault, counts);
      ok(count > caseCount(13, 150), `only ${count} calls were tried`);
    });
  }
}

Deno.test("every step of a log's life cycle was tested with a failing disk", () => {
  console.log(`disk calls that failed:\n${counts}`);
  ok(counts.total > caseCount(450, 5000), `only ${counts.total} were tried`);
});
