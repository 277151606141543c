// Reassignment progress: from samples of on-disk sizes to a human-readable line.

import { deepEqual, equal } from "node:assert/strict";
import { type MoveLook, MoveTotals, progressOf } from "./progress.ts";
import { barOf, progressText } from "./progress_line.ts";

const move = {
  topic: "t",
  partition: 0,
  replicas: [1, 2, 3],
  addingReplicas: [3],
  removingReplicas: [2],
};

function lookAt(
  atMs: number,
  copied: number,
  changes: Partial<MoveLook> = {},
): MoveLook {
  return {
    atMs,
    moving: [move],
    liveBrokers: new Set([1, 2, 3]),
    leaders: new Map([["t-0", { leader: 1, isr: [1, 2] }]]),
    sizes: new Map([["1 t-0", 1000], ["3 t-0", copied]]),
    throttled: new Map(),
    ...changes,
  };
}

Deno.test("two samples give a partition's progress and copy rate", () => {
  const [progress] = progressOf(lookAt(3000, 700), lookAt(1000, 100));
  deepEqual(progress, {
    topic: "t",
    partition: 0,
    from: [1, 2],
    to: [1, 3],
    isMeasured: true,
    copiedBytes: 700,
    totalBytes: 1000,
    bytesPerSecond: 300,
    whyStuck: null,
  });
});

Deno.test("the reason why a partition is held up is reported", () => {
  const why = (copied: number, changes: Partial<MoveLook> = {}) =>
    progressOf(lookAt(2000, copied, changes), lookAt(1000, copied))[0].whyStuck;
  equal(why(10), "broker 3 is receiving no data");
  equal(
    why(10, { liveBrokers: new Set([2, 3]) }),
    "broker 3 is receiving no data",
  );
  equal(why(1000), "broker 3 is not in sync yet");
  equal(why(10, { liveBrokers: new Set([1, 2]) }), "broker 3 is offline");
  equal(
    why(10, { leaders: new Map([["t-0", { leader: -1, isr: [1] }]]) }),
    "it has no leader",
  );
  for (const entry of ["0:3", "*"]) {
    equal(
      why(10, { throttled: new Map([["t", [entry]]]) }),
      "it waits for its share of the throttle; if this lasts, run kq cluster health",
    );
  }
});

Deno.test("a reassignment also waits for the replicas that it keeps", () => {
  const why = (live: number[]) => {
    const changes = {
      liveBrokers: new Set(live),
      leaders: new Map([["t-0", { leader: 3, isr: [2, 3] }]]),
    };
    return progressOf(
      lookAt(2000, 1000, changes),
      lookAt(1000, 1000, changes),
    )[0].whyStuck;
  };
  equal(why([2, 3]), "broker 1 is offline");
  equal(why([1, 2, 3]), "broker 1 is not in sync yet");
});

Deno.test("the total counts completed partitions, and estimates the remaining time", () => {
  const totals = new MoveTotals(2);
  const show = (look: MoveLook, ...unmoved: string[]) =>
    totals.add(look, progressOf(look, null), new Set(unmoved));
  equal(
    progressText(show(lookAt(0, 0), "t-0", "t-1")),
    "0 %, 0 of 2 partitions moved, at least 1 kB left",
  );
  const half = show(lookAt(2000, 500), "t-0");
  equal(
    progressText(half),
    "50 %, 1 of 2 partitions moved, 500 B left at 250 B/s, 0:02",
  );
  equal(barOf(half), "[############------------]");
  const canceled = show(lookAt(3000, 0, { moving: [] }), "t-0");
  equal(canceled.copiedBytes, 500);
  const all = show(lookAt(4000, 0, { moving: [] }));
  equal(progressText(all), "100 %, 2 of 2 partitions moved");
});

Deno.test("the total does not count an unknown size as zero", () => {
  const totals = new MoveTotals(2);
  const show = (look: MoveLook, ...unmoved: string[]) =>
    progressText(totals.add(look, progressOf(look, null), new Set(unmoved)));
  show(lookAt(0, 400), "t-0", "t-1");
  equal(
    show(lookAt(1000, 0, { sizes: new Map() }), "t-0", "t-1"),
    "0 %, 0 of 2 partitions moved, at least 600 B left",
  );
  equal(
    show(lookAt(2000, 0, { moving: [] }), "t-1"),
    "50 %, 1 of 2 partitions moved",
  );
});
