import { deepEqual, equal, rejects } from "node:assert/strict";
import { mapConcurrently } from "./concurrency.ts";

Deno.test("mapConcurrently() keeps the order and its concurrency limit", async () => {
  let busy = 0;
  let busiest = 0;
  const numbers = Array.from({ length: 50 }, (_, index) => index);
  const doubled = await mapConcurrently(numbers, 7, async (number) => {
    busiest = Math.max(busiest, ++busy);
    for (let left = number % 5; left > 0; left--) await null;
    busy--;
    return number * 2;
  });
  deepEqual(doubled, numbers.map((number) => number * 2));
  equal(busiest > 1 && busiest <= 7, true, String(busiest));
  deepEqual(await mapConcurrently([], 7, () => Promise.resolve(1)), []);
});

Deno.test("mapConcurrently() begins nothing more once one has failed", async () => {
  const begun: number[] = [];
  const run = async (number: number) => {
    begun.push(number);
    await null;
    if (number === 2) throw new Error("two");
  };
  await rejects(mapConcurrently([1, 2, 3, 4, 5, 6, 7], 2, run), /two/);
  await null;
  equal(begun.length < 6, true);
});

Deno.test("mapConcurrently() throws only after the items in progress have ended", async () => {
  let sawFailure = false;
  const run = async (isBad: boolean, hasFailed: () => boolean) => {
    if (isBad) throw new Error("bad");
    for (let step = 0; step < 10; step++) await null;
    sawFailure = hasFailed();
  };
  await rejects(mapConcurrently([false, true], 2, run), /bad/);
  equal(sawFailure, true);
});
