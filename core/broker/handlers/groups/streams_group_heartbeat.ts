// StreamsGroupHeartbeat (key 88): a member of a streams group joins, heartbeats, receives
// its tasks, and leaves. The broker creates the topology's internal topics for it.
//
// Source: KIP-1071.

import { BLANK_RESPONSE } from "../../../coordinators/groups/streams/heartbeat_response.ts";
import {
  StatusCode,
  summarize,
} from "../../../coordinators/groups/streams/status.ts";
import {
  allTopicsOf,
  type InternalTopic,
} from "../../../coordinators/groups/streams/topology.ts";
import { startInTurns } from "../../../platform/host/turns.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import type { BrokerView } from "../../api/broker.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { actorOf } from "../../auth/authorizer.ts";
import { mayCreateTopic } from "../../auth/topic_creation.ts";
import { rejectionOf } from "../../common/error_response.ts";
import { takeMutationQuota } from "../../quotas/client_throttle.ts";
import { checkedTopic, type Uses as CreationUses } from "../create_topics.ts";
import { callerOf } from "./group_caller.ts";

type Context = HandlerContext<CreationUses | "groups" | "autoCreation">;

export const streamsGroupHeartbeat = serve(
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
  {
    versions: [0, 1],
    requires: [["Read", "Group", ({ groupId }) => groupId]],
    handle: async (request, context: Context) => {
      const { broker, authorizer } = context;
      if (isDisabled(broker)) {
        return {
          ...BLANK_RESPONSE,
          errorCode: ErrorCode.UNSUPPORTED_VERSION,
        };
      }
      if (broker.cluster.isMixed) {
        throw new KafkaError(
          "UNSUPPORTED_VERSION",
          "Not all brokers support streams groups. Upgrade them, or set group.protocol=classic.",
        );
      }
      for (const topic of allTopicsOf(request.topology?.subtopologies ?? [])) {
        authorizer.need("Describe", "Topic", topic);
      }
      const { response, missingTopics } = await broker.groups.streams.heartbeat(
        request,
        callerOf(context),
      );
      if (missingTopics.length === 0) return response;
      const problem = await createTopics(
        missingTopics,
        context,
        response.heartbeatIntervalMs,
      );
      if (problem === null) return response;
      return {
        ...response,
        status: response.status!.map((status) =>
          status.statusCode === StatusCode.MISSING_INTERNAL_TOPICS
            ? { ...status, statusDetail: `${status.statusDetail} ${problem}.` }
            : status
        ),
      };
    },
    failure: ({ errorCode, errorMessage }) => ({
      ...BLANK_RESPONSE,
      errorCode,
      // Kafka omits a message that says no more than the code.
      errorMessage: errorMessage === KafkaError.ofCode(errorCode).message
        ? null
        : errorMessage,
    }),
  },
);

/** The setting's released default lacks `streams`, so only a configured list turns the protocol off. */
function isDisabled(
  { config, configLayers }: BrokerView<"configLayers">,
): boolean {
  const key = "group.coordinator.rebalance.protocols";
  return configLayers.fixed.has(key) && !config[key].includes("streams");
}

/** Creates topics with the sender's permissions and quota. Returns what failed; the next heartbeat retries. */
async function createTopics(
  topics: readonly InternalTopic[],
  context: Context,
  timeoutMs: number,
): Promise<string | null> {
  const { broker, authorizer, connection, clientId } = context;
  const denied = topics.map(({ name }) => name).filter((name) =>
    !mayCreateTopic(authorizer, name)
  );
  if (denied.length > 0) {
    return `This user needs the Create permission on ${summarize(denied)}`;
  }
  const taken = new Set<string>();
  const failures: string[] = [];
  await startInTurns(
    broker.host.clock,
    topics,
    async ({ name, partitions, replicationFactor, topicConfigs }) => {
      try {
        const topic = checkedTopic(
          {
            name,
            numPartitions: partitions,
            replicationFactor: replicationFactor === 0 ? -1 : replicationFactor,
            assignments: [],
            configs: topicConfigs.map(({ key, value }) => ({
              name: key,
              value,
            })),
          },
          context,
          taken,
        );
        await broker.autoCreation.create(
          { ...topic, timeoutMs },
          actorOf(connection, clientId),
          () => takeMutationQuota(context, partitions),
        );
      } catch (error) {
        const { errorCode, errorMessage } = rejectionOf(
          error,
          broker,
          `create the topic "${name}"`,
        );
        if (errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) {
          failures.push(
            `${name} (${errorMessage ?? KafkaError.ofCode(errorCode).message})`,
          );
        }
      }
    },
  );
  return failures.length === 0
    ? null
    : `The broker cannot create ${summarize(failures)}`;
}
