import { strictEqual } from "node:assert/strict";
import { type EpochEnd, LeaderEpochs } from "../../../log/leader_epochs.ts";
import { SimRandom } from "../../../testing/sim/random.ts";
import { decideTruncation } from "./truncation.ts";

Deno.test("decideTruncation() truncates where the epoch ends first in the two logs", () => {
  const leader = { epoch: 2, endOffset: 7 };
  strictEqual(decideTruncation(leader, { epoch: 2, endOffset: 5 }, 9), 5);
  strictEqual(decideTruncation(leader, { epoch: 2, endOffset: 8 }, 9), 7);
  strictEqual(decideTruncation(leader, { epoch: 2, endOffset: 8 }, 6), 6);
});

Deno.test("decideTruncation() uses only the leader's offset if no epoch is known", () => {
  const unknown = { epoch: -1, endOffset: -1 };
  strictEqual(decideTruncation({ epoch: 2, endOffset: 7 }, unknown, 9), 7);
  strictEqual(decideTruncation({ epoch: 2, endOffset: 7 }, unknown, 4), 4);
  // An epoch that began at the start of the log counts as known.
  const empty = { epoch: 1, endOffset: 0 };
  strictEqual(decideTruncation({ epoch: 1, endOffset: 7 }, empty, 9), 0);
});

/** A log, as the leader epochs of its records. */
interface Log {
  epochs: number[];
  known: LeaderEpochs;
}

function append({ epochs, known }: Log, epoch: number): void {
  known.assign(epoch, epochs.length);
  epochs.push(epoch);
}

function respond({ epochs, known }: Log, asked: number): EpochEnd {
  return known.endOf(asked, epochs.length);
}

Deno.test("two diverged logs agree after some truncations, whatever each had (KIP-101, KAFKA-6361)", () => {
  for (let seed = 1; seed <= 500; seed++) {
    const random = new SimRandom(seed);
    const common = random.below(5);
    const logs = [0, 1].map((): Log => {
      const log: Log = { epochs: [], known: new LeaderEpochs() };
      for (let i = 0; i < common; i++) append(log, 0);
      return log;
    });
    const [leader, follower] = logs;
    // Each epoch is written to only one of the two logs.
    for (let epoch = 1; epoch < 8; epoch++) {
      const log = logs[random.below(2)];
      const count = random.below(4);
      log.known.assign(epoch, log.epochs.length);
      for (let i = 0; i < count; i++) append(log, epoch);
    }
    leader.known.assign(8, leader.epochs.length);
    for (let round = 0;; round++) {
      const asked = follower.known.latestEpoch;
      const reported = respond(leader, asked);
      const end = follower.epochs.length;
      if (
        asked < 0 || (reported.epoch === asked && reported.endOffset >= end)
      ) break;
      const cut = decideTruncation(
        reported,
        respond(follower, reported.epoch),
        end,
      );
      follower.epochs.length = cut;
      follower.known.truncateEnd(cut);
      strictEqual(round < 20, true, `seed ${seed} never ends`);
    }
    strictEqual(
      follower.epochs.join(),
      leader.epochs.slice(0, follower.epochs.length).join(),
      `seed ${seed}`,
    );
    strictEqual(follower.epochs.length >= common, true, `seed ${seed}`);
  }
});
