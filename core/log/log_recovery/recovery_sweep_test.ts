// Crashes or fails a start at every disk call of its recovery, after a first crash in the
// middle of the workload: the next start still finds what was flushed.

import { ok } from "node:assert/strict";
import { PointCount, sweepStarts } from "../../testing/sweeps/disk_sweep.ts";
import { DISK_WORKLOADS } from "../../testing/sweeps/disk_workloads.ts";
import { caseCount } from "../../testing/thoroughness.ts";

/** The calls at which the first run crashes: in the middle of most steps, early, and late. */
const ENDS = [193, 303, 103, 273, 373].slice(0, caseCount(2, 5));

/** How the first run ends, if differently from the start; and how the start ends. */
const WAYS = [
  { ending: "kill" },
  { ending: "lost" },
  { ending: "torn" },
  { ending: "fail" },
  // Covers what the page cache is trusted for, and when it must not be trusted yet.
  { first: "kill", ending: "torn" },
  { first: "torn", ending: "kill" },
  { first: "kill", ending: "fail" },
] as const;

const counts = new PointCount();

for (const workload of DISK_WORKLOADS) {
  for (const way of WAYS) {
    const name = Object.values(way).join(", then ");
    Deno.test(`logs (${workload.name}) survive a start that crashes at any disk call (${name})`, async () => {
      for (
        const end of workload.firstCrashCalls?.slice(0, ENDS.length) ?? ENDS
      ) {
        const count = await sweepStarts(workload, { end, ...way }, counts);
        ok(
          count > caseCount(0, 5),
          `only ${count} calls were tried after ${end}`,
        );
      }
    });
  }
}

Deno.test("every disk call of a start after a crash was tested as a crash point", () => {
  console.log(`ends and failures of a start:\n${counts}`);
  ok(counts.total > caseCount(200, 5000), `only ${counts.total} were tried`);
});
