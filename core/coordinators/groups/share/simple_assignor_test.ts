import { deepEqual, ok } from "node:assert/strict";
import type { ShareAssignment } from "./share_group.ts";
import { assignSimple } from "./simple_assignor.ts";

const numbers = (count: number) => [...Array(count).keys()];

function assign(
  memberCount: number,
  partitionCount: number,
  previous = new Map<string, ShareAssignment>(),
) {
  return assignSimple([{
    topicId: "t",
    partitions: numbers(partitionCount),
    memberIds: numbers(memberCount).map((n) => `m${n}`),
  }], previous);
}

Deno.test("every member gets a partition, and partitions are shared evenly", () => {
  for (let partitionCount = 1; partitionCount <= 12; partitionCount++) {
    let targets = new Map<string, ShareAssignment>();
    for (const memberCount of [1, 2, 3, 5, 13, 25, 12, 7, 4, 1]) {
      targets = assign(memberCount, partitionCount, targets);
      const lists = [...targets.values()].map(([{ partitions }]) => partitions);
      const sizes = lists.map(({ length }) => length);
      const sharing = numbers(partitionCount).map((n) =>
        lists.filter((list) => list.includes(n)).length
      );
      deepEqual([lists.length, new Set(sharing)], [
        memberCount,
        new Set([Math.ceil(memberCount / partitionCount)]),
      ]);
      ok(Math.max(...sizes) - Math.min(...sizes) <= 1, `${sizes}`);
      deepEqual(assign(memberCount, partitionCount, targets), targets);
    }
  }
});

Deno.test("members keep their partitions when another leaves", () => {
  const before = assign(4, 12);
  for (const [memberId, [{ partitions }]] of assign(3, 12, before)) {
    ok(
      before.get(memberId)![0].partitions.every((each) =>
        partitions.includes(each)
      ),
    );
  }
});

Deno.test("members get only the topics that they subscribe to", () => {
  const targets = assignSimple([
    { topicId: "x", partitions: [0], memberIds: ["a", "b"] },
    { topicId: "y", partitions: [0, 1], memberIds: ["b"] },
  ], new Map());
  deepEqual(targets.get("a"), [{ topicId: "x", partitions: [0] }]);
  deepEqual(targets.get("b"), [{ topicId: "x", partitions: [0] }, {
    topicId: "y",
    partitions: [0, 1],
  }]);
});
