// Broker settings for tiered storage.
//
// Source: Kafka documentation, "Configuration: Broker Configs"; KIP-405, KIP-956, KIP-1023.

import { MIB } from "../../base/units.ts";
import { type ConfigRows, LONG_MAX } from "../row.ts";

export const brokerRowsTiered = {
  "follower.fetch.last.tiered.offset.enable": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Whether a new replica of a tiered partition led by this broker " +
      "skips all that is copied, instead of starting at the leader's local start.",
  },
  "log.local.retention.bytes": {
    type: "long",
    default: -2,
    min: -2,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Default of the topic setting `local.retention.bytes`.",
  },
  "log.local.retention.ms": {
    type: "long",
    default: -2,
    min: -2,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Default of the topic setting `local.retention.ms`.",
  },
  "log.remote.copy.lag.bytes": {
    type: "long",
    default: -1,
    min: -1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Default of the topic setting `remote.copy.lag.bytes`.",
  },
  "log.remote.copy.lag.ms": {
    type: "long",
    default: 0,
    min: -1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Default of the topic setting `remote.copy.lag.ms`.",
  },
  "remote.list.offsets.request.timeout.ms": {
    type: "long",
    default: 30_000,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "Timeout of an offset lookup in tiered storage, if the request has none.",
  },
  "remote.log.manager.copy.max.bytes.per.second": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum rate at which this broker copies to tiered storage.",
  },
  "remote.log.manager.fetch.max.bytes.per.second": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "Maximum rate at which this broker reads tiered storage for consumers.",
  },
  "remote.log.manager.task.interval.ms": {
    type: "long",
    default: 30_000,
    min: 1,
    importance: "low",
    doc:
      "How often tiered partitions are checked for segments to copy or delete.",
  },
  "remote.log.reader.cache.bytes": {
    type: "long",
    default: 64 * MIB,
    min: MIB,
    importance: "low",
    dynamic: "cluster-wide",
    doc: "Memory for records that were read from tiered storage.",
  },
  "remote.log.reader.threads": {
    type: "int",
    default: 10,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum reads from tiered storage in flight for consumers.",
  },
  "remote.log.storage.credentials.file": {
    type: "string",
    default: null,
    importance: "medium",
    doc:
      "Credentials for remote.log.storage.url, in the format of ~/.aws/credentials, instead of those in the environment. Changed keys are loaded within a minute. Specific to kq.",
  },
  "remote.log.storage.url": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "Turns on tiered storage: s3://BUCKET/PREFIX, or a directory that " +
      "all brokers share.",
  },
} as const satisfies ConfigRows;
