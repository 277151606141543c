// ListDeletedTopics, UndeleteTopic, PurgeDeletedTopics and PurgeSetAsideLogs (keys 15010 to
// 15013, specific to kq): the trash of deleted topics, and logs that are set aside.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  listDeletedTopicsRequest,
  listDeletedTopicsResponse,
  purgeDeletedTopicsRequest,
  purgeDeletedTopicsResponse,
  purgeSetAsideLogsRequest,
  purgeSetAsideLogsResponse,
  undeleteTopicRequest,
  undeleteTopicResponse,
} from "../../../platform/wire/kafka/messages/trash.ts";
import { ZERO_UUID } from "../../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { TrashAdmin } from "./trash_admin.ts";
import { mayCreateTopic } from "../../auth/topic_creation.ts";
import { countMutations } from "../../quotas/client_throttle.ts";
import { isInternalTopic } from "../../../replication/metadata/topic_name.ts";
import type { Authorizer } from "../../auth/authorizer.ts";

type Uses = "features" | "quotas";

const OK = { throttleTimeMs: 0, errorCode: 0 };

export const listDeletedTopics = serve(
  listDeletedTopicsRequest,
  listDeletedTopicsResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: async (
      { isLocal },
      { broker, authorizer }: HandlerContext<Uses>,
    ) => {
      const trashAdmin = broker.features.get(TrashAdmin);
      if (isLocal) {
        authorizer.needCluster("ClusterAction");
        return {
          ...OK,
          topics: [],
          logs: trashAdmin.localLogs(),
          restoredTopicIds: trashAdmin.restoredTopicIds(),
        };
      }
      const topics = (await trashAdmin.list())
        .filter(({ topic }) => authorizer.sees("Describe", "Topic", topic.name))
        .map((
          { topic, deletedMs, expiresMs, sizeBytes, missingPartitions },
        ) => ({
          name: topic.name,
          topicId: topic.topicId,
          deletedMs: Math.floor(deletedMs),
          expiresMs: Math.min(Math.floor(expiresMs), Number.MAX_SAFE_INTEGER),
          partitionCount: topic.partitions.length,
          replicationFactor: topic.partitions[0].replicas.length,
          sizeBytes,
          missingPartitions,
        }));
      return { ...OK, topics, logs: [] };
    },
    failure: (failure) => ({ ...OK, ...failure, topics: [], logs: [] }),
  },
);

export const undeleteTopic = serve(
  undeleteTopicRequest,
  undeleteTopicResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: async (request, context: HandlerContext<Uses>) => {
      const { broker, authorizer } = context;
      const trashAdmin = broker.features.get(TrashAdmin);
      const { name, newName, allowPartial } = request;
      authorizer.need("Delete", "Topic", name);
      if (!mayCreateTopic(authorizer, newName)) {
        throw new KafkaError("TOPIC_AUTHORIZATION_FAILED");
      }
      if (newName !== name) checkRename(authorizer, name, newName);
      const deleted = (await trashAdmin.list()).find(({ topic }) =>
        topic.name === name &&
        [ZERO_UUID, topic.topicId].includes(request.topicId)
      );
      if (deleted === undefined) {
        throw new KafkaError(
          "UNKNOWN_TOPIC_OR_PARTITION",
          `Topic '${name}' is not in the trash; see kq topic list --deleted.`,
        );
      }
      const { missingPartitions, topic: { partitions } } = deleted;
      if (missingPartitions.length > 0 && !allowPartial) {
        throw new KafkaError(
          "INVALID_REQUEST",
          `No online broker has an in-sync replica of ${missingPartitions.length} of the ${partitions.length} partitions of '${name}'. ` +
            "Start the brokers that are offline, or restore what is left with --allow-partial.",
        );
      }
      countMutations(context, partitions.length, 0);
      const topicId = await trashAdmin.undelete(deleted, newName);
      return {
        ...OK,
        topicId,
        partitionCount: partitions.length,
        missingPartitions,
      };
    },
    failure: (failure) => ({
      ...OK,
      ...failure,
      topicId: ZERO_UUID,
      partitionCount: 0,
      missingPartitions: [],
    }),
  },
);

/** A new name moves records from one topic to another. */
function checkRename(authorizer: Authorizer, from: string, to: string): void {
  authorizer.need("Read", "Topic", from);
  authorizer.need("Write", "Topic", to);
  if (!isInternalTopic(to)) return;
  throw new KafkaError(
    "INVALID_TOPIC_EXCEPTION",
    `Cannot undelete '${from}' as the internal topic '${to}'; choose another name.`,
  );
}

export const purgeDeletedTopics = serve(
  purgeDeletedTopicsRequest,
  purgeDeletedTopicsResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: async ({ names }, { broker, authorizer }: HandlerContext<Uses>) => {
      for (const name of names) authorizer.need("Delete", "Topic", name);
      return {
        ...OK,
        purged: await broker.features.get(TrashAdmin).purge(new Set(names)),
      };
    },
    failure: (failure) => ({ ...OK, ...failure, purged: [] }),
  },
);

export const purgeSetAsideLogs = serve(
  purgeSetAsideLogsRequest,
  purgeSetAsideLogsResponse,
  {
    versions: [0, 0],
    requires: "each",
    handle: async (
      { topics, folders, validateOnly },
      { broker, authorizer }: HandlerContext<Uses>,
    ) => {
      for (const name of topics) authorizer.need("Delete", "Topic", name);
      const found = await broker.features.get(TrashAdmin)
        .setAsideLogs(new Set(topics));
      if (validateOnly) return { ...OK, logs: found };
      const confirmed = new Set(folders);
      const logs = found.filter(({ folder }) => confirmed.has(folder));
      for (const log of logs) await log.remove();
      return { ...OK, logs };
    },
    failure: (failure) => ({ ...OK, ...failure, logs: [] }),
  },
);
