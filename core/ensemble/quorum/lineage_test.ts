import { deepEqual, equal } from "node:assert/strict";
import {
  compareHistory,
  extendLineage,
  type HistoryVerdict,
  type Lineage,
} from "./lineage.ts";

function zxid(epoch: number, counter: number): bigint {
  return (BigInt(epoch) << 32n) + BigInt(counter);
}

function entry(epoch: number, id: number, previousZxid: bigint) {
  return { epoch: BigInt(epoch), id: BigInt(id), previousZxid };
}

const FIRST = entry(1, 11, 0n);
const LEADER = [FIRST, entry(3, 33, zxid(1, 9))];

Deno.test("a learner has diverged only if it lost committed changes, or its epoch was used twice", () => {
  const cases: [string, Lineage, bigint, bigint, HistoryVerdict][] = [
    ["behind", [FIRST], zxid(1, 4), zxid(1, 5), "compatible"],
    ["uncommitted tail", [FIRST], zxid(1, 9), zxid(1, 12), "compatible"],
    ["committed tail", [FIRST], zxid(1, 10), zxid(1, 12), "diverged"],
    [
      "uncommitted epoch",
      [FIRST, entry(2, 22, zxid(1, 9))],
      zxid(1, 9),
      zxid(2, 1),
      "abandonedEpoch",
    ],
    [
      "committed epoch",
      [FIRST, entry(2, 22, zxid(1, 9))],
      zxid(2, 1),
      zxid(2, 1),
      "diverged",
    ],
    [
      "epoch without changes",
      [FIRST, entry(2, 22, zxid(1, 9))],
      zxid(2, 0),
      zxid(2, 0),
      "compatible",
    ],
    [
      "reused epoch",
      [FIRST, entry(3, 99, zxid(1, 9))],
      0n,
      zxid(3, 1),
      "diverged",
    ],
    ["another cluster", [entry(1, 99, 0n)], 0n, zxid(1, 2), "diverged"],
    ["written by ZooKeeper", [], 0n, zxid(3, 7), "compatible"],
  ];
  for (const [name, lineage, committedZxid, lastZxid, verdict] of cases) {
    equal(
      compareHistory({ lineage, committedZxid, lastZxid }, LEADER),
      verdict,
      name,
    );
  }
});

Deno.test("a lineage drops epochs that the log lacks, and begins again after a gap", () => {
  const behind = entry(4, 44, zxid(1, 5));
  deepEqual(extendLineage(LEADER, behind), [FIRST, behind]);
  const afterZooKeeper = entry(6, 66, zxid(5, 2));
  deepEqual(extendLineage(LEADER, afterZooKeeper), [afterZooKeeper]);
});
