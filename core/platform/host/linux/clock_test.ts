import { ok } from "node:assert/strict";
import { monotonicMs } from "./clock.ts";

Deno.test("the clock agrees with performance.now(), and never goes back", () => {
  let lastMs = monotonicMs();
  for (let count = 0; count < 10_000; count++) {
    const beforeMs = performance.now();
    const nowMs = monotonicMs();
    ok(
      nowMs >= lastMs && nowMs > beforeMs - 1 && nowMs < performance.now() + 1,
    );
    lastMs = nowMs;
  }
});
