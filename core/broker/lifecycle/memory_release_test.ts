import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { MIB, MINUTE_MS } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import { simHost } from "../../testing/sim/host.ts";
import type { Clock } from "../../platform/host/host.ts";
import { releaseMemoryAfterBursts } from "./memory_release.ts";

Deno.test("memory is released once when a burst is over, and again when its clients have left", () => {
  const sim = simHost(1);
  return sim.run(async () => {
    const { clock } = sim.host;
    const now = { residentMb: 150, connections: 5, busy: 0 };
    let [busySeconds, count] = [0, 0];
    const stop = releaseMemoryAfterBursts({
      clock,
      vitals: {
        residentBytes: () => now.residentMb * MIB,
        loopBusySeconds: () => busySeconds += now.busy,
      },
      limitBytes: 512 * MIB,
      connectionCount: () => now.connections,
      release: () => count++,
    });
    const countAfter = async (change: Partial<typeof now>) => {
      Object.assign(now, change);
      await sleep(clock, MINUTE_MS);
      return count;
    };
    strictEqual(await countAfter({ residentMb: 160 }), 0);
    strictEqual(
      await countAfter({ residentMb: 300, connections: 2000, busy: 8 }),
      0,
    );
    strictEqual(await countAfter({ busy: 0 }), 1);
    strictEqual(await countAfter({ connections: 5 }), 2);
    stop();
  });
});

/** @param intervals The resident MiB and the busy seconds of each. @returns The number of releases after each. */
function releaseCounts(limitMb: number, intervals: number[][]): number[] {
  let check = () => {};
  let [residentMb, busySeconds, releaseCount] = [140, 0, 0];
  const after: Clock["after"] = (_, run) => (check = run, () => {});
  releaseMemoryAfterBursts({
    clock: { after } as Clock,
    vitals: {
      residentBytes: () => residentMb * MIB,
      loopBusySeconds: () => busySeconds,
    },
    limitBytes: limitMb * MIB,
    connectionCount: () => 1,
    release: () => releaseCount++,
  });
  return intervals.map(([mb, seconds]) => {
    residentMb = mb;
    busySeconds += seconds;
    check();
    return releaseCount;
  });
}

Deno.test("memory is also released after a burst that follows a release at once", () => {
  deepStrictEqual(
    releaseCounts(512, [[440, 9], [440, 0], [300, 9], [280, 0], [200, 0], [
      200,
      0,
    ]]),
    [0, 1, 1, 2, 2, 2],
  );
});

Deno.test("a large node keeps its optimized code after an ordinary load", () => {
  const intervals = [[240, 9], [240, 0], [600, 9], [600, 0]];
  deepStrictEqual(releaseCounts(8192, intervals), [0, 0, 0, 1]);
  deepStrictEqual(releaseCounts(Infinity, intervals), [0, 0, 0, 1]);
  deepStrictEqual(releaseCounts(1024, intervals), [0, 1, 1, 2]);
});
