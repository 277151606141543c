// Topic settings for tiered storage.
//
// Source: Kafka documentation, "Configuration: Topic Configs"; KIP-405, KIP-950, KIP-1241.

import type { ConfigRows } from "../row.ts";

const COMMON = { importance: "medium", dynamic: "cluster-wide" } as const;

export const topicRowsTiered = {
  "local.retention.bytes": {
    ...COMMON,
    type: "long",
    default: -2,
    min: -2,
    synonyms: ["log.local.retention.bytes"],
    doc: "Size above which the oldest local segments of a tiered partition " +
      "are deleted, once copied; -2 for `retention.bytes`.",
  },
  "local.retention.ms": {
    ...COMMON,
    type: "long",
    default: -2,
    min: -2,
    synonyms: ["log.local.retention.ms"],
    doc: "Age at which local segments of a tiered partition are deleted, " +
      "once copied; -2 for `retention.ms`.",
  },
  "remote.copy.lag.bytes": {
    ...COMMON,
    type: "long",
    default: -1,
    min: -1,
    synonyms: ["log.remote.copy.lag.bytes"],
    doc: "Copies a segment before `remote.copy.lag.ms` if this many newer " +
      "bytes follow it; -1 for `local.retention.bytes`.",
  },
  "remote.copy.lag.ms": {
    ...COMMON,
    type: "long",
    default: 0,
    min: -1,
    synonyms: ["log.remote.copy.lag.ms"],
    doc: "Age at which a closed segment is copied to tiered storage; -1 for " +
      "`local.retention.ms`.",
  },
  "remote.log.copy.disable": {
    ...COMMON,
    type: "boolean",
    default: false,
    doc: "Stops copying to tiered storage; what is there stays readable.",
  },
  "remote.log.delete.on.disable": {
    ...COMMON,
    type: "boolean",
    default: false,
    doc: "Allows `remote.storage.enable` to be turned off, which deletes the " +
      "topic's data in tiered storage.",
  },
  "remote.storage.enable": {
    ...COMMON,
    type: "boolean",
    default: false,
    doc: "Copies closed segments to the broker's `remote.log.storage.url`.",
  },
} as const satisfies ConfigRows;

/** Whether a topic setting belongs to tiered storage, and so to one cluster's own store. */
export function isTieredSetting(key: string): boolean {
  return Object.hasOwn(topicRowsTiered, key);
}
