// Generates container environments that mix the variables of several images.

import * as fc from "fast-check";

type Variables = Record<string, string>;

/** Each variable without its prefix, with values that it may have. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  ALLOW_EVERYONE_IF_NO_ACL_FOUND: ["true", "false"],
  AUTO_CREATE_TOPICS_ENABLE: ["true", "false"],
  BROKER_RACK: ["a", "a\\\\b", "a\\tb"],
  COMPRESSION_TYPE: ["lz4", "zstd"],
  DEFAULT_REPLICATION_FACTOR: ["1", "3"],
  DELETE_TOPIC_ENABLE: ["true", "false"],
  LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH: ["none", "required"],
  LISTENER_NAME_SASL__SSL_SSL_PROTOCOL: ["TLSv1.2", "TLSv1.3"],
  LOG_CLEANUP_POLICY: ["compact", "delete"],
  LOG_FLUSH_INTERVAL_MESSAGES: ["1", "100"],
  LOG_RETENTION_BYTES: ["-1", "1000000"],
  LOG_RETENTION_HOURS: ["1", "168", "720"],
  LOG_RETENTION_MINUTES: ["5", "60"],
  LOG_RETENTION_MS: ["-1", "1000"],
  MESSAGE_MAX_BYTES: ["5000", "2000000"],
  MIN_INSYNC_REPLICAS: ["1", "2"],
  NUM_PARTITIONS: ["2", "6"],
  OFFSETS_TOPIC_REPLICATION_FACTOR: ["1", "2"],
  SUPER_USERS: ["User:a", "User:b"],
  UNCLEAN_LEADER_ELECTION_ENABLE: ["true", "false"],
};

/** Up to five variables each, with and without `CFG_`. The same seed gives the same mixes. */
export function variableMixes(
  count: number,
  seed: number,
): Promise<Variables[]> {
  const pairs = Object.entries(VALUES).flatMap(([name, values]) =>
    ["KAFKA_", "KAFKA_CFG_"].flatMap((prefix) =>
      values.map((value) => [prefix + name, value])
    )
  );
  const mix = fc.shuffledSubarray(pairs, { maxLength: 5 }).map(
    Object.fromEntries,
  );
  return fc.sample(mix, { numRuns: count, seed });
}
