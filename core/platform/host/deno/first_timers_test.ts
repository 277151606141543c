import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { giveWay, sleep } from "../host.ts";
import { systemHost } from "../system_host.ts";
import { useCheapFirstTimers } from "./first_timers.ts";

Deno.test("the first timers fire, can be canceled, and give way to the usual ones", async () => {
  const clock = { ...systemHost.clock };
  useCheapFirstTimers(clock);
  const fired: number[] = [];
  for (const delayMs of [-1, 0.5, 2]) {
    clock.after(delayMs, () => fired.push(delayMs));
  }
  for (const delayMs of [1, 60_000, Infinity]) {
    clock.after(delayMs, () => fired.push(delayMs))();
  }
  await sleep(clock, 3);
  await giveWay(clock);
  deepStrictEqual(fired, [-1, 0.5, 2]);
  await Promise.all(Array.from({ length: 100 }, () => sleep(clock, 0)));
  strictEqual(clock.after, systemHost.clock.after);
  strictEqual(clock.afterOthers, systemHost.clock.afterOthers);
});
