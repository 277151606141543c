import { ok } from "node:assert/strict";
import { epochAfter } from "./merge.ts";

const NOW_MS = Date.UTC(2027, 0, 1);

Deno.test("a later recovery from the same state passes the epochs of an earlier one", () => {
  for (const epoch of [0, 5000, epochAfter(0, NOW_MS - 60_000) + 3]) {
    const first = epochAfter(epoch, NOW_MS);
    ok(first > epoch);
    ok(epochAfter(epoch, NOW_MS + 30_000) > first + 20);
  }
});

Deno.test("an epoch grows and stays an int32 whatever the clock shows", () => {
  for (const wallMs of [0, Date.UTC(2021, 0, 1), Date.UTC(2200, 0, 1)]) {
    const epoch = epochAfter(300_000_000, wallMs);
    ok(epoch >= 300_001_000 && epoch < 300_002_000, String(epoch));
  }
});
