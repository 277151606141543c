import { strictEqual } from "node:assert/strict";
import { preferredReplica } from "./preferred_replica.ts";
import { newProgress, type Progress } from "./follower_progress.ts";

const RACKS = new Map([[1, "a"], [2, "b"], [3, "b"], [4, "c"]]);

const PLACES = {
  leaderId: 1,
  isr: [1, 2, 3, 4],
  rackOf: (id: number) => RACKS.get(id) ?? null,
};

function follower(brokerId: number, more: Partial<Progress> = {}): Progress {
  const progress = newProgress(brokerId, { isInSync: true, nowMs: 100 });
  return { ...progress, startOffset: 5, endOffset: 9, ...more };
}

const choose = (
  followers: readonly Progress[],
  { rack = "b", fetchOffset = 7, isr = PLACES.isr } = {},
) => preferredReplica({ rack, fetchOffset }, { ...PLACES, isr }, followers);

Deno.test("a consumer reads from a follower in its rack, unless the leader is there", () => {
  const followers = [follower(4), follower(2)];
  strictEqual(choose(followers), 2);
  strictEqual(choose(followers, { rack: "c" }), 4);
  strictEqual(choose(followers, { rack: "a" }), null);
  strictEqual(choose([follower(1)], { rack: "a" }), null);
  strictEqual(choose(followers, { rack: "" }), null);
  strictEqual(choose(followers, { rack: "d" }), null);
});

Deno.test("a consumer reads from a follower that is in sync and has the offset", () => {
  const followers = [follower(2)];
  strictEqual(choose(followers, { isr: [1, 3] }), null);
  strictEqual(choose(followers, { fetchOffset: 4 }), null);
  strictEqual(choose(followers, { fetchOffset: 5 }), 2);
  strictEqual(choose(followers, { fetchOffset: 9 }), 2);
  strictEqual(choose(followers, { fetchOffset: 10 }), null);
  // Its log start offset is not known yet.
  strictEqual(choose([follower(2, { startOffset: -1 })]), null);
  strictEqual(
    choose([follower(2, { startOffset: 0 })], { fetchOffset: 0 }),
    2,
  );
});

Deno.test("of several followers, a consumer reads from the one that is furthest ahead", () => {
  /** The choice must not depend on the order. */
  const better = (a: Progress, b: Progress) => {
    const chosen = choose([a, b]);
    strictEqual(choose([b, a]), chosen);
    return chosen;
  };
  const late = { caughtUpMs: 50 };
  strictEqual(better(follower(2, { ...late, endOffset: 10 }), follower(3)), 2);
  strictEqual(better(follower(2), follower(3, late)), 2);
  strictEqual(better(follower(2), follower(3)), 3);
});
