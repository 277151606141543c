import { strictEqual } from "node:assert/strict";
import { decideHighWatermark } from "./high_watermark.ts";
import { newProgress, type Progress } from "./follower_progress.ts";

/** Followers by id and log end offset; none of them was ever caught up. */
function followers(ends: { readonly [id: number]: number }): Progress[] {
  return Object.entries(ends).map(([id, endOffset]) => ({
    ...newProgress(Number(id), { isInSync: false, nowMs: 0 }),
    endOffset,
  }));
}

const AT = {
  leaderEnd: 10,
  isr: [1, 2, 3],
  proposed: null,
  isrMin: 1,
  isLive: () => true,
  nowMs: 1000,
  lagMaxMs: 100,
};

Deno.test("the high watermark is the lowest log end offset in the ISR", () => {
  const decide = (ends: { readonly [id: number]: number }, more = {}) =>
    decideHighWatermark({ ...AT, followers: followers(ends), ...more });
  strictEqual(decide({ 2: 7, 3: 9 }), 7);
  strictEqual(decide({ 2: 9, 3: 7 }), 7);
  strictEqual(decide({ 2: 10, 3: 10 }), 10);
  // A follower that has not fetched in this leader epoch holds it back.
  strictEqual(decide({ 2: -1, 3: 7 }), -1);
  // A follower that is ahead of the leader's end does not.
  strictEqual(decide({ 2: 12, 3: 11 }), 10);
  strictEqual(decide({ 2: 4, 3: 7 }, { isr: [1, 3] }), 7);
});

Deno.test("a proposed ISR member counts at once", () => {
  const isr = [1, 3];
  const input = { ...AT, followers: followers({ 2: 4, 3: 7 }), isr };
  strictEqual(decideHighWatermark({ ...input, proposed: [1, 3, 2] }), 4);
  strictEqual(decideHighWatermark({ ...input, proposed: [1] }), 7);
});

Deno.test("a recently caught-up follower counts if it is alive", () => {
  const [late] = followers({ 2: 4 });
  const input = { ...AT, isr: [1], followers: [{ ...late, caughtUpMs: 900 }] };
  strictEqual(decideHighWatermark(input), 4);
  strictEqual(decideHighWatermark({ ...input, isLive: () => false }), 10);
  strictEqual(decideHighWatermark({ ...input, nowMs: 1001 }), 10);
});

Deno.test("the high watermark does not advance if the ISR is too small (KAFKA-15583)", () => {
  const input = { ...AT, isr: [1, 2], followers: followers({ 2: 7 }) };
  strictEqual(decideHighWatermark({ ...input, isrMin: 2 }), 7);
  strictEqual(decideHighWatermark({ ...input, isrMin: 3 }), null);
});
