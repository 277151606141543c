// Simulates 30 days of `kq backup create --follow` on 1,000 partitions with a daily prune,
// and reports the size of the location and the requests of a restore.
//
//   scripts/deno run -A scripts/benchmarks/backup_month.ts [HOURS [DIR]]
// short: scripts/deno run -A scripts/benchmarks/backup_month.ts 24
//
// HOURS is the time between backups, 1 by default. With DIR, the location is written there, to measure real commands on it.

import { dirname } from "node:path";
import { HOUR_MS } from "../../core/platform/base/units.ts";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";
import { longFollow } from "../../core/testing/scenarios/backup/long_follow.ts";

const [hours = "1", directory] = Deno.args;

await withSites({}, async (world) => {
  const { bucket, worstRatio, restoreRequests, allowedRequests } =
    await longFollow(world, {
      days: 30,
      partitionCount: 1000,
      retentionDays: 7,
      keptDays: 7,
      intervalMs: Number(hours) * HOUR_MS,
      recordBytes: 1000,
      finalCount: 30,
      log: console.log,
    });
  console.log(
    `the location had at most ${
      worstRatio.toFixed(2)
    } times the bytes of its records`,
  );
  console.log(
    `the restore sent ${restoreRequests} requests of ${allowedRequests} allowed`,
  );
  if (worstRatio > 1.5 || restoreRequests > allowedRequests) Deno.exitCode = 1;
  for (const [key, { bytes }] of directory ? bucket.objects : []) {
    Deno.mkdirSync(dirname(`${directory}/${key}`), { recursive: true });
    Deno.writeFileSync(`${directory}/${key}`, bytes);
  }
});
