// The settings of one flow, `a->b.KEY` or `KEY` for all: MirrorMaker 2's names, with
// shorter intervals by default, and six settings of kq's own at the end.
//
// Source: Kafka documentation, "Geo-Replication" and "MirrorMaker Configs"; KIP-382.

import { configTable, type Values } from "../../platform/config/table.ts";

const on = (doc: string) => ({ type: "boolean", default: true, doc }) as const;
const every = (seconds: number) =>
  ({
    type: "long",
    default: seconds,
    doc: "Interval; a negative value disables it.",
  }) as const;
const patterns = (doc: string, ...items: string[]) =>
  ({ type: "list", default: items, doc }) as const;
const replicas = {
  type: "short",
  default: null,
  min: 1,
  orElse: -1,
  doc: "Replication factor of this topic.",
} as const;

export const flowConfig = configTable({
  "enabled": { type: "boolean", default: false, doc: "Whether the flow runs." },
  "topics": patterns("Topics to mirror.", ".*"),
  "topics.exclude": patterns(
    "Topics to exclude.",
    ".*[-.]internal",
    ".*\\.replica",
    "__.*",
  ),
  "groups": patterns("Groups whose offsets are mirrored.", ".*"),
  "groups.exclude": patterns(
    "Groups to exclude.",
    "console-consumer-.*",
    "connect-.*",
    "__.*",
  ),
  "config.properties.exclude": patterns(
    "Topic settings that are not mirrored.",
    "(follower|leader)\\.replication\\.throttled\\.replicas",
    "message\\.timestamp\\.(type|(difference|before|after)\\.max\\.ms)",
    "unclean\\.leader\\.election\\.enable",
    "min\\.insync\\.replicas",
  ),
  "use.defaults.from": {
    type: "string",
    default: "target",
    oneOf: ["source", "target"],
    doc: "Which cluster's defaults apply to settings that a topic does not " +
      "override.",
  },
  "replication.policy.class": {
    type: "string",
    default: "DefaultReplicationPolicy",
    doc: "How mirror topics are named.",
  },
  "replication.policy.separator": {
    type: "string",
    default: ".",
    nonEmpty: true,
    doc: "Separator between the cluster alias and the topic name.",
  },
  "replication.policy.internal.topic.separator.enabled": on(
    "Whether internal topics have that separator.",
  ),
  "replication.factor": replicas,
  "checkpoints.topic.replication.factor": replicas,
  "heartbeats.topic.replication.factor": replicas,
  "offset-syncs.topic.replication.factor": replicas,
  "offset.storage.replication.factor": replicas,
  "offset.storage.topic": {
    type: "string",
    default: null,
    doc: "Topic in which MirrorMaker 2 stored its progress.",
  },
  "offset-syncs.topic.location": {
    type: "string",
    default: "source",
    oneOf: ["source", "target"],
    doc: "Which cluster has the offset syncs.",
  },
  "refresh.topics.enabled": on(
    "Whether topics created after the start are mirrored.",
  ),
  "refresh.topics.interval.seconds": every(2),
  "sync.topic.configs.enabled": on(
    "Whether changed topic settings are mirrored.",
  ),
  "sync.topic.configs.interval.seconds": every(30),
  "sync.topic.acls.enabled": on("Whether topic ACLs are mirrored."),
  "sync.topic.acls.interval.seconds": every(30),
  "sync.group.offsets.enabled": on(
    "Whether group offsets are committed at the target.",
  ),
  "sync.group.offsets.interval.seconds": every(1),
  "emit.checkpoints.enabled": on("Whether checkpoints are written."),
  "emit.checkpoints.interval.seconds": every(5),
  "emit.heartbeats.enabled": on("Whether heartbeats are written."),
  "emit.heartbeats.interval.seconds": every(1),
  "emit.offset-syncs.enabled": on("Whether offset syncs are written."),
  "mirror.all": {
    type: "boolean",
    default: false,
    doc:
      "Whether the flow also mirrors the topics, groups, settings and ACLs that " +
      "MirrorMaker 2 leaves out; true without a file.",
  },
  "mirror.all.acls": on(
    "Whether mirror.all also covers ACLs, users and quotas; false without a file.",
  ),
  "keep.offsets": on(
    "Whether new mirror topics on a kq cluster keep the offsets of their " +
      "source.",
  ),
  "sync.start.offsets.topics": patterns(
    "Topics whose purges are repeated at the target, in addition to repartition topics.",
  ),
  "compression": {
    type: "string",
    default: "none",
    oneOf: ["none", "gzip", "snappy", "lz4", "zstd"],
    doc: "Compression in transit, for batches that producers did not compress.",
  },
  "takeover.ms": {
    type: "int",
    default: 10_000,
    min: 1,
    doc: "How long a process may be unresponsive before others take over its " +
      "work.",
  },
});

/** The defaults that `mirror.all` replaces. */
export const MIRROR_ALL_DEFAULTS: Readonly<Record<string, string>> = {
  "topics.exclude": "",
  "groups.exclude": "",
  "config.properties.exclude": "",
  "use.defaults.from": "source",
};

export type FlowConfig = Values<typeof flowConfig>;

type Task =
  | "refresh.topics"
  | "sync.topic.configs"
  | "sync.topic.acls"
  | "sync.group.offsets"
  | "emit.checkpoints"
  | "emit.heartbeats";

const INTERVAL_MIN_MS = 100;

/** The interval of a periodic task; `null` if it is disabled. */
export function intervalMs(config: FlowConfig, task: Task): number | null {
  const seconds = config[`${task}.interval.seconds`];
  if (!config[`${task}.enabled`] || seconds < 0) return null;
  return Math.max(seconds * 1000, INTERVAL_MIN_MS);
}
