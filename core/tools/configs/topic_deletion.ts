// Checks the deletion of topics, and computes its undo.

import { nameList } from "../cli/item_errors.ts";
import type { Admin, ItemResult } from "../../client/admin.ts";
import { deniedTopics, lacksOnCluster } from "../access/permissions.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  ConfigResourceType,
  type TopicDescription,
} from "../../client/admin/types.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
  undoBy,
  undoOf,
} from "../change/undo.ts";
import { ifSupported } from "../inventory/read_errors.ts";
import { configUndo } from "./config_undo.ts";
import { offsetUndo, scopesOfOffsets } from "../offsets/offset_undo.ts";
import {
  replicasKey,
  SIDES,
} from "../../replication/controller/reassignment/decide_throttle.ts";
import { asError } from "../../client/client_error.ts";
import { SHARE } from "../groups/group_positions.ts";
import { offsetsOf } from "../inventory/groups.ts";
import { throwFirst } from "../../client/results.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { entityName } from "./config_entity.ts";

/** The results that a deletion would have. */
export async function previewDeletion(
  admin: Admin,
  topics: readonly TopicDescription[],
): Promise<ItemResult[]> {
  const denied = await deniedTopics(
    admin,
    "Delete",
    topics.map(({ name }) => name),
  );
  const disabled = await controllerHas(admin, "delete.topic.enable", "false")
    ? new KafkaError(
      "TOPIC_DELETION_DISABLED",
      "the brokers or the controllers have delete.topic.enable=false",
    )
    : null;
  return topics.map(({ name, error }) => ({
    name,
    error: denied.get(name) ?? error ?? disabled,
  }));
}

/**
 * Restores the topics from the trash, if they go there. It reads only the settings that this user
 * may read, because a denial looks like an attack in the broker's log.
 */
export async function deletionUndo(
  admin: Admin,
  topics: readonly TopicDescription[],
  isPurged: boolean,
): Promise<Undo> {
  if (topics.length === 0) return undoBy();
  const names = topics.filter(({ error }) => error === null)
    .map(({ name }) => name);
  const undeletable = await deniedTopics(admin, "Delete", names);
  const valid = names.filter((name) => !undeletable.has(name));
  if (valid.length === 0) return undoBy();
  const hasTrash = await ifSupported(admin.listDeletedTopics()) !== null;
  // Apache Kafka logs a denial for this lookup too.
  const seesBrokers = hasTrash &&
    !await lacksOnCluster(admin, "DescribeConfigs");
  if (
    seesBrokers && await controllerHas(admin, "delete.topic.enable", "false")
  ) {
    return undoBy();
  }
  const reason = isPurged
    ? "--purge skips the trash"
    : !hasTrash
    ? "this cluster has no trash"
    : seesBrokers && await controllerHas(admin, "log.trash.retention.ms", "0")
    ? "log.trash.retention.ms=0 turns the trash off"
    : null;
  if (reason !== null) {
    return cannotRestore(`${nameList(valid)}, because ${reason}`);
  }
  const hidden = await deniedTopics(admin, "DescribeConfigs", valid);
  return joinUndos([
    ...topics.filter(({ name }) => valid.includes(name)).map((
      { name, topicId },
    ) =>
      undoOf(
        `topic ${name}`,
        undoBy({
          command: "topic undelete",
          args: [name],
          flags: { id: topicId, "if-deleted": true },
        }),
      )
    ),
    // The trash keeps neither throttles nor the state of share groups.
    await configUndo(
      admin,
      valid.filter((name) => !hidden.has(name)).map((name) => ({
        type: ConfigResourceType.topic,
        name,
      })),
      SIDES.map((side) => ({
        name: replicasKey(side),
        operation: "delete",
        value: null,
      })),
      { subjectOf: entityName },
    )
      .catch((error) =>
        cannotRestore(`any replication throttles: ${asError(error).message}`)
      ),
    await shareOffsetUndo(admin, valid).catch((error) =>
      cannotRestore(
        `the offsets of any share groups: ${asError(error).message}`,
      )
    ),
  ]);
}

async function shareOffsetUndo(
  admin: Admin,
  topics: readonly string[],
): Promise<Undo> {
  const groups = (await admin.listGroups()).filter(({ type }) =>
    type === SHARE
  );
  const { offsets, failed } = await offsetsOf(
    admin,
    new Map(groups.map(({ group }) => [group, SHARE])),
  );
  throwFirst(failed);
  const parts: Undo[] = [];
  for (const [topic, own] of byTopic(offsets)) {
    if (!topics.includes(topic)) continue;
    parts.push(
      undoOf(`topic ${topic}`, await offsetUndo(admin, scopesOfOffsets(own))),
    );
  }
  return joinUndos(parts);
}

/** False if this user may not read the setting. */
async function controllerHas(
  admin: Admin,
  key: string,
  wanted: string,
): Promise<boolean> {
  const { controllerId, nodes } = admin.cluster.metadata;
  if (!nodes.has(controllerId)) return false;
  const described = await ifAvailable(
    admin.describeConfigs([{
      type: ConfigResourceType.broker,
      name: `${controllerId}`,
    }], { keys: [key] }),
  );
  return described.flatMap(({ entries }) => entries).some(({ name, value }) =>
    name === key && value === wanted
  );
}
