// The built-in registry as SQL uses it, on the topic `_schemas`.

import type { Clock } from "../../../platform/host/host.ts";
import {
  LogRegistry,
  type SchemaLog,
} from "../../schemas/registry/log_registry.ts";
import { SCHEMAS_TOPIC } from "../../schemas/registry/registry.ts";
import { listsOf, type SqlCluster } from "../cluster/cluster.ts";

export { SCHEMAS_TOPIC };

export class TopicRegistry extends LogRegistry {
  constructor(
    cluster: SqlCluster,
    clock: Clock,
    defaultLevel = "NONE",
    warn?: (line: string) => void,
  ) {
    super(topicLog(cluster, clock), clock, defaultLevel, warn);
  }
}

function topicLog(cluster: SqlCluster, clock: Clock): SchemaLog {
  let hasTopic = false;
  return {
    async topicId() {
      // A listing omits a topic that the user may not describe, and does not fail.
      hasTopic ||= (await cluster.list()).some(({ name }) =>
        name === SCHEMAS_TOPIC
      );
      const topicId = hasTopic ? await cluster.topicId(SCHEMAS_TOPIC) : null;
      hasTopic = topicId !== null;
      return topicId;
    },
    clusterId: async () => await cluster.clusterId?.() ?? null,
    async *read(from) {
      yield* listsOf(await cluster.read(SCHEMAS_TOPIC, { from, hasEnd: true }));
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
      await cluster.write(SCHEMAS_TOPIC, {
        key,
        value,
        timestampMs: clock.wallMs(),
        headers: [],
      });
    },
  };
}
