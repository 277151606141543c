// A reassignment plan in the JSON format of kafka-reassign-partitions:
//
//   {"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["any","any"]}]}
//
// The output of that tool's --generate and --execute is also accepted as it is,
// including the lines around the JSON.
//
// Source: Kafka documentation, "Expanding your cluster"; observed: Apache Kafka 3.9.1.

import { parseObject } from "../cli/json_file.ts";
import { isTopicName } from "../cli/expressions/topic_spec.ts";
import { UsageError } from "../cli/usage_error.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";

/** One partition of a plan. */
export interface Reassignment extends TopicPartition {
  /** The preferred leader first. */
  readonly replicas: readonly number[];
  /** Log directories of these brokers, in the same order; `null` for any. */
  readonly logDirs: readonly (string | null)[];
}

const ANY = "any";
const PROPOSED = "Proposed partition reassignment configuration";

/** @throws {UsageError} Naming the file and the partition. */
export function parseReassignments(
  text: string,
  name: string,
  allowsEmpty = true,
): Reassignment[] {
  const items = partitionsOf(text, name, allowsEmpty);
  const partitions = items.map((item, index) => {
    const at = `${name}: partitions[${index}]`;
    const place = placeOf(item, at);
    const { replicas, log_dirs: logDirs } = item as Record<string, unknown>;
    const label = `${name}: ${partitionKey(place)}`;
    if (
      !Array.isArray(replicas) ||
      !replicas.every((id) => Number.isSafeInteger(id) && id >= 0)
    ) {
      throw new UsageError(
        `${label}: replicas: expected broker ids as [1,2,3], got ${
          JSON.stringify(replicas)
        }`,
      );
    }
    if (replicas.length === 0) {
      throw new UsageError(`${label}: replicas: expected at least one broker`);
    }
    const twice = replicas.find((id, place) => replicas.indexOf(id) !== place);
    if (twice !== undefined) {
      throw new UsageError(
        `${label}: replicas: broker ${twice} is there twice in ${
          JSON.stringify(replicas)
        }`,
      );
    }
    return {
      ...place,
      replicas,
      logDirs: directoriesOf(logDirs, replicas.length, label),
    };
  });
  checkOnce(partitions, name);
  return partitions;
}

/** @throws {UsageError} If a partition appears twice. */
export function checkOnce(
  partitions: readonly TopicPartition[],
  name: string,
): void {
  const seen = new Set<string>();
  for (const partition of partitions) {
    const key = partitionKey(partition);
    if (seen.has(key)) throw new UsageError(`${name}: ${key} is there twice`);
    seen.add(key);
  }
}

/** The `partitions` list of a file for Kafka's tools. @throws {UsageError} */
export function partitionsOf(
  text: string,
  name: string,
  allowsEmpty = false,
): unknown[] {
  const { version, partitions } = parseObject(jsonIn(text), name);
  if (version !== undefined && version !== 1) {
    throw new UsageError(
      `${name}: version: expected 1, got ${JSON.stringify(version)}`,
    );
  }
  if (!Array.isArray(partitions) || (partitions.length === 0 && !allowsEmpty)) {
    throw new UsageError(
      `${name}: partitions: expected a ${allowsEmpty ? "" : "non-empty "}list`,
    );
  }
  return partitions;
}

/** Extracts the JSON from the output of Kafka's tool; other text is returned whole. */
function jsonIn(text: string): string {
  if (text.trimStart().startsWith("{")) return text;
  const proposed = text.indexOf(PROPOSED);
  const lines = text.slice(Math.max(proposed, 0)).split(/\r?\n/);
  return lines.find((line) => line.startsWith("{")) ?? text;
}

/** @throws {UsageError} */
export function placeOf(item: unknown, at: string): TopicPartition {
  const { topic, partition } = (item ?? {}) as Record<string, unknown>;
  const isRight = typeof topic === "string" && isTopicName(topic) &&
    Number.isSafeInteger(partition) && (partition as number) >= 0;
  if (isRight) return { topic, partition: partition as number };
  throw new UsageError(
    `${at}: expected topic and partition, got ${JSON.stringify(item)}`,
  );
}

function directoriesOf(
  value: unknown,
  count: number,
  label: string,
): (string | null)[] {
  if (value === undefined) return Array(count).fill(null);
  const isRight = Array.isArray(value) && value.length === count &&
    value.every((path) => typeof path === "string" && path !== "");
  if (isRight) return value.map((path) => path === ANY ? null : path);
  throw new UsageError(
    `${label}: log_dirs: expected a path as in kq log dirs, or "any", for each of ${count} replicas, got ${
      JSON.stringify(value)
    }`,
  );
}

/** Formats a plan as kafka-reassign-partitions does, one partition per line. */
export function formatReassignments(
  partitions: readonly (Omit<Reassignment, "logDirs"> & {
    readonly logDirs?: Reassignment["logDirs"];
  })[],
): string {
  const lines = partitions.map(({ topic, partition, replicas, logDirs }) =>
    JSON.stringify({
      topic,
      partition,
      replicas,
      log_dirs: replicas.map((_, place) => logDirs?.[place] ?? ANY),
    })
  );
  return `{"version":1,"partitions":[\n${lines.join(",\n")}\n]}\n`;
}
