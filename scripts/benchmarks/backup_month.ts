// Simulates 30 days of `kq backup create --follow` with a daily prune, and reports the size
// of the location and the requests of a restore.
//
//   scripts/deno run -A scripts/benchmarks/backup_month.ts wide|dense [DIR]
// short: scripts/deno run -A scripts/benchmarks/backup_month.ts short
//
// A day of backups every 5 seconds on 1,000 partitions would take an hour to simulate, so
// there are two runs:
//
//   wide    1,000 partitions, every 5 seconds for the last 10 minutes
//   dense   20 partitions, every 5 seconds for the whole day that --keep-within 24h keeps
//
// With DIR, the location is written there before the last prune, to measure real commands on it.

import { dirname } from "node:path";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../core/platform/base/units.ts";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";
import { longFollow } from "../../core/testing/scenarios/backup/long_follow.ts";
import type { SimObjectStore } from "../../core/testing/sim/object_store.ts";

const PLANS = {
  wide: { partitionCount: 1000, fineMs: 10 * MINUTE_MS, bytesPerDay: 24_000 },
  dense: { partitionCount: 20, fineMs: DAY_MS, bytesPerDay: 2_500_000 },
  short: { partitionCount: 5, fineMs: MINUTE_MS, bytesPerDay: 24_000 },
};

const [name, directory] = Deno.args;
if (!Object.hasOwn(PLANS, name)) {
  console.error(`usage: backup_month.ts ${Object.keys(PLANS).join("|")} [DIR]`);
  Deno.exit(2);
}

function save({ objects }: SimObjectStore): void {
  for (const [key, { bytes }] of objects) {
    Deno.mkdirSync(dirname(`${directory}/${key}`), { recursive: true });
    Deno.writeFileSync(`${directory}/${key}`, bytes);
  }
}

await withSites({}, async (world) => {
  const { worstRatio, restoreRequests, allowedRequests } = await longFollow(
    world,
    {
      ...PLANS[name as keyof typeof PLANS],
      days: 30,
      retentionDays: 7,
      keptDays: 7,
      intervalMs: 6 * HOUR_MS,
      beforeLastPrune: directory === undefined ? undefined : save,
      log: console.log,
    },
  );
  console.log(
    `the location had at most ${
      worstRatio.toFixed(2)
    } times the bytes of its records`,
  );
  console.log(
    `the restore sent ${restoreRequests} requests of ${allowedRequests} allowed`,
  );
  if (worstRatio > 1.5 || restoreRequests > allowedRequests) Deno.exitCode = 1;
});
