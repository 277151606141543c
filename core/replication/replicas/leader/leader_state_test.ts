import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { type IsrState, LeaderState } from "./leader_state.ts";

const STATE: IsrState = {
  leaderEpoch: 4,
  partitionEpoch: 10,
  replicas: [1, 2, 3],
  isr: [1, 2],
};
const RULES = { nowMs: 0, lagMaxMs: 100, isLive: () => true };

function termOf(
  state: Partial<IsrState> = {},
  { termStart = 5, nowMs = 0, former = null as LeaderState | null } = {},
): LeaderState {
  return new LeaderState({
    brokerId: 1,
    state: { ...STATE, ...state },
    epochStartOffset: termStart,
    nowMs,
    former,
  });
}

/** A follower fetches from an offset. */
function fetched(
  term: LeaderState,
  brokerId: number,
  endOffset: number,
  { leaderEnd = 5, nowMs = 0 } = {},
): boolean {
  const fetch = { brokerId, brokerEpoch: 70, endOffset, startOffset: 0 };
  return term.fetched(fetch, leaderEnd, nowMs);
}

Deno.test("a term follows all replicas but its own, and hears nobody else", () => {
  const term = termOf();
  deepStrictEqual([...term.followers.keys()], [2, 3]);
  strictEqual(fetched(term, 2, 5), true);
  strictEqual(fetched(term, 1, 5), false);
  strictEqual(fetched(term, 4, 5), false);
  term.update({ ...STATE, partitionEpoch: 11, replicas: [1, 3, 4] }, 0);
  deepStrictEqual([...term.followers.keys()], [3, 4]);
  // A partition gets more replicas before its state changes.
  term.update({ ...STATE, partitionEpoch: 11, replicas: [1, 3, 4, 5] }, 0);
  deepStrictEqual([...term.followers.keys()], [3, 4, 5]);
});

Deno.test("those in sync have to be heard of before the high watermark moves", () => {
  const term = termOf();
  strictEqual(term.highWatermark(5, 1, RULES), -1);
  fetched(term, 2, 3);
  strictEqual(term.highWatermark(5, 1, RULES), 3);
  strictEqual(term.highWatermark(5, 3, RULES), null);
  fetched(term, 2, 5);
  strictEqual(term.highWatermark(5, 1, RULES), 5);
});

Deno.test("a follower is proposed once, when it has all that was written before the term", () => {
  const term = termOf();
  fetched(term, 3, 4);
  strictEqual(term.proposeExpand(3, 2, RULES), null);
  strictEqual(term.proposeAnyExpand(2, RULES), null);
  fetched(term, 3, 5);
  strictEqual(term.proposeExpand(9, 2, RULES), null);
  strictEqual(term.proposeExpand(3, 6, RULES), null);
  deepStrictEqual(term.proposeExpand(3, 5, RULES), [1, 2, 3]);
  deepStrictEqual(term.proposed, [1, 2, 3]);
  // One at a time.
  strictEqual(term.proposeExpand(3, 5, RULES), null);
  strictEqual(term.proposeShrink(5, { nowMs: 900, lagMaxMs: 1 }), null);
  term.rejected();
  strictEqual(term.proposed, null);
  deepStrictEqual(term.proposeAnyExpand(5, RULES), [1, 2, 3]);
});

Deno.test("who is proposed counts for the high watermark, refused or not caught up any more", () => {
  const term = termOf();
  fetched(term, 2, 20, { leaderEnd: 20 });
  fetched(term, 3, 6, { leaderEnd: 20 });
  term.proposeExpand(3, 6, RULES);
  strictEqual(term.highWatermark(20, 1, { ...RULES, nowMs: 900 }), 6);
  term.rejected();
  strictEqual(term.highWatermark(20, 1, { ...RULES, nowMs: 900 }), 20);
});

Deno.test("who is behind for too long is proposed to leave, and counts until that is confirmed", () => {
  const term = termOf();
  fetched(term, 2, 3);
  strictEqual(term.proposeShrink(5, { nowMs: 100, lagMaxMs: 100 }), null);
  const late = { nowMs: 101, lagMaxMs: 100 };
  deepStrictEqual(term.proposeShrink(5, late), [1]);
  strictEqual(term.highWatermark(5, 1, { ...RULES, ...late }), 3);
  term.update({ ...STATE, partitionEpoch: 11, isr: [1] }, 101);
  strictEqual(term.proposed, null);
  strictEqual(term.highWatermark(5, 1, { ...RULES, ...late }), 5);
});

Deno.test("a newer state ends a proposal, an older one changes nothing", () => {
  const term = termOf();
  fetched(term, 3, 5);
  const proposed = term.proposeExpand(3, 5, RULES);
  term.update({ ...STATE, partitionEpoch: 9, isr: [1] }, 0);
  strictEqual(term.proposed, proposed);
  deepStrictEqual(term.state.isr, [1, 2]);
  // The same again, as images repeat it.
  term.update({ ...STATE }, 0);
  strictEqual(term.proposed, proposed);
  term.update({ ...STATE, partitionEpoch: 11 }, 0);
  strictEqual(term.proposed, null);
  throws(() => term.update({ ...STATE, leaderEpoch: 5 }, 0));
});

Deno.test("a leader that goes on in a new epoch knows how far its followers are", () => {
  const former = termOf();
  fetched(former, 2, 5);
  const term = termOf({ leaderEpoch: 5 }, { termStart: 5, former });
  strictEqual(term.highWatermark(5, 1, RULES), 5);
  strictEqual(term.termStart, 5);
});

Deno.test("who had everything was caught up until it was last heard of", () => {
  const term = termOf({}, { nowMs: -1000 });
  fetched(term, 2, 5, { nowMs: 10 });
  fetched(term, 3, 4, { nowMs: 10 });
  term.growing(5, () => 60);
  const caughtUp = () => [...term.followers.values()].map((f) => f.caughtUpMs);
  deepStrictEqual(caughtUp(), [60, -Infinity]);
  term.growing(5, () => 20);
  deepStrictEqual(caughtUp(), [60, -Infinity]);
});

Deno.test("nobody waits for a follower that was refused, until it fetches again", () => {
  const term = termOf();
  fetched(term, 2, 20, { leaderEnd: 20 });
  fetched(term, 3, 6, { leaderEnd: 6 });
  strictEqual(term.highWatermark(20, 1, RULES), 6);
  term.proposeExpand(3, 6, RULES);
  term.rejected();
  strictEqual(term.highWatermark(20, 1, RULES), 20);
  fetched(term, 3, 7, { leaderEnd: 7 });
  strictEqual(term.highWatermark(20, 1, RULES), 7);
  // Who is in sync counts, whatever was refused.
  fetched(term, 2, 9, { leaderEnd: 9 });
  term.proposeExpand(3, 7, RULES);
  term.rejected();
  strictEqual(term.highWatermark(20, 1, RULES), 9);
  deepStrictEqual(
    [...term.followers.values()].map(({ isRefused }) => isRefused),
    [false, true],
  );
});
