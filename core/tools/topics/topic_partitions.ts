// Resolves `orders` or `orders:0,2` to partitions.

import { ExitCode } from "../cli/exit_code.ts";
import type { TopicSpec } from "../cli/expressions/topic_spec.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/**
 * The partitions of some topics, in the order named, without duplicates.
 *
 * @throws {KafkaError} UNKNOWN_TOPIC_OR_PARTITION for a topic that is missing.
 * @throws {ExitError} For a partition that its topic does not have.
 */
export async function partitionsOf(
  admin: Admin,
  specs: readonly TopicSpec[],
): Promise<TopicPartition[]> {
  const names = [...new Set(specs.map(({ topic }) => topic))];
  const described = await admin.describeTopics(names);
  const counts = new Map<string, number>();
  for (const { name, error, partitions } of described) {
    if (error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION") {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        `topic ${name} does not exist (kq topic list)`,
        { cause: error },
      );
    }
    if (error?.errorName === "TOPIC_AUTHORIZATION_FAILED") {
      throw hiddenTopicError(name);
    }
    if (error !== null) throw error;
    counts.set(name, partitions.length);
  }
  const chosen = new Map<string, TopicPartition>();
  for (const { topic, partitions } of specs) {
    const count = counts.get(topic)!;
    for (const partition of partitions ?? Array(count).keys()) {
      if (partition >= count) {
        throw new ExitError(
          ExitCode.NOT_FOUND,
          `topic ${topic} has no partition ${partition}: it has 0 to ${
            count - 1
          }`,
        );
      }
      chosen.set(`${topic}:${partition}`, { topic, partition });
    }
  }
  return [...chosen.values()];
}

/** A partition as a command line names it: `orders:2`. */
export function partitionLabel({ topic, partition }: TopicPartition): string {
  return `${topic}:${partition}`;
}

/** The error for a topic that the user may not describe, whether or not it exists. */
export function hiddenTopicError(topic: string): KafkaError {
  return new KafkaError(
    "TOPIC_AUTHORIZATION_FAILED",
    `No permission to describe topic ${topic}; check the name and the ACLs`,
  );
}
