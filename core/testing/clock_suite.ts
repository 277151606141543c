// Test cases of the clock and of randomness, for every host.

import { deepStrictEqual, notDeepStrictEqual, ok } from "node:assert/strict";
import { giveWay, sleep } from "../platform/host/host.ts";
import type { NetHost, RegisterCase } from "./register_case.ts";

export function clockSuite(test: RegisterCase<NetHost>): void {
  test("after() runs by delay, and not what was called off", async (host) => {
    const trace: string[] = [];
    const startMs = host.clock.monotonicMs();
    host.clock.after(40, () => trace.push("late"));
    host.clock.after(5, () => trace.push("early"));
    // If the thread has lost its core between the two calls, either timer may be due first.
    const isOrdered = host.clock.monotonicMs() - startMs < 30;
    const callOff = host.clock.after(10, () => trace.push("never"));
    callOff();
    await sleep(host.clock, 80);
    deepStrictEqual(isOrdered ? trace : trace.toSorted(), ["early", "late"]);
    callOff();
  });

  test("after() does not run before its delay is over", async (host) => {
    const startMs = host.clock.monotonicMs();
    await sleep(host.clock, 30);
    const passedMs = host.clock.monotonicMs() - startMs;
    ok(passedMs >= 29, `woke after ${passedMs} ms`);
  });

  test("afterOthers() lets a timer that is due have its turn", async (host) => {
    let hasRun = false;
    host.clock.after(0, () => {
      hasRun = true;
    });
    // This is the only yield.
    for (let i = 0; i < 5000 && !hasRun; i++) await giveWay(host.clock);
    ok(hasRun);
  });

  test("afterOthers() lets what was begun end first", async (host) => {
    let stepCount = 0;
    const counted = new Promise((done) =>
      host.clock.afterOthers(() => done(stepCount), "begun")
    );
    for (; stepCount < 10; stepCount++) await null;
    ok(await counted === 10);
  });

  test("after() takes delays longer than JavaScript's timers", async (host) => {
    let hasRun = false;
    const callOff = host.clock.after(2 ** 40, () => {
      hasRun = true;
    });
    await sleep(host.clock, 20);
    ok(!hasRun);
    callOff();
  });

  test("wallMs() is whole milliseconds of this century", (host) => {
    const nowMs = host.clock.wallMs();
    ok(Number.isInteger(nowMs));
    ok(nowMs > Date.UTC(2020, 0) && nowMs < Date.UTC(2100, 0), `${nowMs}`);
  });

  test("random() stays in [0, 1) and varies", (host) => {
    const drawn = Array.from({ length: 100 }, host.random);
    ok(drawn.every((value) => value >= 0 && value < 1));
    ok(new Set(drawn).size > 90);
  });

  test("randomBytes() gives as many as asked, and others each time", (host) => {
    const first = host.randomBytes(100_000);
    const second = host.randomBytes(100_000);
    deepStrictEqual([first.length, second.length], [100_000, 100_000]);
    notDeepStrictEqual(first, second);
    ok(new Set(first.subarray(90_000)).size > 250);
  });
}
