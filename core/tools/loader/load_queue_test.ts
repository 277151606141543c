import { deepEqual, equal, ok } from "node:assert/strict";
import { LoadQueue } from "./load_queue.ts";

interface Item {
  readonly id: number;
  readonly sizeBytes: number;
}

/** Loads the records 0 to `count` - 1 into a target that takes all of a batch or nothing. */
async function load(
  count: number,
  hasDeadLetters: boolean,
  fails: (id: number, runCount: number) => boolean,
) {
  const loaded: number[] = [], dead: number[] = [], committed: number[] = [];
  let runCount = 0;
  const queue = new LoadQueue<Item>(
    { countMax: 10_000, backoffMaxMs: 120_000, hasDeadLetters, hasEnd: true },
    {
      run(records) {
        runCount++;
        const hasFailed = records.some(({ id }) => fails(id, runCount));
        if (!hasFailed) loaded.push(...records.map(({ id }) => id));
        const type = hasFailed ? "release" : "accept";
        return Promise.resolve({ type, reason: "", code: Number(hasFailed) });
      },
      commit: (records) =>
        Promise.resolve(void committed.push(...records.map(({ id }) => id))),
      writeDeadLetter: ({ id }) => Promise.resolve(void dead.push(id)),
    },
  );
  for (let id = 0; id < count; id++) queue.add({ id, sizeBytes: 1 });
  while (queue.records.length > 0 && (await queue.step())?.delayMs !== null);
  return { loaded, dead, committed, runCount };
}

const upTo = (count: number): number[] => [...Array(count).keys()];

Deno.test("one bad record among 10,000 costs at most 40 runs", async () => {
  for (const bad of [0, 1, 9998, 9999, ...upTo(40).map((each) => each * 249)]) {
    const stopped = await load(10_000, false, (id) => id === bad);
    deepEqual([stopped.loaded, stopped.committed], [upTo(bad), upTo(bad)]);
    const parked = await load(10_000, true, (id) => id === bad);
    deepEqual(parked.loaded, upTo(10_000).toSpliced(bad, 1));
    deepEqual(parked.dead, [bad]);
    ok(Math.max(stopped.runCount, parked.runCount) <= 40);
  }
});

Deno.test("for every set of bad records, the others are loaded once and in order", async () => {
  for (let bits = 0; bits < 2 ** 9; bits++) {
    const isBad = (id: number) => (bits >> id & 1) === 1;
    const { loaded, dead, committed } = await load(10, true, isBad);
    deepEqual(loaded, upTo(10).filter((id) => !isBad(id)));
    deepEqual(dead, upTo(10).filter(isBad));
    deepEqual(committed, upTo(10));
  }
});

Deno.test("100 bad records in a row become dead letters, and more count as an outage", async () => {
  deepEqual((await load(200, true, (id) => id < 100)).dead, upTo(100));
  deepEqual((await load(200, true, (id) => id < 101)).committed, []);
});

Deno.test("whenever an outage ends, no good record is a dead letter, and the last loads are in order", async () => {
  for (let lastRun = 1; lastRun < 120; lastRun++) {
    const { loaded, dead } = await load(50, true, (_, run) => run <= lastRun);
    equal(dead.length, 0);
    deepEqual(loaded.slice(-50), upTo(50));
    ok(loaded.length <= 51);
  }
});
