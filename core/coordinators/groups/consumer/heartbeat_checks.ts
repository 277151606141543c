// Validates a heartbeat on its own, independent of the group's state.
//
// Source: KIP-848, "ConsumerGroupHeartbeat API"; observed on Kafka 4.4.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import type { ServerAssignor } from "../assignors/server_assignor.ts";
import {
  JOINING_EPOCH,
  LEAVING_EPOCH,
  STATIC_LEAVE_EPOCH,
} from "../reconciliation/member.ts";
import { parseTopicPattern } from "./topic_pattern.ts";
import {
  checkMemberFields,
  rejectIf,
} from "../reconciliation/member_checks.ts";

/** From this version on, the member generates its own id. */
const MEMBER_NAMES_ITSELF_SINCE = 1;

/**
 * @throws {KafkaError} INVALID_REQUEST, UNSUPPORTED_ASSIGNOR.
 */
export function checkHeartbeat(
  request: ConsumerGroupHeartbeatRequest,
  { apiVersion, assignors }: {
    readonly apiVersion: number;
    readonly assignors: readonly ServerAssignor[];
  },
): void {
  const { memberEpoch } = request;
  checkMemberFields(request, {
    needsMemberId: apiVersion >= MEMBER_NAMES_ITSELF_SINCE ||
      memberEpoch !== JOINING_EPOCH,
  });
  if (memberEpoch === JOINING_EPOCH) checkJoin(request);
  if (memberEpoch === STATIC_LEAVE_EPOCH || memberEpoch === LEAVING_EPOCH) {
    return;
  }
  checkAssignor(request.serverAssignor, assignors);
}

function checkJoin(request: ConsumerGroupHeartbeatRequest): void {
  rejectIf(
    request.topicPartitions === null || request.topicPartitions.length > 0,
    "A member that joins must send an empty list of owned partitions.",
  );
  rejectIf(
    request.subscribedTopicNames === null &&
      request.subscribedTopicRegex === null,
    "A member that joins must subscribe to topics by name or by pattern.",
  );
}

function checkAssignor(
  name: string | null,
  assignors: readonly ServerAssignor[],
): void {
  if (name === null || assignors.some((each) => each.name === name)) return;
  const known = assignors.map((each) => each.name).join(", ");
  throw new KafkaError(
    "UNSUPPORTED_ASSIGNOR",
    `There is no assignor "${name}"; this coordinator has: ${known}.`,
  );
}

/** @throws {KafkaError} INVALID_REGULAR_EXPRESSION. */
export function checkRegex(regex: string | null): void {
  if (regex === null || regex === "") return;
  const parsed = parseTopicPattern(regex);
  if (parsed.kind === "pattern") return;
  throw new KafkaError(
    "INVALID_REGULAR_EXPRESSION",
    `Cannot read the pattern "${regex}": ${parsed.reason}.`,
  );
}
