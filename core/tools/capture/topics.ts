// Checks and creates the topics of the captured tables.

import type { Admin } from "../../client/admin.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import { knownTopic, spansOf } from "../../client/topic_lookups.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { explainDenial } from "../access/permissions.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { hasName } from "../inventory/read_errors.ts";
import type { Format } from "./formats/format.ts";
import { lookUpTopics } from "./state.ts";

/** Creates the topics that are missing, and waits until the brokers know them. */
export async function createMissingTopics(
  admin: Admin,
  names: readonly string[],
  { isTable }: Format,
  validateOnly = false,
): Promise<void> {
  const missing = async (): Promise<string[]> => {
    await lookUpTopics(admin, names);
    return names.filter((name) => knownTopic(admin, name) === null);
  };
  const configs: Record<string, string> = isTable
    ? { "cleanup.policy": "compact" }
    : {};
  const topics = (await missing()).map((name) => ({ name, configs }));
  if (topics.length === 0) return;
  const results = await admin.createTopics(topics, { validateOnly });
  for (const [index, { error }] of results.entries()) {
    if (error === null || hasName(error, "TOPIC_ALREADY_EXISTS")) continue;
    throw explainDenial(error, "Create", topics[index].name);
  }
  const deadlineMs = admin.cluster.deadline();
  for (
    let attempt = 1;
    !validateOnly && (await missing()).length > 0;
    attempt++
  ) {
    if (!await admin.cluster.pause(attempt, deadlineMs)) {
      throw new KafkaError("UNKNOWN_TOPIC_OR_PARTITION");
    }
  }
}

/**
 * For a topic that does not exist yet, it checks only the permission.
 *
 * @throws {ExitError} If a topic would lose rows by their age, or keep every version of a row.
 */
export async function requireCompacted(
  admin: Admin,
  names: readonly string[],
): Promise<void> {
  const described = await admin.describeConfigs(
    names.map((name) => ({ type: ConfigResourceType.topic, name })),
  );
  for (const [index, { entries, error }] of described.entries()) {
    const topic = names[index];
    if (
      hasName(error, "UNKNOWN_TOPIC_OR_PARTITION") &&
      knownTopic(admin, topic) === null
    ) continue;
    if (error !== null) throw explainDenial(error, "DescribeConfigs", topic);
    const policy = entries.find(({ name }) => name === "cleanup.policy")?.value;
    if (policy === "compact") continue;
    throw new ExitError(
      ExitCode.REFUSED,
      `the topic ${topic} has cleanup.policy=${policy}, so it would lose rows; choose other topics with --topic-prefix, or run kq config set topic ${topic} cleanup.policy=compact`,
    );
  }
}

export async function hasRecords(
  admin: Admin,
  topic: string,
): Promise<boolean> {
  const partitions = knownTopic(admin, topic)?.partitions ?? [];
  return partitions.length > 0 &&
    (await spansOf(admin, partitions)).some(({ start, end }) => start < end);
}
