// Invariants of every partition state that the controller writes.

import { assert } from "../../../platform/base/assert.ts";
import {
  NO_LEADER,
  type PartitionImage,
} from "../../metadata/cluster_image.ts";
import type { LeaderState } from "./election.ts";

/**
 * Checks a state that the controller has decided on.
 *
 * @throws {AssertionError}
 */
export function assertNextState(
  before: PartitionImage,
  next: LeaderState & Pick<PartitionImage, "isrEpochs">,
): void {
  const { leader, leaderEpoch, isr, isrEpochs, elr = [] } = next;
  assert(
    leaderEpoch === before.leaderEpoch + 1,
    "Every change by the controller is the next leader epoch",
  );
  assert(
    leader === NO_LEADER || isr.includes(leader),
    "The leader is in the ISR",
  );
  assert(
    isrEpochs === undefined || isrEpochs.length === isr.length,
    "Every ISR member has a broker epoch",
  );
  assert(
    elr.every(({ id }) => !isr.includes(id)),
    "The ISR and the ELR are disjoint",
  );
  const isRecovered = next.isRecovering === true ||
    next.recoveryEpoch === leaderEpoch;
  assert(
    before.partitionEpoch === -1 || isRecovered ||
      isr.every((id) =>
        before.isr.includes(id) || before.elr?.some((each) => each.id === id)
      ),
    "A clean election adds only ELR members to the ISR",
  );
}
