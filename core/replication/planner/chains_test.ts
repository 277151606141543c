// Chains whose two steps offer the same unit, which can take only one of them.

import { deepEqual, equal } from "node:assert/strict";
import { BARRED, Chains, type Units } from "./chains.ts";

/** The holders of each unit, in a row. A unit moves only to the next holder, and only one of its parts may move. */
function unitsInRow(holders: number[][]): Units {
  const moved = new Set<number>();
  return {
    holderCount: 4,
    of: (holder) =>
      [...holders.keys()].filter((unit) => holders[unit].includes(holder)),
    holdersOf: (unit) => holders[unit],
    cost: (unit, from, to) =>
      to === from + 1 && holders[unit].includes(from) && !moved.has(unit)
        ? 1
        : BARRED,
    pass(unit, from, to): void {
      holders[unit] = holders[unit].with(holders[unit].indexOf(from), to);
      if (!moved.delete(unit)) moved.add(unit);
    },
  };
}

Deno.test("a step takes another unit if an earlier step has moved its first choice", () => {
  const holders = [[0, 2], [1], [0]];
  equal(new Chains(unitsInRow(holders)).shift([0], [3], () => 1), 1);
  deepEqual(holders, [[0, 3], [2], [1]]);
});

Deno.test("a chain is undone if a step has no unit left", () => {
  const holders = [[0, 2], [1]];
  equal(new Chains(unitsInRow(holders)).shift([0], [3], () => 1), 0);
  deepEqual(holders, [[0, 2], [1]]);
});
