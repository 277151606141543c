// The state of topics that a preview names.

import { type Admin, ConfigResourceType } from "../../core/client/admin.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import type { State } from "../../core/tools/cli/preview.ts";

/** The id tells a topic from one that was recreated under its name. */
export async function topicState(
  admin: Admin,
  names: readonly string[],
  keys: readonly string[] = [],
): Promise<State> {
  const topics = names.length === 0 ? [] : await admin.describeTopics(names);
  const configs = topics.length * keys.length === 0
    ? []
    : await admin.describeConfigs(
      names.map((name) => ({ type: ConfigResourceType.topic, name })),
      { keys },
    );
  return {
    subject: `topic ${nameList(names)}`,
    facts: [
      topics.map((
        { name, topicId, partitions },
      ) => [name, topicId, partitions.map(({ replicas }) => replicas.length)]),
      configs.map(({ entries }) =>
        entries.map(({ name, value }) => `${name}=${value}`).sort()
      ),
    ],
  };
}
