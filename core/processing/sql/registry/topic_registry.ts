// The built-in registry as SQL uses it, on the topic `_schemas`.

import type { Clock } from "../../../platform/host/host.ts";
import {
  LogRegistry,
  type SchemaLog,
} from "../../schemas/registry/log_registry.ts";
import {
  type SchemaJson,
  SCHEMAS_TOPIC,
} from "../../schemas/registry/registry.ts";
import { type SqlCluster, TopicTail } from "../cluster/cluster.ts";
import { jsonObject, jsonRecord } from "../formats/json_documents.ts";

export { SCHEMAS_TOPIC };

export class TopicRegistry extends LogRegistry {
  /** @param defaultLevel The compatibility level until one is set. */
  constructor(cluster: SqlCluster, clock: Clock, defaultLevel = "NONE") {
    super(topicLog(cluster, clock), clock, defaultLevel);
  }

  /** Reads the log first: a recreated topic gives the same ids to other schemas. */
  override byId(id: number): Promise<SchemaJson | null> {
    return this.withState((state) => state.byId(id));
  }
}

/** The first write creates the topic. */
function topicLog(cluster: SqlCluster, clock: Clock): SchemaLog {
  let tail = new TopicTail(cluster, SCHEMAS_TOPIC);
  /** The topic that the offsets of `tail` belong to. */
  let topicId: string | null = null;
  let hasTopic = false;
  return {
    async *readNew() {
      // A listing omits a topic that the user may not describe, and does not fail.
      hasTopic ||= (await cluster.list()).some(({ name }) =>
        name === SCHEMAS_TOPIC
      );
      if (!hasTopic) return;
      const currentId = await cluster.topicId(SCHEMAS_TOPIC);
      if (currentId !== topicId) {
        topicId = currentId;
        tail = new TopicTail(cluster, SCHEMAS_TOPIC);
        yield "reset";
      }
      hasTopic = currentId !== null;
      if (!hasTopic) return;
      for await (const records of tail.news()) {
        for (const { key, value } of records) {
          yield [jsonObject(key), jsonObject(value)];
        }
      }
    },
    async append(key, value) {
      if (!hasTopic) {
        await cluster.make({
          name: SCHEMAS_TOPIC,
          partitionCount: 1,
          configs: { "cleanup.policy": "compact" },
        });
      }
      hasTopic = true;
      await cluster.write(
        SCHEMAS_TOPIC,
        jsonRecord(key, value, clock.wallMs()),
      );
    },
  };
}
