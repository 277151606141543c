// What `kq topic create --like` takes from an existing topic.

import type { Admin } from "../../core/client/admin.ts";
import type { NewTopic } from "../../core/client/admin/types.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { targetOf } from "../../core/replication/metadata/reassigning_replicas.ts";
import { ifAvailable } from "../../core/tools/topics/replica_status.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { orThrow } from "../../core/tools/inventory/read_errors.ts";
import {
  describeSettings,
  isManagedSetting,
  ownSettings,
} from "../../core/tools/inventory/settings.ts";

type TopicShape = Omit<NewTopic, "name">;

/** Fills in what `given` omits. Throttles and mirror state belong to the existing topic only. */
export async function likeTopic(
  admin: Admin,
  name: string,
  given: TopicShape,
): Promise<TopicShape> {
  const [{ error, partitions }] = await admin.describeTopics([name]);
  if (error !== null) {
    throw new KafkaError(error.errorName, `--like ${name}: ${error.message}`);
  }
  const [settings] = await describeSettings(admin, "topic", [name]);
  const configs = { ...given.configs };
  for (const [key, value] of ownSettings(orThrow(settings))) {
    if (isManagedSetting(key) || key in configs) continue;
    if (value === null) {
      throw new UsageError(
        `--like ${name}: the broker hides the value of ${key}; set it with --config`,
      );
    }
    configs[key] = value;
  }
  if (given.assignments !== undefined) return { ...given, configs };
  // During a reassignment, a partition lists both its old and its new replicas.
  const move = (await ifAvailable(admin.listPartitionReassignments())).find((
    { topic, partition },
  ) => topic === name && partition === partitions[0].partition);
  return {
    partitionCount: given.partitionCount ?? partitions.length,
    replicationFactor: given.replicationFactor ??
      (move ? targetOf(move) : partitions[0].replicas).length,
    configs,
  };
}
