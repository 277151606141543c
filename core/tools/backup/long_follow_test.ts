import { ok } from "node:assert/strict";
import { HOUR_MS, MINUTE_MS } from "../../platform/base/units.ts";
import { withSites } from "../../testing/fixtures/mirror_world.ts";
import { longFollow } from "../../testing/scenarios/backup/long_follow.ts";

Deno.test("days of --follow keep the location small and the restore cheap", () =>
  withSites({}, async (world) => {
    const { worstRatio, restoreRequests, allowedRequests } = await longFollow(
      world,
      {
        days: 11,
        partitionCount: 10,
        retentionDays: 5,
        keptDays: 3,
        intervalMs: 4 * HOUR_MS,
        bytesPerDay: 24_000,
        fineMs: 2 * MINUTE_MS,
      },
    );
    ok(worstRatio <= 1.5, `ratio ${worstRatio}`);
    ok(restoreRequests <= allowedRequests, `${restoreRequests} requests`);
  }));
