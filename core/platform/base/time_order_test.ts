import { deepStrictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { TimeOrder } from "./time_order.ts";

const at = (...times: number[]) =>
  times.map((timestampMs) => ({ timestampMs }));
const shown = (taken: readonly [string, { readonly timestampMs: number }][]) =>
  taken.map(([place, { timestampMs }]) => `${place}${timestampMs}`).join(" ");

Deno.test("records of several inputs are merged by timestamp", () => {
  const order = new TimeOrder<string, { timestampMs: number }>(["a", "b"]);
  order.add("a", at(1, 4, 9));
  deepStrictEqual([shown(order.take()), order.waitedFor], ["", ["b"]]);
  order.add("b", at(3, 4, 5));
  deepStrictEqual([shown(order.take()), order.waitedFor], [
    "a1 b3 a4 b4 b5",
    ["b"],
  ]);
  order.end("b");
  deepStrictEqual([shown(order.take()), order.isEmpty], ["a9", true]);
});

Deno.test("nothing waits for an input that may stay idle", () => {
  const order = new TimeOrder<string, { timestampMs: number }>(["a", "b"]);
  order.add("a", at(7));
  deepStrictEqual(shown(order.take(true)), "a7");
});

Deno.test("an input keeps its own order, whatever the timestamps", () => {
  const order = new TimeOrder<string, { timestampMs: number }>(["a", "b"]);
  order.add("a", at(5, 2, 8));
  order.add("b", at(4, 6));
  order.end("a");
  order.end("b");
  deepStrictEqual(shown(order.take()), "b4 a5 a2 b6 a8");
});

interface Item {
  readonly input: number;
  readonly index: number;
  readonly timestampMs: number;
}

/** Few different timestamps, so that many are equal, go back or are missing. */
const INPUTS = fc.array(
  fc.array(fc.integer({ min: -1, max: 12 }), { maxLength: 15, size: "max" }),
  { maxLength: 20, size: "max" },
);
const SIZES = fc.array(fc.integer({ min: 1, max: 6 }), { minLength: 1 });

function itemsOf(times: readonly number[][]): Item[][] {
  return times.map((own, input) =>
    own.map((timestampMs, index) => ({ input, index, timestampMs }))
  );
}

/** Merges inputs that arrive in pieces of these sizes, in an order that the sizes choose too. */
function merge(inputs: readonly Item[][], sizes: readonly number[]): Item[] {
  const order = new TimeOrder<number, Item>(inputs.keys());
  const rests = inputs.map((items) => [...items]), merged: Item[] = [];
  for (let step = 0; order.waitedFor.length > 0; step++) {
    const size = sizes[step % sizes.length], { waitedFor } = order;
    // Records may also arrive for an input that still has some.
    const input = step % 3 === 0
      ? size % inputs.length
      : waitedFor[size % waitedFor.length];
    if (rests[input].length === 0) order.end(input);
    else order.add(input, rests[input].splice(0, size));
    for (const [place, item] of order.take()) {
      deepStrictEqual(place, item.input);
      merged.push(item);
    }
  }
  deepStrictEqual(order.isEmpty, true);
  return merged;
}

Deno.test("the merge is a stable sort by the highest timestamp so far in each input, however the records arrive", async () => {
  await fc.assert(
    fc.property(INPUTS, SIZES, (times, sizes) => {
      const inputs = itemsOf(times);
      const highestMs = ({ input, index }: Item) =>
        Math.max(...times[input].slice(0, index + 1));
      deepStrictEqual(
        merge(inputs, sizes),
        inputs.flat().sort((a, b) => highestMs(a) - highestMs(b)),
      );
    }),
    { numRuns: 500 },
  );
});

Deno.test("a merge that starts where another one stopped continues it", async () => {
  await fc.assert(
    fc.property(INPUTS, SIZES, fc.nat(), (times, sizes, stop) => {
      const inputs = itemsOf(times), whole = merge(inputs, sizes);
      const done = new Set(whole.splice(0, stop % (whole.length + 1)));
      const rests = inputs.map((own) => own.filter((item) => !done.has(item)));
      deepStrictEqual(merge(rests, sizes), whole);
    }),
    { numRuns: 500 },
  );
});

Deno.test("a merge of 1,000 inputs holds one piece of each", () => {
  const inputCount = 1000, pieceSize = 4, pieceCount = 25;
  const order = new TimeOrder<number, { timestampMs: number }>(
    Array(inputCount).keys(),
  );
  const added = new Array<number>(inputCount).fill(0);
  let heldCount = 0, mostCount = 0, nextMs = 0;
  while (order.waitedFor.length > 0) {
    for (const input of order.waitedFor) {
      const piece = Array.from(
        { length: pieceSize },
        () => input + inputCount * added[input]++,
      );
      order.add(input, at(...piece));
      if (added[input] === pieceSize * pieceCount) order.end(input);
      mostCount = Math.max(mostCount, heldCount += pieceSize);
    }
    for (const [, { timestampMs }] of order.take()) {
      deepStrictEqual(timestampMs, nextMs++);
      heldCount--;
    }
  }
  deepStrictEqual([nextMs, mostCount], [100_000, inputCount * pieceSize]);
});
