import { deepStrictEqual } from "node:assert/strict";
import { systemHost } from "../../platform/host/system_host.ts";
import { DirectWrites } from "./direct_writes.ts";

Deno.test("small appends are direct only at a high rate, and not after a slow write", () => {
  let nowMs = 0;
  const direct = new DirectWrites({
    ...systemHost.clock,
    monotonicMs: () => nowMs,
  });
  /** Appends for a second; returns whether the last one was direct. */
  const run = (perSecond: number, sizeBytes = 100) =>
    Array.from({ length: perSecond }, () => {
      nowMs += 1000 / perSecond;
      return direct.begin(sizeBytes);
    }).at(-1);
  deepStrictEqual([run(1000), run(4000, 40_000), run(4000)], [
    false,
    false,
    true,
  ]);
  direct.end();
  deepStrictEqual([run(4000), run(1), run(4000)], [true, false, true]);
  nowMs += 50;
  direct.end();
  deepStrictEqual(run(4000), false);
  nowMs += 10_000;
  deepStrictEqual(run(4000), true);
});
