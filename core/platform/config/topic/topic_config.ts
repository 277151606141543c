// Every topic setting: its type, default, limits and meaning, and the broker settings
// that provide its default.
//
// Source: Kafka documentation, "Configuration: Topic Configs"; defaults
// compared with testdata/config/.

import { DAY_MS, GIB, MIB, MINUTE_MS } from "../../base/units.ts";
import {
  METADATA_VERSIONS,
  withoutPatchNumber,
} from "../broker/metadata_versions.ts";
import { configTable, type Values } from "../table.ts";
import { LONG_MAX } from "../row.ts";
import { unused } from "../unused_row.ts";
import { topicRowsTiered } from "./topic_config_tiered.ts";

/** The largest `long`, as text. */
const NO_LIMIT = "9223372036854775807";

const SUBJECT_STRATEGIES = ["TopicName", "RecordName", "TopicRecordName"].map(
  (name) => `io.confluent.kafka.serializers.subject.${name}Strategy`,
);

/** All topic settings; `synonyms` are the broker settings that provide the default, in order of precedence. */
export const topicConfig = configTable({
  "cleanup.policy": {
    type: "list",
    default: ["delete"],
    oneOf: ["compact", "delete"],
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.cleanup.policy"],
    doc:
      "Cleanup policy for old segments: delete them, or compact them by key.",
  },
  "compression.gzip.level": {
    type: "int",
    default: -1,
    min: 1,
    max: 9,
    orElse: -1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["compression.gzip.level"],
    doc: "Compression level when the broker compresses with gzip.",
  },
  "compression.lz4.level": {
    type: "int",
    default: 9,
    min: 1,
    max: 17,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["compression.lz4.level"],
    doc: "Compression level when the broker compresses with lz4.",
  },
  "compression.type": {
    type: "string",
    default: "producer",
    oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["compression.type"],
    doc: "Compression codec of stored batches; `producer` keeps the " +
      "producer's codec.",
  },
  "compression.zstd.level": {
    type: "int",
    default: 3,
    min: -131_072,
    max: 22,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["compression.zstd.level"],
    doc: "Compression level when the broker compresses with zstd.",
  },
  "confluent.key.schema.validation": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    rejectsRecordsUnless: "false",
    doc:
      "Whether the broker rejects records whose key does not match a schema of its subject.",
  },
  "confluent.key.subject.name.strategy": {
    type: "string",
    default: SUBJECT_STRATEGIES[0],
    oneOf: SUBJECT_STRATEGIES,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "How schema validation derives the subject of a record key.",
  },
  "confluent.value.schema.validation": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    rejectsRecordsUnless: "false",
    doc:
      "Whether the broker rejects records whose value does not match a schema of its subject.",
  },
  "confluent.value.subject.name.strategy": {
    type: "string",
    default: SUBJECT_STRATEGIES[0],
    oneOf: SUBJECT_STRATEGIES,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "How schema validation derives the subject of a record value.",
  },
  "delete.retention.ms": {
    type: "long",
    default: DAY_MS,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.cleaner.delete.retention.ms"],
    doc: "How long tombstones are retained in a compacted topic.",
  },
  "errors.deadletterqueue.group.enable": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Whether share groups may write dead letters to this topic.",
  },
  "file.delete.delay.ms": {
    type: "long",
    default: MINUTE_MS,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.segment.delete.delay.ms"],
    doc: "How long a deleted segment's file stays on disk.",
  },
  "flush.messages": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.flush.interval.messages"],
    doc: "Number of records after which the log is fsynced; 1 makes every " +
      "write wait for the disk, also with acks=1 or `write.caching`.",
  },
  "flush.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    doc: "Maximum time before records are fsynced.",
  },
  "follower.replication.throttled.replicas": {
    type: "list",
    default: [],
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Replicas throttled on the follower side, as comma-separated " +
      "PARTITION:BROKER, or `*`.",
  },
  "index.interval.bytes": {
    type: "int",
    default: 4096,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.index.interval.bytes"],
    doc: "Bytes of records between two entries of the offset index.",
  },
  "leader.replication.throttled.replicas": {
    type: "list",
    default: [],
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Replicas throttled on the leader side, as comma-separated " +
      "PARTITION:BROKER, or `*`.",
  },
  "max.compaction.lag.ms": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.cleaner.max.compaction.lag.ms"],
    doc: "Maximum time that a record may remain uncompacted.",
  },
  "max.decompressed.message.bytes": {
    type: "int",
    default: 2_147_483_639,
    min: 1,
    max: 2_147_483_639,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["max.decompressed.message.bytes"],
    doc:
      "Maximum size of one record of a compressed batch, after decompression.",
  },
  "max.message.bytes": {
    type: "int",
    default: 1_048_588,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["message.max.bytes"],
    doc: "Maximum size of a record batch, after compression.",
  },
  "message.downconversion.enable": {
    type: "boolean",
    default: true,
    importance: "low",
    dynamic: "cluster-wide",
    synonyms: ["log.message.downconversion.enable"],
    doc: "Whether records are down-converted for old clients.",
  },
  "message.format.version": unused("string", "3.0-IV1", "medium", {
    oneOf: METADATA_VERSIONS,
    compared: withoutPatchNumber,
    dynamic: "cluster-wide",
    synonyms: ["log.message.format.version"],
  }),
  "message.timestamp.after.max.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.message.timestamp.after.max.ms"],
    rejectsRecordsUnless: NO_LIMIT,
    doc: "How far a record's timestamp may be ahead of the broker's clock.",
  },
  "message.timestamp.before.max.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.message.timestamp.before.max.ms"],
    rejectsRecordsUnless: NO_LIMIT,
    doc: "How far a record's timestamp may be behind the broker's clock.",
  },
  "message.timestamp.difference.max.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.message.timestamp.difference.max.ms"],
    rejectsRecordsUnless: NO_LIMIT,
    doc: "Older setting for how far a timestamp may differ from the broker's " +
      "clock.",
  },
  "message.timestamp.type": {
    type: "string",
    default: "CreateTime",
    oneOf: ["CreateTime", "LogAppendTime"],
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.message.timestamp.type"],
    doc:
      "Whether records carry the producer's timestamp or the log append time.",
  },
  "min.cleanable.dirty.ratio": {
    type: "double",
    default: 0.5,
    min: 0,
    max: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.cleaner.min.cleanable.ratio"],
    doc: "Minimum dirty ratio at which the log is compacted.",
  },
  "min.compaction.lag.ms": {
    type: "long",
    default: 0,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.cleaner.min.compaction.lag.ms"],
    doc: "Minimum time that a record remains uncompacted.",
  },
  "min.insync.replicas": {
    type: "int",
    default: 1,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["min.insync.replicas"],
    doc:
      "Minimum ISR size for a write with acks=all to succeed. Unless it is set, " +
      "it is 2 for a partition with three or more replicas.",
  },
  "mirror.promoted.offsets": {
    type: "list",
    default: [],
    importance: "low",
    dynamic: "cluster-wide",
    doc: "End offset of each partition when the mirror topic was promoted; " +
      "set by kq mirror.",
  },
  "mirror.source": {
    type: "string",
    default: "",
    importance: "low",
    dynamic: "cluster-wide",
    doc: "The source of this mirror topic, which has the same offsets; set " +
      "by kq mirror.",
  },
  "mirror.state": {
    type: "string",
    default: "none",
    oneOf: ["none", "copy", "closed", "promoted"],
    importance: "low",
    dynamic: "cluster-wide",
    doc: "Who may write: only a mirror (copy), no one (closed), or clients; " +
      "set by kq mirror.",
  },
  "preallocate": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.preallocate"],
    doc: "Whether new segment files are preallocated at full size.",
    effect: "none",
  },
  ...topicRowsTiered,
  "retention.bytes": {
    type: "long",
    default: -1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.retention.bytes"],
    doc:
      "Size above which a partition's oldest segments are deleted; -1 for no limit.",
  },
  "retention.ms": {
    type: "long",
    default: 7 * DAY_MS,
    min: -1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: [
      "log.retention.ms",
      "log.retention.minutes",
      "log.retention.hours",
    ],
    doc: "Retention time of closed segments; -1 for no limit.",
  },
  "segment.bytes": {
    type: "int",
    default: GIB,
    min: 14,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.segment.bytes"],
    doc:
      "Size of a segment file. A compacted topic has smaller segments by default and on a nearly full disk, so that the space that `log.dirs.min.free.bytes` reserves is enough to compact them.",
  },
  "segment.index.bytes": {
    type: "int",
    default: 10 * MIB,
    min: 4,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.index.size.max.bytes"],
    doc: "Maximum size of an index file; a full index rolls the segment.",
  },
  "segment.jitter.ms": {
    type: "long",
    default: 0,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.roll.jitter.ms", "log.roll.jitter.hours"],
    doc:
      "Maximum random jitter subtracted from the roll time, in milliseconds.",
  },
  "segment.ms": {
    type: "long",
    default: 7 * DAY_MS,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["log.roll.ms", "log.roll.hours"],
    doc: "Time after which a new segment is rolled.",
  },
  "unclean.leader.election.enable": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["unclean.leader.election.enable"],
    doc: "Whether a replica outside the ISR may become leader as a last " +
      "resort, which may lose records.",
  },
  "write.caching": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    synonyms: ["write.caching"],
    doc: "Whether acks=all is acknowledged before the records are on disk, " +
      "so that a power cut can lose them. Specific to kq.",
  },
});

/** A topic's configuration by Kafka's own setting names. */
export type TopicConfig = Values<typeof topicConfig> & {
  /** Whether the topic sets `segment.bytes`, or the broker has changed its default. */
  readonly isSegmentSizeSet?: boolean;
  /** Whether the topic or the broker sets `min.insync.replicas`; see `minIsrInForce`. */
  readonly isMinIsrSet?: boolean;
};
