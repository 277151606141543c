// The built-in registry as SQL uses it, on the topic `_schemas`.

import type { Clock } from "../../../platform/host/host.ts";
import {
  LogRegistry,
  type SchemaLog,
} from "../../schemas/registry/log_registry.ts";
import { SCHEMAS_TOPIC } from "../../schemas/registry/registry.ts";
import { type SqlCluster, TopicTail } from "../cluster/cluster.ts";
import { jsonObject, jsonRecord } from "../formats/json_documents.ts";

export { SCHEMAS_TOPIC };

export class TopicRegistry extends LogRegistry {
  /** @param defaultLevel The compatibility level until one is set. */
  constructor(cluster: SqlCluster, clock: Clock, defaultLevel = "NONE") {
    super(topicLog(cluster, clock), clock, defaultLevel);
  }
}

/** The first write creates the topic. */
function topicLog(cluster: SqlCluster, clock: Clock): SchemaLog {
  const tail = new TopicTail(cluster, SCHEMAS_TOPIC);
  let hasTopic = false;
  return {
    async *readNew() {
      hasTopic ||= (await cluster.list()).some(({ name }) =>
        name === SCHEMAS_TOPIC
      );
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
