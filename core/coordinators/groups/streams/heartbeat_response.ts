// Builds the response to a streams group heartbeat.

import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import type {
  HeartbeatContext,
  HeartbeatDecision,
} from "./decide_heartbeat.ts";
import { type Status, statusOf, summarize } from "./status.ts";
import type { StreamsGroup } from "./streams_group.ts";
import { tagOf } from "./streams_member.ts";
import { taskListsOf } from "./tasks.ts";

/** The first version whose clients know the status MISSING_CLIENT_TAGS. */
const MISSING_TAGS_SINCE = 1;

/** A response in which every field has its default. */
export const BLANK_RESPONSE: StreamsGroupHeartbeatResponse = {
  throttleTimeMs: 0,
  errorCode: 0,
  errorMessage: null,
  memberId: "",
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  acceptableRecoveryLagLegacy: 0,
  taskOffsetIntervalMs: 0,
  acceptableRecoveryLag: -1,
  status: [],
  activeTasks: null,
  standbyTasks: null,
  warmupTasks: null,
  topologyDescriptionRequired: false,
  endpointInformationEpoch: 0,
  partitionsByUserEndpoint: null,
};

/** @param group Has the decision's records applied. */
export function heartbeatResponse(
  group: StreamsGroup,
  request: StreamsGroupHeartbeatRequest,
  decision: HeartbeatDecision,
  context: HeartbeatContext,
): StreamsGroupHeartbeatResponse {
  const { member, sendsTasks, configured } = decision;
  const { config } = context;
  const { epoch, entries } = group.endpoints(configured);
  return {
    ...BLANK_RESPONSE,
    memberId: member.memberId,
    memberEpoch: member.memberEpoch,
    heartbeatIntervalMs: config["streams.heartbeat.interval.ms"],
    taskOffsetIntervalMs: config["streams.task.offset.interval.ms"],
    acceptableRecoveryLag: Math.min(
      config["streams.acceptable.recovery.lag"],
      Number.MAX_SAFE_INTEGER,
    ),
    status: [...statuses(group, decision, context)],
    ...sendsTasks && taskListsOf(member.assigned),
    endpointInformationEpoch: epoch,
    partitionsByUserEndpoint: epoch === request.endpointInformationEpoch
      ? null
      : entries,
  };
}

function* statuses(
  { shutdownRequestedBy }: StreamsGroup,
  { member, delay, configured: { topology, problem } }: HeartbeatDecision,
  { caller, config }: HeartbeatContext,
): Iterable<Status> {
  if (member.topologyEpoch < topology.epoch) {
    yield statusOf(
      "STALE_TOPOLOGY",
      `The group has topology epoch ${topology.epoch}, and this member has ${member.topologyEpoch}.`,
    );
  }
  if (delay !== null) yield delay;
  if (problem !== null) yield problem;
  if (shutdownRequestedBy !== null) {
    yield statusOf(
      "SHUTDOWN_APPLICATION",
      `Member ${shutdownRequestedBy} has requested a shutdown of the application. Its log has the cause.`,
    );
  }
  const missingTags = config["streams.rack.aware.assignment.tags"]
    .filter((name) => tagOf(member, name) === undefined).map((name) =>
      `client.tag.${name}`
    );
  if (missingTags.length > 0 && caller.apiVersion >= MISSING_TAGS_SINCE) {
    yield statusOf(
      "MISSING_CLIENT_TAGS",
      `The group places standby tasks by rack. Set ${
        summarize(missingTags)
      } in the application.`,
    );
  }
}
