import { deepEqual, equal, ok } from "node:assert/strict";
import {
  beginErasure,
  endErasure,
  HISTORY_RANGES_MAX,
  joinRanges,
  NO_ERASURES,
  type OffsetRange,
} from "./erasure_history.ts";

Deno.test("an erasure is in progress until the last of its brokers has rechecked", () => {
  let history = beginErasure(NO_ERASURES, 1, [[5, 6]]);
  history = beginErasure(history, 2, [[5, 6], [9, 10]]);
  history = endErasure(history, 1, [1, 2]);
  equal(history.epoch, 1);
  history = endErasure(history, 2, [1, 2]);
  deepEqual(history, {
    epoch: 2,
    brokerIds: [],
    erasures: [{ epoch: 2, ranges: [[5, 6], [9, 10]] }],
  });
  equal(endErasure(history, 1, [1, 2]), history);
});

Deno.test("a broker that has lost its replica does not keep an erasure in progress", () => {
  const history = beginErasure(NO_ERASURES, 3, [[0, 1]]);
  equal(endErasure(history, 1, [1, 3]).epoch, 1);
  equal(endErasure(history, 1, [1, 2]).epoch, 2);
});

Deno.test("ranges that touch or overlap are joined", () => {
  deepEqual(joinRanges([[7, 8], [0, 5], [1, 2], [5, 6]]), [[0, 6], [7, 8]]);
});

Deno.test("a long history stays small, and covers each offset with an epoch that is not older", () => {
  let history = NO_ERASURES;
  const erased: [epoch: number, offset: number][] = [];
  for (let round = 1; round <= 40; round++) {
    const ranges = Array.from({ length: round * 5 }, (_, i): OffsetRange => {
      const offset = (i * 7919 + round * 104_729) % 1_000_003;
      erased.push([2 * round, offset]);
      return [offset, offset + 1];
    });
    history = endErasure(beginErasure(history, 1, ranges), 1, [1]);
  }
  const { erasures } = history;
  ok(erasures.flatMap(({ ranges }) => ranges).length <= HISTORY_RANGES_MAX);
  for (const [epoch, offset] of erased) {
    ok(erasures.some((each) =>
      each.epoch >= epoch &&
      each.ranges.some(([start, end]) => start <= offset && offset < end)
    ));
  }
});
