// Simulates 30 days of `kq backup create --follow` with a daily prune, and reports the size
// of the location and the requests of a restore.
//
//   scripts/deno run -A scripts/benchmarks/backup_month.ts wide|dense|hour [DIR]
// short: scripts/deno run -A scripts/benchmarks/backup_month.ts short
//
// A day of backups every 5 seconds on 1,000 partitions would take an hour to simulate, so
// there are three runs:
//
//   wide    1,000 partitions, every 5 seconds for the last 10 minutes
//   dense   20 partitions, every 5 seconds for the whole day that --keep-within 24h keeps
//   hour    1,000 partitions with one small batch every 5 seconds, for an hour; it extrapolates
//
// With DIR, the location is written there before the last prune, to measure real commands on it.

import { dirname } from "node:path";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../core/platform/base/units.ts";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";
import {
  longFollow,
  PERMANENT_SHARE,
} from "../../core/testing/scenarios/backup/long_follow.ts";
import type { SimObjectStore } from "../../core/testing/sim/object_store.ts";
import { PERIODS_MS } from "../../core/tools/backup/create/merge_increments.ts";

const [DAYS, RETENTION_DAYS, KEPT_DAYS] = [30, 7, 7];
const PLANS = {
  wide: { partitionCount: 1000, fineMs: 10 * MINUTE_MS, bytesPerDay: 24_000 },
  dense: { partitionCount: 20, fineMs: DAY_MS, bytesPerDay: 2_500_000 },
  hour: { partitionCount: 1000, fineMs: HOUR_MS, bytesPerDay: 72_000, days: 1 },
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

/** The ratio on the last day. The day that --keep-within keeps has its manifests, and a copy per merge. */
function extrapolate(manifestShare: number): number {
  const neededDays = PERMANENT_SHARE * DAYS +
    (1 - PERMANENT_SHARE) * (RETENTION_DAYS + KEPT_DAYS - 1);
  return 1 + (PERIODS_MS.length + manifestShare) / neededDays;
}

await withSites({}, async (world) => {
  const { worstRatio: measured, restoreRequests, allowedRequests, fine } =
    await longFollow(
      world,
      {
        days: DAYS,
        retentionDays: RETENTION_DAYS,
        keptDays: KEPT_DAYS,
        intervalMs: 6 * HOUR_MS,
        ...PLANS[name as keyof typeof PLANS],
        beforeLastPrune: directory === undefined ? undefined : save,
        log: console.log,
      },
    );
  console.log(
    `the backups of every 5 seconds wrote ${fine.records} bytes of new records, ` +
      `${fine.merged} of merged ones, and ${fine.manifests} of manifests`,
  );
  const worstRatio = name === "hour"
    ? extrapolate(fine.manifests / fine.records)
    : measured;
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
