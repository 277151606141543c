// Validates the fields that the heartbeats of consumer groups and streams groups share.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { MemberRequest } from "./admit_member.ts";
import { JOINING_EPOCH, STATIC_LEAVE_EPOCH } from "./member.ts";

interface MemberFields extends MemberRequest {
  readonly groupId: string;
  readonly rackId: string | null;
  readonly rebalanceTimeoutMs: number;
}

/** @throws {KafkaError} INVALID_REQUEST. */
export function checkMemberFields(
  request: MemberFields,
  { needsMemberId }: { readonly needsMemberId: boolean },
): void {
  const { memberEpoch } = request;
  rejectIf(request.groupId === "", "GroupId can't be empty.");
  rejectIf(request.instanceId === "", "InstanceId can't be empty.");
  rejectIf(request.rackId === "", "RackId can't be empty.");
  rejectIf(
    request.memberId === "" && needsMemberId,
    "MemberId can't be empty.",
  );
  rejectIf(
    memberEpoch < STATIC_LEAVE_EPOCH,
    `There is no member epoch ${memberEpoch}.`,
  );
  rejectIf(
    memberEpoch === STATIC_LEAVE_EPOCH && request.instanceId === null,
    "Only a static member can leave temporarily: it must give its instance id.",
  );
  rejectIf(
    memberEpoch === JOINING_EPOCH && request.rebalanceTimeoutMs === -1,
    "A member that joins must give its rebalance timeout.",
  );
}

/** @throws {KafkaError} INVALID_REQUEST if the condition holds. */
export function rejectIf(isBad: boolean, message: string): void {
  if (isBad) throw new KafkaError("INVALID_REQUEST", message);
}
