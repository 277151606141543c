import { deepEqual } from "node:assert/strict";
import { DAY_MS, HOUR_MS } from "../../platform/base/units.ts";
import { backupId } from "./format/manifest.ts";
import { expiredBackups, type RetentionPolicy } from "./prune.ts";

Deno.test("a backup expires only if no rule keeps it, and the newest never does", () => {
  const hours = [1, 20, 25, 30, 73, 74];
  const ids = hours.map((hour) => backupId(hour * HOUR_MS, "0123abcd"));
  const kept = (rules: Partial<RetentionPolicy>) => {
    const policy = { lastCount: 0, withinMs: 0, dailyCount: 0, ...rules };
    const expired = expiredBackups(ids, policy, 4 * DAY_MS);
    return hours.filter((_, index) => !expired.includes(ids[index]));
  };
  deepEqual(kept({}), [74]);
  deepEqual(kept({ lastCount: 3 }), [30, 73, 74]);
  deepEqual(kept({ withinMs: DAY_MS }), [73, 74]);
  deepEqual(kept({ dailyCount: 2 }), [30, 74]);
  deepEqual(kept({ dailyCount: 9, lastCount: 2 }), [20, 30, 73, 74]);
});
