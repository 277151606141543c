// Single steps of a member towards its target.

import { deepStrictEqual, strictEqual, throws } from "node:assert/strict";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { Assignment } from "./assignment.ts";
import { type ConsumerMember, newMember } from "../consumer/consumer_member.ts";
import { MemberState } from "./member.ts";
import { reconcile } from "./reconcile.ts";

const { STABLE, UNREVOKED_PARTITIONS, UNRELEASED_PARTITIONS } = MemberState;

/** Partitions of one topic; empty if none are given. */
const of = (...partitions: number[]): Assignment =>
  new Map(partitions.length === 0 ? [] : [["t", partitions]]);

/** A member in epoch 1, without partitions. */
function member(fields: Partial<ConsumerMember>): ConsumerMember {
  return {
    ...newMember("m"),
    memberEpoch: 1,
    previousMemberEpoch: 1,
    ...fields,
  };
}

function step(
  from: ConsumerMember,
  { targetEpoch = 2, target = of(), owned = null, held = [] }: {
    targetEpoch?: number;
    target?: Assignment;
    owned?: Assignment | null;
    /** Partitions that some member owns. */
    held?: number[];
  },
) {
  return reconcile(from, {
    targetEpoch,
    target,
    owned,
    isHeld: (_, partition) => held.includes(partition),
  });
}

function plain(found: ConsumerMember) {
  return [
    found.state,
    found.memberEpoch,
    found.previousMemberEpoch,
    found.assigned.get("t") ?? [],
    found.pendingRevocation.get("t") ?? [],
  ];
}

Deno.test("a member keeps its epoch until it has revoked all that it must", () => {
  const stable = member({ assigned: of(0, 1, 2) });
  const asked = step(stable, { target: of(0, 1) });
  deepStrictEqual(plain(asked), [UNREVOKED_PARTITIONS, 1, 1, [0, 1], [2]]);
  // It reports nothing, or still owns the partition.
  strictEqual(step(asked, { target: of(0, 1) }), asked);
  strictEqual(step(asked, { target: of(0, 1), owned: of(0, 1, 2) }), asked);
  const free = step(asked, { target: of(0, 1), owned: of(0, 1) });
  deepStrictEqual(plain(free), [STABLE, 2, 1, [0, 1], []]);
  // The target has advanced meanwhile.
  const more = step(asked, { targetEpoch: 5, target: of(0), owned: of(0, 1) });
  deepStrictEqual(plain(more), [UNREVOKED_PARTITIONS, 1, 1, [0], [1]]);
});

Deno.test("a member that does not own the revoked partitions advances at once", () => {
  const stable = member({ assigned: of(0, 1) });
  const moved = step(stable, { target: of(0, 3), owned: of(0) });
  deepStrictEqual(plain(moved), [STABLE, 2, 1, [0, 3], []]);
});

Deno.test("a member that waits for others is stored once, and gets partitions as they become free", () => {
  const stable = member({ assigned: of(0) });
  const input = { target: of(0, 1, 2), held: [0, 1, 2] };
  const waiting = step(stable, input);
  deepStrictEqual(plain(waiting), [UNRELEASED_PARTITIONS, 2, 1, [0], []]);
  // It has sent a heartbeat in its epoch, and has left the previous one for good.
  const heard = step(waiting, input);
  deepStrictEqual(plain(heard), [UNRELEASED_PARTITIONS, 2, 2, [0], []]);
  strictEqual(step(heard, input), heard);
  const some = step(heard, { ...input, held: [0, 2] });
  deepStrictEqual(plain(some), [UNRELEASED_PARTITIONS, 2, 2, [0, 1], []]);
  const all = step(some, { ...input, held: [0, 1] });
  deepStrictEqual(plain(all), [STABLE, 2, 2, [0, 1, 2], []]);
  strictEqual(step(all, input), all);
});

Deno.test("a member in a later release's state continues if it owns no more than is known", () => {
  const odd = member({ state: 9, assigned: of(0, 1) });
  for (const owned of [null, of(0, 2)]) {
    throws(
      () => step(odd, { target: of(0, 1), owned }),
      (error) =>
        error instanceof KafkaError &&
        error.errorName === "FENCED_MEMBER_EPOCH",
    );
  }
  const known = step(odd, { target: of(0, 1), owned: of(0) });
  deepStrictEqual(plain(known), [STABLE, 2, 1, [0, 1], []]);
});
