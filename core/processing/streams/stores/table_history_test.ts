import { deepEqual, ok } from "node:assert/strict";
import { DAY_MS } from "../../../platform/base/units.ts";
import { serdes } from "../serdes.ts";
import { planStore } from "../topology/store_plans.ts";
import { MemoryTables } from "./memory_tables.ts";
import type { StoreContext } from "./store_context.ts";
import { TableHistory } from "./table_history.ts";

const KEY_COUNT = 10, CHANGE_COUNT = 10_000;

for (
  const [name, streamMs, wallMs] of [
    ["the stream has passed", (n: number) => n, () => DAY_MS],
    [
      "a silent stream has not needed for a week",
      () => -1,
      (n: number) => n * 7 * DAY_MS / 1000,
    ],
  ] as const
) {
  Deno.test(`a history deletes only the versions that ${name}`, () => {
    const tables = new MemoryTables();
    const history = new TableHistory<number, number>(
      planStore({
        name: "h",
        of: "history",
        key: serdes.json(),
        value: serdes.json(),
        retentionMs: 1000,
      }),
      { tables, changelog: "", log() {} } as unknown as StoreContext,
    );
    for (let n = KEY_COUNT; n < CHANGE_COUNT; n++) {
      const old = n - KEY_COUNT;
      history.replace(n % KEY_COUNT, { value: old, timestampMs: old }, {
        value: n,
        timestampMs: n,
      }, wallMs(n));
      history.sweep(streamMs(n), wallMs(n));
    }
    const count = [...tables.open("h").range(null, null)].length;
    ok(count < 2000, String(count));
    const times = Array.from({ length: 990 }, (_, n) => 9000 + n);
    deepEqual(
      times.map((ms) => history.find(ms % KEY_COUNT, ms)?.value),
      times,
    );
  });
}
