import { equal } from "node:assert/strict";
import { bestLog, type ReplicaLog } from "../metadata/replica_logs.ts";
import { assessReplica, type Findings, type Verdict } from "./verdict.ts";

const NONE: Findings = {
  gaps: [],
  corruptOffset: undefined,
  lostEndOffset: -1,
  isUnfinishedCopy: false,
  isInDoubt: false,
};

Deno.test("assessReplica() gives the verdict of the worst finding", () => {
  const gaps = [{ startOffset: 0, endOffset: 2, segments: [] }];
  const cases: [Partial<Findings>, boolean, Verdict][] = [
    [{}, false, "complete"],
    [{}, true, "tailUnknown"],
    [{ lostEndOffset: 5 }, false, "tailUnknown"],
    [{ isUnfinishedCopy: true }, false, "tailUnknown"],
    [{ isInDoubt: true }, false, "tailUnknown"],
    [{ corruptOffset: 0 }, false, "damaged"],
    [{ gaps, lostEndOffset: 5 }, true, "damaged"],
  ];
  for (const [found, mayHaveLostWrites, verdict] of cases) {
    equal(assessReplica({ ...NONE, ...found }, { mayHaveLostWrites }), verdict);
  }
  equal(assessReplica(undefined), "new");
});

Deno.test("a damaged log wins a comparison only if the other may lack committed records", () => {
  const logOf = (brokerId: number, logEndOffset: number): ReplicaLog => ({
    brokerId,
    logEndOffset,
    highWatermark: Math.min(logEndOffset, 8),
    epochs: [{ epoch: 0, startOffset: 0 }],
  });
  const winner = (endOffset: number, isr: number[]): number =>
    bestLog([{ ...logOf(1, 10), isDamaged: true }, logOf(2, endOffset)], isr)
      .brokerId;
  equal(winner(10, [1]), 2);
  equal(winner(8, [1, 2]), 2);
  equal(winner(8, [1]), 1);
  equal(winner(7, [1, 2]), 1);
});

Deno.test("a log with a suspected gap loses to an intact log that reaches past the gap's start", () => {
  const cases: [other: Partial<ReplicaLog>, isr: number[], winner: number][] = [
    [{ logEndOffset: 10 }, [1, 2], 2],
    [{ logEndOffset: 6 }, [1, 2], 2],
    [{ logEndOffset: 5 }, [1, 2], 1],
    [{ logEndOffset: 10 }, [1], 2],
    [{ logEndOffset: 9 }, [1], 1],
    [{ isDamaged: true }, [1, 2], 1],
    [{ doubtOffset: 0 }, [1, 2], 1],
  ];
  const log = {
    logEndOffset: 10,
    highWatermark: 0,
    epochs: [{ epoch: 0, startOffset: 0 }],
  };
  for (const [other, isr, winner] of cases) {
    const logs = [{ ...log, brokerId: 1, doubtOffset: 5 }, {
      ...log,
      brokerId: 2,
      ...other,
    }];
    equal(bestLog(logs, isr).brokerId, winner, JSON.stringify([other, isr]));
  }
});
