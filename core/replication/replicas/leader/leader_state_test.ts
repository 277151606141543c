import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { leaderFacts as facts } from "../../../testing/fixtures/partition_fixture.ts";
import { type IsrState, LeaderState } from "./leader_state.ts";

const STATE: IsrState = {
  leaderEpoch: 4,
  partitionEpoch: 10,
  replicas: [1, 2, 3],
  isr: [1, 2],
};

function leaderStateOf(
  state: Partial<IsrState> = {},
  { epochStartOffset = 5, nowMs = 0, former = null as LeaderState | null } = {},
): LeaderState {
  return new LeaderState({
    brokerId: 1,
    state: { ...STATE, ...state },
    epochStartOffset,
    nowMs,
    former,
  });
}

/** A follower fetches from an offset. */
function fetched(
  leaderState: LeaderState,
  brokerId: number,
  endOffset: number,
  { leaderEnd = 5, nowMs = 0 } = {},
): boolean {
  const fetch = { brokerId, brokerEpoch: 70, endOffset, startOffset: 0 };
  return leaderState.fetched(fetch, leaderEnd, nowMs);
}

Deno.test("a leader tracks all other replicas, and ignores fetches from non-replicas", () => {
  const leaderState = leaderStateOf();
  deepStrictEqual([...leaderState.followers.keys()], [2, 3]);
  strictEqual(fetched(leaderState, 2, 5), true);
  strictEqual(fetched(leaderState, 1, 5), false);
  strictEqual(fetched(leaderState, 4, 5), false);
  leaderState.update({ ...STATE, partitionEpoch: 11, replicas: [1, 3, 4] }, 0);
  deepStrictEqual([...leaderState.followers.keys()], [3, 4]);
  // A partition gets more replicas before its state changes.
  leaderState.update(
    { ...STATE, partitionEpoch: 11, replicas: [1, 3, 4, 5] },
    0,
  );
  deepStrictEqual([...leaderState.followers.keys()], [3, 4, 5]);
});

Deno.test("the high watermark waits for ISR members to fetch, and for the minimum ISR (KAFKA-15583)", () => {
  const leaderState = leaderStateOf();
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 5 })), -1);
  fetched(leaderState, 2, 3);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 5 })), 3);
  strictEqual(
    leaderState.highWatermark(facts({ leaderEnd: 5, isrMin: 3 })),
    null,
  );
  fetched(leaderState, 2, 5);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 5 })), 5);
});

Deno.test("a follower is proposed once, when it has everything written before the leader epoch", () => {
  const leaderState = leaderStateOf();
  fetched(leaderState, 3, 4);
  strictEqual(leaderState.proposeExpand(3, facts({ highWatermark: 2 })), null);
  strictEqual(leaderState.proposeAnyExpand(facts({ highWatermark: 2 })), null);
  fetched(leaderState, 3, 5);
  strictEqual(leaderState.proposeExpand(9, facts({ highWatermark: 2 })), null);
  strictEqual(leaderState.proposeExpand(3, facts({ highWatermark: 6 })), null);
  deepStrictEqual(leaderState.proposeExpand(3, facts({ highWatermark: 5 })), [
    1,
    2,
    3,
  ]);
  deepStrictEqual(leaderState.proposed, [1, 2, 3]);
  // One at a time.
  strictEqual(leaderState.proposeExpand(3, facts({ highWatermark: 5 })), null);
  strictEqual(
    leaderState.proposeShrink(facts({ nowMs: 900, lagMaxMs: 1 })),
    null,
  );
  leaderState.rejected(0);
  strictEqual(leaderState.proposed, null);
  deepStrictEqual(leaderState.proposeAnyExpand(facts({ highWatermark: 5 })), [
    1,
    2,
    3,
  ]);
});

Deno.test("a proposed follower counts for the high watermark until it is rejected, even if it lags", () => {
  const leaderState = leaderStateOf();
  fetched(leaderState, 2, 20, { leaderEnd: 20 });
  fetched(leaderState, 3, 6, { leaderEnd: 20 });
  leaderState.proposeExpand(3, facts({ highWatermark: 6 }));
  strictEqual(
    leaderState.highWatermark(facts({ leaderEnd: 20, nowMs: 900 })),
    6,
  );
  leaderState.rejected(0);
  strictEqual(
    leaderState.highWatermark(facts({ leaderEnd: 20, nowMs: 900 })),
    20,
  );
});

Deno.test("a lagging follower is proposed for removal, and counts until that is confirmed", () => {
  const leaderState = leaderStateOf();
  fetched(leaderState, 2, 3);
  strictEqual(
    leaderState.proposeShrink(facts({ nowMs: 100, lagMaxMs: 100 })),
    null,
  );
  const late = { nowMs: 101, lagMaxMs: 100 };
  deepStrictEqual(leaderState.proposeShrink(facts(late)), [1]);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 5, ...late })), 3);
  leaderState.update({ ...STATE, partitionEpoch: 11, isr: [1] }, 101);
  strictEqual(leaderState.proposed, null);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 5, ...late })), 5);
});

Deno.test("a newer state ends a proposal, an older one changes nothing", () => {
  const leaderState = leaderStateOf();
  fetched(leaderState, 3, 5);
  const proposed = leaderState.proposeExpand(3, facts({ highWatermark: 5 }));
  leaderState.update({ ...STATE, partitionEpoch: 9, isr: [1] }, 0);
  strictEqual(leaderState.proposed, proposed);
  deepStrictEqual(leaderState.state.isr, [1, 2]);
  // The same again, as images repeat it.
  leaderState.update({ ...STATE }, 0);
  strictEqual(leaderState.proposed, proposed);
  leaderState.update({ ...STATE, partitionEpoch: 11 }, 0);
  strictEqual(leaderState.proposed, null);
  throws(() => leaderState.update({ ...STATE, leaderEpoch: 5 }, 0));
});

Deno.test("a leader that continues in a new epoch keeps its followers' progress", () => {
  const former = leaderStateOf();
  fetched(former, 2, 5);
  const leaderState = leaderStateOf({ leaderEpoch: 5 }, {
    epochStartOffset: 5,
    former,
  });
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 5 })), 5);
  strictEqual(leaderState.epochStartOffset, 5);
});

Deno.test("a follower that had everything was caught up until its last fetch", () => {
  const leaderState = leaderStateOf({}, { nowMs: -1000 });
  fetched(leaderState, 2, 5, { nowMs: 10 });
  fetched(leaderState, 3, 4, { nowMs: 10 });
  leaderState.growing(5, () => 60);
  const caughtUp = () =>
    [...leaderState.followers.values()].map((f) => f.caughtUpMs);
  deepStrictEqual(caughtUp(), [60, -Infinity]);
  leaderState.growing(5, () => 20);
  deepStrictEqual(caughtUp(), [60, -Infinity]);
});

Deno.test("nothing waits for a rejected follower until it fetches again", () => {
  const leaderState = leaderStateOf();
  fetched(leaderState, 2, 20, { leaderEnd: 20 });
  fetched(leaderState, 3, 6, { leaderEnd: 6 });
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 20 })), 6);
  leaderState.proposeExpand(3, facts({ highWatermark: 6 }));
  leaderState.rejected(0);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 20 })), 20);
  fetched(leaderState, 3, 7, { leaderEnd: 7 });
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 20 })), 7);
  // An ISR member counts, whatever was rejected.
  fetched(leaderState, 2, 9, { leaderEnd: 9 });
  leaderState.proposeExpand(3, facts({ highWatermark: 7 }));
  leaderState.rejected(0);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 20 })), 9);
  deepStrictEqual(
    [...leaderState.followers.values()].map((f) => f.state === "rejected"),
    [false, true],
  );
});

for (
  const [name, brokerEpoch, endOffset] of [
    ["restarts", 71, 5],
    ["restarts with an empty log", 71, 0],
    ["is rebuilt without a restart", 70, 0],
  ] as const
) {
  Deno.test(`a pending proposal is sent without a follower that ${name}`, () => {
    const leaderState = leaderStateOf();
    const sent = () =>
      leaderState.proposedMembers().map((each) =>
        `${each.brokerId}@${each.brokerEpoch}`
      );
    fetched(leaderState, 2, 9, { leaderEnd: 9 });
    fetched(leaderState, 3, 5);
    leaderState.proposeExpand(3, facts({ highWatermark: 5 }));
    deepStrictEqual(sent(), ["1@-1", "2@70", "3@70"]);
    leaderState.fetched(
      { brokerId: 3, brokerEpoch, endOffset, startOffset: 0 },
      9,
      0,
    );
    deepStrictEqual(sent(), ["1@-1", "2@70"]);
    // An earlier request may have added it.
    strictEqual(leaderState.highWatermark(facts({ leaderEnd: 9 })), endOffset);
    leaderState.rejected(0);
    leaderState.fetched(
      { brokerId: 3, brokerEpoch, endOffset, startOffset: 0 },
      9,
      0,
    );
    strictEqual(leaderState.highWatermark(facts({ leaderEnd: 9 })), 9);
  });
}

Deno.test("a follower that has left the ISR holds no write back, and rejoins under a steady load", () => {
  const leaderState = leaderStateOf({ isr: [1, 3] });
  fetched(leaderState, 3, 5);
  leaderState.update({ ...STATE, partitionEpoch: 11, isr: [1] }, 0);
  leaderState.growing(5, () => 0);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 50 })), 50);
  // It is never at the log end offset when it fetches.
  const highWatermarks = [[5, 100], [60, 110], [110, 120]].map(
    ([endOffset, leaderEnd]) => {
      fetched(leaderState, 3, endOffset, { leaderEnd });
      return leaderState.highWatermark(facts({ leaderEnd }));
    },
  );
  deepStrictEqual(highWatermarks, [100, 110, 110]);
  fetched(leaderState, 3, 120, { leaderEnd: 130 });
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 130 })), 120);
  deepStrictEqual(leaderState.proposeExpand(3, facts({ highWatermark: 120 })), [
    1,
    3,
  ]);
});

Deno.test("a follower that is rejected repeatedly holds no write back for as long again", () => {
  const leaderState = leaderStateOf({ isr: [1] });
  for (const nowMs of [0, 40]) {
    fetched(leaderState, 3, 5, { nowMs });
    leaderState.proposeExpand(3, facts({ highWatermark: 5 }));
    leaderState.rejected(nowMs);
  }
  fetched(leaderState, 3, 5, { nowMs: 50 });
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 9, nowMs: 79 })), 9);
  strictEqual(leaderState.highWatermark(facts({ leaderEnd: 9, nowMs: 80 })), 5);
});

Deno.test("the high watermark is the lowest log end offset in the ISR", () => {
  const decide = (ends: readonly number[], isr = [1, 2, 3]) => {
    const leaderState = leaderStateOf({ isr });
    for (const [index, end] of ends.entries()) {
      fetched(leaderState, index + 2, end, { leaderEnd: 10 });
    }
    return leaderState.highWatermark(facts({ leaderEnd: 10, nowMs: 1000 }));
  };
  strictEqual(decide([7, 9]), 7);
  strictEqual(decide([9, 7]), 7);
  strictEqual(decide([10, 10]), 10);
  // A follower that has not fetched in this leader epoch holds it back.
  strictEqual(decide([7]), -1);
  // A follower that is ahead of the leader's end does not.
  strictEqual(decide([12, 11]), 10);
  strictEqual(decide([4, 7], [1, 3]), 7);
});

Deno.test("a broker that is no longer a replica leaves the ISR; the leader never does", () => {
  const leaderState = leaderStateOf({ isr: [4, 1, 2] });
  deepStrictEqual(leaderState.proposeShrink(facts({})), [1, 2]);
});
