import { deepEqual, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { TimeOrder } from "../../platform/base/time_order.ts";
import { BoundedMerge } from "./bounded_merge.ts";

interface Item {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly isMatch: boolean;
}

const MATCH_BYTES = 100;

const PARTITIONS = fc.array(
  fc.array(fc.tuple(fc.integer({ min: -1, max: 12 }), fc.boolean()), {
    maxLength: 30,
    size: "max",
  }),
  { minLength: 1, maxLength: 6 },
).map((all) =>
  all.map((items, partition) =>
    items.map(([time, isMatch], at): Item => ({
      partition,
      offset: 2 * at,
      timestampMs: time < 0 ? time : time + at,
      isMatch,
    }))
  )
);

const LIMIT = fc.oneof(fc.constant(Infinity), fc.integer({ min: 1, max: 60 }));

function expectedOf(
  partitions: readonly Item[][],
  recordCount: number,
  matchCount: number,
): Item[] {
  const order = new TimeOrder<number, Item>(partitions.keys());
  partitions.forEach((items, partition) => order.add(partition, items));
  let found = 0;
  return order.take(true).map(([, item]) => item).slice(0, recordCount).filter(
    ({ isMatch }) => found < matchCount && (found += Number(isMatch)) >= 0,
  );
}

Deno.test("a bounded merge takes the records of a plain merge, however they arrive", async () => {
  const property = fc.property(
    PARTITIONS,
    LIMIT,
    LIMIT,
    fc.integer({ min: 1, max: 3000 }),
    fc.iterator(fc.nat(), { minLength: Infinity }),
    (partitions, recordCount, matchCount, memoryBytes, choices) => {
      const merge = new BoundedMerge<Item>(partitions.length);
      const next = partitions.map(() => 0), matches: Item[] = [];
      const left = { recordCount, matchCount, memoryBytes };
      for (;;) {
        const open = merge.lanes.filter((lane) =>
          !lane.isRead && lane.cutOffset === null
        );
        if (open.length === 0 && merge.isEmpty) break;
        const lane = open[choices.next().value! % open.length];
        if (lane !== undefined) {
          const items = partitions[lane.rank], from = next[lane.rank];
          next[lane.rank] += 1 + choices.next().value! % 8;
          for (const item of items.slice(from, next[lane.rank])) {
            if (!merge.admits(lane, item.offset, item.timestampMs)) break;
            if (item.isMatch) lane.addMatch(item.offset, item, MATCH_BYTES);
            else lane.add(item.offset, 0);
          }
          lane.isRead = next[lane.rank] >= items.length;
        }
        const taken = merge.take(left, () => left.recordCount--);
        matches.push(...taken);
        left.recordCount -= taken.length;
        left.matchCount -= taken.length;
        if (left.recordCount <= 0 || left.matchCount <= 0) break;
        merge.trim(left);
        const heldCount = merge.lanes.flatMap((each) => each.matches).length;
        ok((heldCount - 1) * MATCH_BYTES <= 1.25 * memoryBytes);
        for (const [{ rank }, offset] of merge.reopen()) {
          next[rank] = offset / 2;
        }
      }
      const expected = expectedOf(partitions, recordCount, matchCount);
      deepEqual(matches, expected.filter(({ isMatch }) => isMatch));
      deepEqual(
        merge.lanes.map(({ takenOffset }) => takenOffset),
        partitions.map((_, partition) => {
          const last = expected.findLast((it) => it.partition === partition);
          return last === undefined ? null : last.offset + 1;
        }),
      );
    },
  );
  await fc.assert(property, { numRuns: 1000 });
});
