import { deepEqual, equal } from "node:assert/strict";
import { Acknowledgements } from "./acknowledgements.ts";

Deno.test("acknowledgements cover earlier runs once they reach the inherited log's end", () => {
  const cases: [
    highWatermark: number,
    change: (acks: Acknowledgements) => void,
    endOffset: number,
    covers: boolean,
  ][] = [
    [9, () => {}, 9, false],
    [10, () => {}, 10, true],
    [5, (acks) => acks.acknowledged(9), 9, false],
    [5, (acks) => acks.acknowledged(10), 10, true],
    [5, (acks) => acks.accepted(12), 5, false],
    [5, (acks) => acks.restore(7), 7, true],
    [5, (acks) => (acks.acknowledged(12), acks.forget()), 5, false],
  ];
  for (const [highWatermark, change, ...expected] of cases) {
    const acks = new Acknowledgements({
      log: { highWatermark, logEndOffset: 12 },
    });
    acks.logReplaced(10);
    change(acks);
    deepEqual([acks.endOffset, acks.coversEarlierRuns], expected, `${change}`);
  }
});

Deno.test("a handover waits only for what this leadership has accepted, and still holds", () => {
  const log = { highWatermark: 0, logEndOffset: 12 };
  const acks = new Acknowledgements({ log });
  acks.accepted(12);
  acks.accepted(8);
  equal(acks.acceptedEndOffset, 12);
  log.logEndOffset = 9;
  equal(acks.acceptedEndOffset, 9);
  acks.leadershipStarted();
  equal(acks.acceptedEndOffset, -1);
});
