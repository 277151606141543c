// Creates the topics that kq needs for itself. Hosted services reject some settings that
// only tune a topic, such as a small `segment.bytes`, and the topic works without them.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { Admin } from "../admin.ts";
import type { CreatedTopic, NewTopic } from "./types.ts";

const TUNING_SETTINGS: ReadonlySet<string> = new Set([
  "file.delete.delay.ms",
  "index.interval.bytes",
  "min.cleanable.dirty.ratio",
  "preallocate",
  "segment.bytes",
  "segment.index.bytes",
  "segment.jitter.ms",
  "segment.ms",
]);

/** Whether a topic setting affects only performance and disk usage. */
export function isTuningSetting(key: string): boolean {
  return TUNING_SETTINGS.has(key);
}

/** Whether a setting may be the cause of an error. The error code does not identify the setting. */
export function mayRejectSetting(error: unknown): boolean {
  return error instanceof KafkaError &&
    ["POLICY_VIOLATION", "INVALID_CONFIG", "INVALID_REQUEST"].includes(
      error.errorName,
    );
}

/**
 * Like `Admin.createTopics`, but retries a rejected topic without its tuning settings.
 *
 * @param isRequired Whether a tuning setting must stay, because the user asked for it.
 */
export async function createInternalTopics(
  admin: Pick<Admin, "createTopics">,
  topics: readonly NewTopic[],
  isRequired: (key: string, value: string | null) => boolean = () => false,
): Promise<CreatedTopic[]> {
  const results = await admin.createTopics(topics);
  const retries = topics.flatMap((topic, index) => {
    const all = Object.entries(topic.configs ?? {});
    const kept = all.filter(([key, value]) =>
      !isTuningSetting(key) || isRequired(key, value)
    );
    return mayRejectSetting(results[index].error) && kept.length < all.length
      ? [{ ...topic, configs: Object.fromEntries(kept) }]
      : [];
  });
  if (retries.length === 0) return results;
  const retried = new Map(
    (await admin.createTopics(retries)).map((each) => [each.name, each]),
  );
  return results.map((each) => retried.get(each.name) ?? each);
}
