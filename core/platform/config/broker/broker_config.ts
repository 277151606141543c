// Every broker setting: its type, default, limits and meaning.
//
// Defaults are Kafka's, except for `listeners`: an unconfigured broker listens on
// localhost only. Settings that have no effect in kq are in `broker_config_unused.ts`;
// a setting in neither file is unknown.
//
// Source: Kafka documentation, "Configuration: Broker Configs" and "Updating
// Broker Configs"; defaults compared with testdata/config/.

import { BROKERS_PER_MACHINE_MAX } from "./machine_steps.ts";
import { DAY_MS, GIB, HOUR_MS, KIB, MIB, MINUTE_MS } from "../../base/units.ts";
import { brokerRowsAccess } from "./broker_config_access.ts";
import { brokerRowsKraft } from "./broker_config_kraft.ts";
import { brokerRowsEnsemble } from "./broker_config_ensemble.ts";
import { brokerRowsStreams } from "./broker_config_streams.ts";
import { brokerRowsGroups } from "./broker_config_groups.ts";
import { brokerRowsRepair } from "./broker_config_repair.ts";
import { brokerRowsTiered } from "./broker_config_tiered.ts";
import { brokerRowsShare } from "./broker_config_share.ts";
import { brokerRowsUnused } from "./broker_config_unused.ts";
import { METADATA_VERSIONS, withoutPatchNumber } from "./metadata_versions.ts";
import { brokerRowsMonitor } from "../monitor_rows.ts";
import { configTable, type Values } from "../table.ts";
import { type ConfigRows, INT_MAX, LONG_MAX } from "../row.ts";

/** Broker settings that have an effect. */
export const brokerRowsUsed = {
  "advertised.listeners": {
    type: "string",
    default: null,
    importance: "high",
    dynamic: "per-broker",
    doc: "Addresses advertised to clients, if they differ from `listeners`.",
  },
  "auto.create.topics.enable": {
    type: "boolean",
    default: true,
    importance: "high",
    doc: "Whether a metadata request for a missing topic creates it.",
  },
  "auto.leader.rebalance.enable": {
    type: "boolean",
    default: true,
    importance: "high",
    doc: "Whether leadership returns to the preferred replica automatically.",
  },
  "broker.id": {
    type: "int",
    default: -1,
    importance: "high",
    doc: "Id of this broker; -1 generates one above `reserved.broker.max.id`.",
  },
  "broker.id.generation.enable": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether broker ids may be generated automatically.",
  },
  "broker.machine": {
    type: "string",
    default: null,
    importance: "low",
    doc:
      "Name of the machine that runs this broker's container or virtual machine. " +
      "Health and replica placement assume that brokers with the same name fail together. " +
      "By default, the advertised host names identify the machine.",
  },
  "broker.rack": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "Rack of this broker, used to spread replicas.",
  },
  "compression.gzip.level": {
    type: "int",
    default: -1,
    min: 1,
    max: 9,
    orElse: -1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Compression level when the broker compresses with gzip.",
  },
  "compression.lz4.level": {
    type: "int",
    default: 9,
    min: 1,
    max: 17,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Compression level when the broker compresses with lz4.",
  },
  "compression.type": {
    type: "string",
    default: "producer",
    oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
    importance: "high",
    dynamic: "cluster-wide",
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
    doc: "Compression level when the broker compresses with zstd.",
  },
  "connection.failed.authentication.delay.ms": {
    type: "int",
    default: 100,
    min: 0,
    importance: "low",
    doc: "Delay before closing a connection that failed authentication.",
  },
  "connections.max.idle.ms": {
    type: "long",
    default: 10 * MINUTE_MS,
    importance: "medium",
    doc: "How long a connection may be idle before it is closed.",
  },
  "connections.max.reauth.ms": {
    type: "long",
    default: 0,
    importance: "medium",
    doc: "Time after which a client must re-authenticate; 0 for never.",
  },
  "controller.fast.failover.enable": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether a broker's leaderships and controller role fail over at " +
      "once when its machine refuses connections, instead of when its " +
      "session expires. Set it to false if a proxy between brokers may " +
      "refuse connections to a live broker. Specific to kq.",
  },
  "controller.fast.failover.timeout.ms": {
    type: "int",
    default: 3000,
    min: 300,
    importance: "medium",
    doc:
      "How long a broker may fail to respond to the other brokers' heartbeats before it loses its leaderships and leaves the ISRs. Has no effect with controller.fast.failover.enable=false. Specific to kq.",
  },
  "unclean.recovery.timeout.ms": {
    type: "long",
    default: 300_000,
    min: 0,
    importance: "medium",
    doc:
      "When no replica of a partition is known to be complete (after a power cut that only one replica returns from, for example), how long the controller waits for offline replicas before it elects the best log among the live ones. Specific to kq.",
  },
  "controlled.shutdown.enable": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether a broker hands over its leaderships before it shuts down.",
  },
  "controlled.shutdown.max.retries": {
    type: "int",
    default: 3,
    importance: "medium",
    doc: "Maximum number of controlled shutdown attempts.",
  },
  "controlled.shutdown.retry.backoff.ms": {
    type: "long",
    default: 5000,
    importance: "medium",
    doc: "Backoff between controlled shutdown attempts.",
  },
  "controller.socket.timeout.ms": {
    type: "int",
    default: 30_000,
    importance: "medium",
    doc: "Timeout for the controller's requests to brokers.",
  },
  "cordoned.log.dirs": {
    type: "list",
    default: [],
    importance: "medium",
    dynamic: "per-broker",
    doc:
      "The entries of `log.dirs` that get no new replicas, or `*` for all. A broker whose directories are all cordoned is not assigned new replicas.",
  },
  "default.replication.factor": {
    type: "int",
    default: 1,
    importance: "medium",
    doc:
      "Default replication factor of new topics. Unless it is set, a topic gets " +
      "one replica for each node of the cluster, up to three.",
  },
  "delegation.token.expiry.check.interval.ms": {
    type: "long",
    default: HOUR_MS,
    min: 1,
    importance: "low",
    doc: "How often expired delegation tokens are removed.",
  },
  "delegation.token.expiry.time.ms": {
    type: "long",
    default: DAY_MS,
    min: 1,
    importance: "medium",
    doc: "How long a delegation token is valid before it must be renewed.",
  },
  "delegation.token.master.key": {
    type: "password",
    default: null,
    importance: "medium",
    doc: "Older name of `delegation.token.secret.key`.",
  },
  "delegation.token.max.lifetime.ms": {
    type: "long",
    default: 7 * DAY_MS,
    min: 1,
    importance: "medium",
    doc: "Maximum lifetime of a delegation token, including renewals.",
  },
  "delegation.token.secret.key": {
    type: "password",
    default: null,
    importance: "medium",
    doc: "Secret for generating delegation tokens; must be the same on all " +
      "brokers. If unset, tokens are disabled.",
  },
  "delete.topic.enable": {
    type: "boolean",
    default: true,
    importance: "high",
    doc: "Whether topics can be deleted.",
  },
  "confluent.basic.auth.user.info": {
    type: "password",
    default: null,
    doc: "USER:PASSWORD for the registry at confluent.schema.registry.url.",
  },
  "confluent.schema.registry.url": {
    type: "string",
    default: null,
    doc: "The registry that schema validation uses; by default, the broker " +
      "reads the topic _schemas.",
  },
  "brokers.per.machine": {
    type: "int",
    default: 1,
    min: 1,
    max: BROKERS_PER_MACHINE_MAX,
    importance: "medium",
    doc:
      "How many brokers `kq broker start` runs from this configuration, to use more cores. Each further one adds 10000 to the id and 100 to the ports, and has a folder in each of `log.dirs`. Quotas, throttles and connection limits are divided among them. Specific to kq.",
  },
  "rest.allowed.origins": {
    type: "list",
    default: [],
    doc: "The origins of the web pages that may use the REST server, such as " +
      "https://app.example.com. Specific to kq.",
  },
  "rest.listeners": {
    type: "string",
    default: "",
    doc:
      "Addresses for producing and consuming over HTTP, as comma-separated " +
      "HOST:PORT or https://HOST:PORT. Specific to kq.",
  },
  "schema.registry.listeners": {
    type: "string",
    default: "",
    doc: "Addresses for the schema registry's REST API, as comma-separated " +
      "HOST:PORT or https://HOST:PORT. Specific to kq.",
  },
  "schema.registry.writers": {
    type: "string",
    default: "",
    doc:
      "If set, only these principals (separated by semicolons) and super users " +
      "may register, change or delete schemas. Specific to kq.",
  },
  "audit.topic.enable": {
    type: "boolean",
    default: false,
    doc:
      "Whether audit events are also written to the topic __kq_audit. Specific to kq.",
  },
  "fault.injection.enable": {
    type: "boolean",
    default: false,
    doc:
      "Allows kq fault to make requests fail. For tests only. Specific to kq.",
  },
  "fetch.max.bytes": {
    type: "int",
    default: 55 * MIB,
    min: 1024,
    importance: "medium",
    doc: "Maximum bytes in a fetch response.",
  },
  "follower.replication.throttled.rate": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Follower replication throttle in bytes per second, for " +
      "`follower.replication.throttled.replicas`; dynamic only in Kafka.",
  },
  "group.initial.rebalance.delay.ms": {
    type: "int",
    default: 3000,
    importance: "medium",
    doc:
      "How long the first rebalance of an empty group waits for more members.",
  },
  "group.max.session.timeout.ms": {
    type: "int",
    default: 30 * MINUTE_MS,
    importance: "medium",
    doc: "Maximum session timeout that a group member may request.",
  },
  "group.max.size": {
    type: "int",
    default: INT_MAX,
    min: 1,
    importance: "medium",
    doc: "Maximum number of members in a group.",
  },
  "group.min.session.timeout.ms": {
    type: "int",
    default: 6000,
    importance: "medium",
    doc: "Minimum session timeout that a group member may request.",
  },
  "http.console": {
    type: "string",
    default: "read",
    oneOf: ["read", "write", "off"],
    doc: "What the console on http.listeners may do, within its user's ACLs. " +
      "Specific to kq.",
  },
  "http.host.names": {
    type: "list",
    default: [],
    doc: "Host names under which http.listeners may be requested, besides IP " +
      "addresses, localhost and advertised hosts. Specific to kq.",
  },
  "http.listeners": {
    type: "string",
    default: "",
    doc: "Addresses for the console, metrics and health checks, as " +
      "comma-separated HOST:PORT or https://HOST:PORT. Specific to kq.",
  },
  "http.metrics.open": {
    type: "boolean",
    default: false,
    doc: "Whether remote clients may read /metrics without authentication. " +
      "Specific to kq.",
  },
  "inter.broker.listener.name": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "Listener for communication between brokers.",
  },
  "inter.broker.protocol.version": {
    type: "string",
    default: "3.9-IV0",
    oneOf: METADATA_VERSIONS,
    compared: withoutPatchNumber,
    importance: "medium",
    doc: "Inter-broker protocol version; kq uses 3.9.",
    effect: "none",
  },
  "leader.imbalance.check.interval.seconds": {
    type: "long",
    default: 300,
    min: 1,
    importance: "high",
    doc: "How often the controller checks for leader imbalance.",
  },
  "leader.imbalance.per.broker.percentage": {
    type: "int",
    default: 10,
    importance: "high",
    doc: "Percentage of leader imbalance per broker that triggers a " +
      "preferred leader election.",
  },
  "leader.replication.throttled.rate": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Leader replication throttle in bytes per second, for " +
      "`leader.replication.throttled.replicas`; dynamic only in Kafka.",
  },
  "listener.security.protocol.map": {
    type: "string",
    default:
      "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
    importance: "low",
    dynamic: "per-broker",
    doc: "Security protocol of each named listener.",
  },
  "listeners": {
    type: "string",
    default: "PLAINTEXT://127.0.0.1:9092",
    importance: "high",
    dynamic: "per-broker",
    doc: "Addresses to listen on, as comma-separated NAME://HOST:PORT; an " +
      "empty host means all interfaces.",
  },
  "log.cleaner.backoff.ms": {
    type: "long",
    default: 15_000,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "How long the log cleaner sleeps when there is nothing to compact.",
  },
  "log.cleaner.dedupe.buffer.size": {
    type: "long",
    default: 128 * MIB,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "Total memory for the log cleaners' key-to-offset maps. If it is not set, " +
      "it follows from `memory.limit.bytes`.",
  },
  "log.cleaner.delete.retention.ms": {
    type: "long",
    default: DAY_MS,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "How long tombstones are retained in a compacted topic.",
  },
  "log.cleaner.enable": {
    type: "boolean",
    default: true,
    importance: "medium",
    doc: "Whether log compaction is enabled.",
  },
  "log.cleaner.io.buffer.load.factor": {
    type: "double",
    default: 0.9,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum load factor of a log cleaner's key-to-offset map.",
  },
  "log.cleaner.io.buffer.size": {
    type: "int",
    default: 512 * KIB,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Total memory for the log cleaners' I/O buffers.",
  },
  "log.cleaner.io.max.bytes.per.second": {
    type: "double",
    default: Number.MAX_VALUE,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Limit on the log cleaners' reads and writes, in bytes per second.",
  },
  "log.cleaner.max.compaction.lag.ms": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum time that a record may remain uncompacted.",
  },
  "log.cleaner.min.cleanable.ratio": {
    type: "double",
    default: 0.5,
    min: 0,
    max: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Minimum dirty ratio at which a log is compacted.",
  },
  "log.cleaner.min.compaction.lag.ms": {
    type: "long",
    default: 0,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Minimum time that a record remains uncompacted.",
  },
  "log.cleaner.threads": {
    type: "int",
    default: 1,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Number of log cleaner threads; each compacts one log at a time.",
  },
  "log.cleanup.policy": {
    type: "list",
    default: ["delete"],
    oneOf: ["compact", "delete"],
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "Cleanup policy for old segments: delete them, or compact them by key.",
  },
  "log.dir": {
    type: "string",
    default: "/tmp/kafka-logs",
    importance: "high",
    doc: "Log directory, used if `log.dirs` is not set.",
  },
  "log.dirs": {
    type: "string",
    default: null,
    importance: "high",
    doc: "Comma-separated log directories; partitions are spread across them.",
  },
  "log.dir.stall.timeout.ms": {
    type: "int",
    default: 10_000,
    min: 250,
    importance: "low",
    doc: "How long a write may wait for its disk before the log directory " +
      "rejects produce requests and gives up its leaderships. It takes part " +
      "again when the disk responds. Specific to kq.",
  },
  "log.dirs.min.free.bytes": {
    type: "long",
    default: null,
    min: 0,
    importance: "medium",
    doc: "Free space in a log directory's file system below which produce " +
      "requests are rejected, so that commits, compaction and deletion still " +
      "work; 0 disables it. If unset: 256 MiB, or 5% of a smaller file " +
      "system. Specific to kq.",
  },
  "log.retention.change.delay.ms": {
    type: "long",
    default: 0,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "How long a shorter retention or a new cleanup policy waits before it deletes records, so that a mistake can be undone. A nearly full disk or a restart of the broker ends the delay. Specific to kq.",
  },
  "log.trash.retention.ms": {
    type: "long",
    default: 86_400_000,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "How long the logs of a deleted topic stay in the trash, from which kq topic undelete restores them; 0 turns the trash off. They are deleted earlier if the disk is nearly full. Specific to kq.",
  },
  "metadata.recovery.timeout.ms": {
    type: "int",
    default: 120_000,
    min: 0,
    importance: "low",
    doc:
      "How long a metadata recovery waits for brokers that are offline before it finishes without them. Specific to kq.",
  },
  "log.flush.interval.messages": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "Number of records after which a log is fsynced; 1 makes every " +
      "write wait for the disk, also with acks=1 or `write.caching`.",
  },
  "log.flush.interval.ms": {
    type: "long",
    default: null,
    importance: "high",
    dynamic: "cluster-wide",
    synonyms: ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    doc: "Maximum time before records are fsynced; if unset, " +
      "`log.flush.scheduler.interval.ms`.",
  },
  "log.flush.offset.checkpoint.interval.ms": {
    type: "int",
    default: MINUTE_MS,
    min: 0,
    importance: "high",
    doc: "How often recovery points are checkpointed.",
  },
  "log.flush.scheduler.interval.ms": {
    type: "long",
    default: LONG_MAX,
    importance: "high",
    doc: "How often logs are checked for records that are due for fsync.",
  },
  "log.flush.start.offset.checkpoint.interval.ms": {
    type: "int",
    default: MINUTE_MS,
    min: 0,
    importance: "high",
    doc: "How often log start offsets are checkpointed.",
  },
  "log.index.interval.bytes": {
    type: "int",
    default: 4096,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Bytes of records between two entries of the offset index.",
  },
  "log.index.size.max.bytes": {
    type: "int",
    default: 10 * MIB,
    min: 4,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum size of an index file; a full index rolls the segment.",
  },
  "log.initial.task.delay.ms": {
    type: "long",
    default: 30_000,
    min: 0,
    importance: "low",
    doc: "Delay between startup and the first retention check.",
  },
  "log.message.downconversion.enable": {
    type: "boolean",
    default: true,
    importance: "low",
    dynamic: "cluster-wide",
    doc: "Whether records are down-converted for old clients.",
  },
  "log.message.timestamp.after.max.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "How far a record's timestamp may be ahead of the broker's clock.",
  },
  "log.message.timestamp.before.max.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "How far a record's timestamp may be behind the broker's clock.",
  },
  "log.message.timestamp.difference.max.ms": {
    type: "long",
    default: LONG_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Older setting for how far a timestamp may differ from the broker's " +
      "clock.",
  },
  "log.message.timestamp.type": {
    type: "string",
    default: "CreateTime",
    oneOf: ["CreateTime", "LogAppendTime"],
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "Whether records carry the producer's timestamp or the log append time.",
  },
  "log.preallocate": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Whether new segment files are preallocated at full size.",
    effect: "none",
  },
  "log.retention.bytes": {
    type: "long",
    default: -1,
    importance: "high",
    dynamic: "cluster-wide",
    doc:
      "Size above which a partition's oldest segments are deleted; -1 for no limit.",
  },
  "log.retention.check.interval.ms": {
    type: "long",
    default: 5 * MINUTE_MS,
    min: 1,
    importance: "medium",
    doc: "How often logs are checked for segments past their retention.",
  },
  "log.retention.hours": {
    type: "int",
    default: 168,
    importance: "high",
    synonyms: [
      "log.retention.ms",
      "log.retention.minutes",
      "log.retention.hours",
    ],
    doc: "Retention time of closed segments, in hours.",
  },
  "log.retention.minutes": {
    type: "int",
    default: null,
    importance: "high",
    synonyms: [
      "log.retention.ms",
      "log.retention.minutes",
      "log.retention.hours",
    ],
    doc: "Retention time of closed segments, in minutes; overrides hours.",
  },
  "log.retention.ms": {
    type: "long",
    default: null,
    importance: "high",
    dynamic: "cluster-wide",
    synonyms: [
      "log.retention.ms",
      "log.retention.minutes",
      "log.retention.hours",
    ],
    doc: "Retention time of closed segments, in milliseconds; -1 for no " +
      "limit. Overrides minutes and hours.",
  },
  "log.roll.hours": {
    type: "int",
    default: 168,
    min: 1,
    importance: "high",
    synonyms: ["log.roll.ms", "log.roll.hours"],
    doc: "Hours after which a new segment is rolled.",
  },
  "log.roll.jitter.hours": {
    type: "int",
    default: 0,
    min: 0,
    importance: "high",
    synonyms: ["log.roll.jitter.ms", "log.roll.jitter.hours"],
    doc: "Maximum random jitter subtracted from the roll time, in hours.",
  },
  "log.roll.jitter.ms": {
    type: "long",
    default: null,
    importance: "high",
    dynamic: "cluster-wide",
    synonyms: ["log.roll.jitter.ms", "log.roll.jitter.hours"],
    doc: "Maximum random jitter subtracted from the roll time, in " +
      "milliseconds; overrides hours.",
  },
  "log.roll.ms": {
    type: "long",
    default: null,
    importance: "high",
    dynamic: "cluster-wide",
    synonyms: ["log.roll.ms", "log.roll.hours"],
    doc: "Milliseconds after which a new segment is rolled; overrides hours.",
  },
  "log.segment.bytes": {
    type: "int",
    default: GIB,
    min: 14,
    importance: "high",
    dynamic: "cluster-wide",
    doc:
      "Size of a segment file. In a compacted topic, segments may be smaller, so that the space that `log.dirs.min.free.bytes` reserves is enough to compact them.",
  },
  "log.segment.delete.delay.ms": {
    type: "long",
    default: MINUTE_MS,
    min: 0,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "How long a deleted segment's file stays on disk.",
  },
  "max.connection.creation.rate": {
    type: "int",
    default: INT_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum new connections per second.",
  },
  "max.connections": {
    type: "int",
    default: INT_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum number of open connections.",
  },
  "max.connections.per.ip": {
    type: "int",
    default: INT_MAX,
    min: 0,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Maximum number of open connections from one IP address.",
  },
  "max.connections.per.ip.overrides": {
    type: "string",
    default: "",
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Per-address overrides of that limit, as comma-separated HOST:COUNT.",
  },
  "max.decompressed.message.bytes": {
    type: "int",
    default: 2_147_483_639,
    min: 1,
    max: 2_147_483_639,
    importance: "medium",
    dynamic: "cluster-wide",
    doc:
      "Maximum size of one record of a compressed batch, after decompression.",
  },
  "max.incremental.fetch.session.cache.slots": {
    type: "int",
    default: 1000,
    min: 0,
    importance: "medium",
    doc: "Maximum number of cached fetch sessions.",
  },
  "max.request.partition.size.limit": {
    type: "int",
    default: 2000,
    min: 1,
    importance: "medium",
    doc: "Maximum partitions in a DescribeTopicPartitions response.",
  },
  "memory.limit.bytes": {
    type: "long",
    default: -1,
    min: -1,
    importance: "medium",
    doc:
      "The memory of this node, from which its budgets follow. With -1, it is the " +
      "limit of the node's cgroup, or the machine's memory. Only a value that you set " +
      "also limits request sizes, TLS connections and producer ids. Specific to kq.",
  },
  "message.max.bytes": {
    type: "int",
    default: 1_048_588,
    min: 0,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "Maximum size of a record batch, after compression.",
  },
  "min.insync.replicas": {
    type: "int",
    default: 1,
    min: 1,
    importance: "high",
    dynamic: "cluster-wide",
    doc:
      "Minimum ISR size for a write with acks=all to succeed. Unless it is set, " +
      "it is 2 for a partition with three or more replicas.",
  },
  "new.replicas.enable": {
    type: "boolean",
    default: true,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Whether the broker receives replicas of new topics and partitions " +
      "when other brokers can take them; `kq broker drain` sets it and `kq " +
      "broker add` removes it. Takes effect only as a dynamic setting. " +
      "Specific to kq.",
  },
  "node.id": {
    type: "int",
    default: -1,
    importance: "high",
    doc: "Same as `broker.id`.",
  },
  "num.io.threads": {
    type: "int",
    default: 8,
    min: 1,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "Maximum number of worker threads that validate, recompress and " +
      "down-convert record batches; at most one per core. They start on demand.",
  },
  "num.network.threads": {
    type: "int",
    default: 3,
    min: 1,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "Maximum number of TLS threads per listener, and never more than " +
      "the number of cores. Threads start when connections need them. " +
      "Unless it is set, they need two more cores than the machine has brokers. " +
      "Listeners without TLS use the main thread.",
  },
  "num.partitions": {
    type: "int",
    default: 1,
    min: 1,
    importance: "medium",
    doc: "Default partition count of new topics.",
  },
  "num.replica.fetchers": {
    type: "int",
    default: 1,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "Number of fetch connections from a follower to each leader.",
  },
  "offset.metadata.max.bytes": {
    type: "int",
    default: 4096,
    importance: "high",
    doc: "Maximum size of the metadata in an offset commit.",
  },
  "offsets.commit.timeout.ms": {
    type: "int",
    default: 5000,
    min: 1,
    importance: "high",
    doc: "How long an offset commit waits for replication.",
  },
  "offsets.load.buffer.size": {
    type: "int",
    default: 5 * MIB,
    min: 1,
    importance: "high",
    doc: "Read size when loading group offsets.",
  },
  "offsets.retention.check.interval.ms": {
    type: "long",
    default: 10 * MINUTE_MS,
    min: 1,
    importance: "high",
    doc: "How often expired offsets are removed.",
  },
  "offsets.retention.minutes": {
    type: "int",
    default: 10_080,
    min: 1,
    importance: "high",
    doc: "Minutes that the offsets of an empty group are kept.",
  },
  "offsets.topic.compression.codec": {
    type: "int",
    default: 0,
    importance: "high",
    doc: "Compression codec id of the offsets topic.",
  },
  "offsets.topic.num.partitions": {
    type: "int",
    default: 50,
    min: 1,
    importance: "high",
    doc: "Partitions of the offsets topic.",
  },
  "offsets.topic.replication.factor": {
    type: "short",
    default: 3,
    min: 1,
    importance: "high",
    doc: "Replication factor of the offsets topic.",
  },
  "offsets.topic.segment.bytes": {
    type: "int",
    default: 100 * MIB,
    min: 1,
    importance: "high",
    doc: "Segment size of the offsets topic.",
  },
  "producer.id.expiration.check.interval.ms": {
    type: "int",
    default: 600_000,
    importance: "low",
    doc: "How often the state of inactive producer ids is checked for expiry.",
  },
  "producer.id.expiration.ms": {
    type: "int",
    default: DAY_MS,
    min: 1,
    importance: "low",
    dynamic: "cluster-wide",
    doc: "How long the state of an inactive producer id is kept.",
  },
  "producer.id.max.count": {
    type: "int",
    default: 10_000_000,
    min: 1,
    importance: "low",
    dynamic: "cluster-wide",
    doc: "How many producer ids a broker keeps, summed over its partitions. " +
      "Beyond that, the oldest idle ids of the partitions with the most ids " +
      "expire early. Setting `memory.limit.bytes` may lower its default. Specific to kq.",
  },
  "queued.max.request.bytes": {
    type: "long",
    default: -1,
    importance: "medium",
    doc:
      "Bytes of queued requests at which the broker stops reading. With -1, " +
      "it follows from `memory.limit.bytes`, up to 256 MiB.",
  },
  "queued.max.requests": {
    type: "int",
    default: 500,
    min: 1,
    importance: "high",
    doc: "Number of queued requests at which the broker stops reading.",
    effect: "none",
  },
  "quota.window.num": {
    type: "int",
    default: 11,
    min: 1,
    importance: "low",
    doc: "Number of sample windows for client quotas.",
  },
  "quota.window.size.seconds": {
    type: "int",
    default: 1,
    min: 1,
    importance: "low",
    doc: "Length of each sample window for client quotas.",
  },
  "replica.fetch.backoff.ms": {
    type: "int",
    default: 1000,
    min: 0,
    importance: "medium",
    doc: "A follower's backoff after a failed fetch.",
  },
  "replica.alter.log.dirs.io.max.bytes.per.second": {
    type: "long",
    default: LONG_MAX,
    min: 1,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Throttle for moving replicas between log directories, in bytes per " +
      "second; dynamic only in Kafka.",
  },
  "replica.fetch.max.bytes": {
    type: "int",
    default: MIB,
    min: 0,
    importance: "medium",
    doc: "Maximum bytes that a follower fetches per partition.",
  },
  "replica.fetch.min.bytes": {
    type: "int",
    default: 1,
    importance: "high",
    doc: "Minimum bytes that a follower's fetch waits for.",
  },
  "replica.fetch.response.max.bytes": {
    type: "int",
    default: 10 * MIB,
    min: 0,
    importance: "medium",
    doc: "Maximum bytes in a follower's fetch response.",
  },
  "replica.fetch.wait.max.ms": {
    type: "int",
    default: 500,
    importance: "high",
    doc: "Maximum time that a follower's fetch waits for data.",
  },
  "replica.high.watermark.checkpoint.interval.ms": {
    type: "long",
    default: 5000,
    importance: "high",
    doc: "How often high watermarks are checkpointed.",
  },
  "replica.lag.time.max.ms": {
    type: "long",
    default: 30_000,
    importance: "high",
    doc: "How long a follower may lag before it is removed from the ISR.",
  },
  "replica.selector.class": {
    type: "string",
    default: null,
    importance: "medium",
    doc: "Selects the replica that consumers fetch from; " +
      "org.apache.kafka.common.replica.RackAwareReplicaSelector picks one in " +
      "their client.rack.",
  },
  "replica.socket.receive.buffer.bytes": {
    type: "int",
    default: 64 * KIB,
    importance: "high",
    doc: "Receive buffer of follower connections, on Linux without TLS; " +
      "values up to the default leave it to the OS.",
  },
  "replica.socket.timeout.ms": {
    type: "int",
    default: 30_000,
    importance: "high",
    doc: "Timeout for a follower's requests.",
  },
  "replication.quota.window.num": {
    type: "int",
    default: 11,
    min: 1,
    importance: "low",
    doc: "Number of sample windows for replication throttles.",
  },
  "replication.quota.window.size.seconds": {
    type: "int",
    default: 1,
    min: 1,
    importance: "low",
    doc: "Length of each sample window for replication throttles.",
  },
  "request.timeout.ms": {
    type: "int",
    default: 30_000,
    importance: "high",
    doc: "Timeout for requests to other brokers.",
  },
  "reserved.broker.max.id": {
    type: "int",
    default: 1000,
    min: 0,
    importance: "medium",
    doc:
      "Highest broker id that can be set manually; generated ids are above it.",
  },
  "sasl.enabled.mechanisms": {
    type: "list",
    default: ["GSSAPI"],
    importance: "medium",
    dynamic: "per-broker",
    doc: "SASL mechanisms that clients may authenticate with.",
  },
  "sasl.jaas.config": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Users and passwords of a SASL mechanism, in JAAS format.",
  },
  "sasl.kerberos.principal.to.local.rules": {
    type: "list",
    default: ["DEFAULT"],
    importance: "medium",
    dynamic: "per-broker",
    doc:
      "Rules that map Kerberos principals to user names. A change needs a restart.",
  },
  "sasl.kerberos.service.name": {
    type: "string",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc:
      "The first component of the brokers' Kerberos principals; `kafka` unless this or the JAAS option `serviceName` is set. A change needs a restart.",
  },
  "sasl.mechanism.inter.broker.protocol": {
    type: "string",
    default: "GSSAPI",
    importance: "medium",
    dynamic: "per-broker",
    doc: "SASL mechanism for authentication between brokers.",
  },
  "sasl.server.max.receive.size": {
    type: "int",
    default: 512 * KIB,
    importance: "medium",
    doc: "Maximum request size before authentication.",
  },
  "security.inter.broker.protocol": {
    type: "string",
    default: "PLAINTEXT",
    oneOf: ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"],
    importance: "medium",
    doc: "Security protocol between brokers.",
  },
  "security.strict": {
    type: "boolean",
    default: false,
    importance: "medium",
    doc: "Whether startup fails if a listener is open to the network without " +
      "authentication. Specific to kq.",
  },
  "socket.connection.setup.timeout.max.ms": {
    type: "long",
    default: 30_000,
    importance: "medium",
    doc: "Maximum timeout for establishing a connection.",
  },
  "socket.connection.setup.timeout.ms": {
    type: "long",
    default: 10_000,
    importance: "medium",
    doc: "Initial timeout for establishing a connection.",
  },
  "socket.listen.backlog.size": {
    type: "int",
    default: 50,
    min: 1,
    importance: "medium",
    doc: "Size of the queue of connections waiting to be accepted.",
    effect: "none",
  },
  "socket.receive.buffer.bytes": {
    type: "int",
    default: 100 * KIB,
    importance: "high",
    doc: "Socket receive buffer; -1 uses the OS default.",
    effect: "none",
  },
  "socket.request.max.bytes": {
    type: "int",
    default: 100 * MIB,
    min: 1,
    importance: "high",
    doc: "Maximum size of a request.",
  },
  "socket.send.buffer.bytes": {
    type: "int",
    default: 100 * KIB,
    importance: "high",
    doc: "Socket send buffer; -1 uses the OS default.",
    effect: "none",
  },
  "ssl.cipher.suites": {
    type: "list",
    default: [],
    importance: "medium",
    dynamic: "per-broker",
    doc: "Enabled TLS cipher suites.",
  },
  "ssl.client.auth": {
    type: "string",
    default: "none",
    oneOf: ["required", "requested", "none"],
    importance: "medium",
    dynamic: "per-broker",
    doc:
      "Whether a client certificate (mTLS) is required, requested or not used.",
  },
  "ssl.enabled.protocols": {
    type: "list",
    default: ["TLSv1.2", "TLSv1.3"],
    importance: "medium",
    dynamic: "per-broker",
    doc: "Enabled TLS versions.",
  },
  "ssl.endpoint.identification.algorithm": {
    type: "string",
    default: "https",
    importance: "low",
    dynamic: "per-broker",
    doc: "Host name verification of server certificates; empty disables it.",
  },
  "ssl.key.password": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Password of the private key.",
  },
  "ssl.keystore.certificate.chain": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Certificate chain, as PEM text.",
  },
  "ssl.keystore.key": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Private key, as PEM text.",
  },
  "ssl.keystore.location": {
    type: "string",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Keystore file with the certificate and private key.",
  },
  "ssl.keystore.password": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Password of the keystore.",
  },
  "ssl.keystore.type": {
    type: "string",
    default: "JKS",
    importance: "medium",
    dynamic: "per-broker",
    doc: "Format of the keystore.",
  },
  "ssl.principal.mapping.rules": {
    type: "string",
    default: "DEFAULT",
    importance: "low",
    doc: "Rules that map a certificate's subject to a principal name.",
  },
  "ssl.protocol": {
    type: "string",
    default: "TLSv1.3",
    importance: "medium",
    dynamic: "per-broker",
    doc: "Preferred TLS version.",
    effect: "none",
  },
  "ssl.truststore.certificates": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Trusted certificates, as PEM text.",
  },
  "ssl.truststore.location": {
    type: "string",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Truststore file with the trusted CA certificates.",
  },
  "ssl.truststore.password": {
    type: "password",
    default: null,
    importance: "medium",
    dynamic: "per-broker",
    doc: "Password of the truststore.",
  },
  "ssl.truststore.type": {
    type: "string",
    default: "JKS",
    importance: "medium",
    dynamic: "per-broker",
    doc: "Format of the truststore.",
  },
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": {
    type: "int",
    default: 10_000,
    min: 1,
    importance: "low",
    doc: "How often timed-out transactions are aborted.",
  },
  "transaction.max.timeout.ms": {
    type: "int",
    default: 15 * MINUTE_MS,
    min: 1,
    importance: "high",
    doc: "Maximum transaction timeout that a producer may request.",
  },
  "transaction.partition.verification.enable": {
    type: "boolean",
    default: true,
    importance: "low",
    dynamic: "cluster-wide",
    doc: "Whether a partition leader verifies with the transaction " +
      "coordinator that a transaction is open.",
  },
  "transaction.remove.expired.transaction.cleanup.interval.ms": {
    type: "int",
    default: HOUR_MS,
    min: 1,
    importance: "low",
    doc: "How often expired transactional ids are removed.",
  },
  "transaction.state.log.load.buffer.size": {
    type: "int",
    default: 5 * MIB,
    min: 1,
    importance: "high",
    doc: "Read size when loading transaction state.",
  },
  "transaction.state.log.min.isr": {
    type: "int",
    default: 2,
    min: 1,
    importance: "high",
    doc: "Minimum ISR size of the transaction topic.",
  },
  "transaction.state.log.num.partitions": {
    type: "int",
    default: 50,
    min: 1,
    importance: "high",
    doc: "Partitions of the transaction topic.",
  },
  "transaction.state.log.replication.factor": {
    type: "short",
    default: 3,
    min: 1,
    importance: "high",
    doc: "Replication factor of the transaction topic.",
  },
  "transaction.state.log.segment.bytes": {
    type: "int",
    default: 100 * MIB,
    min: 1,
    importance: "high",
    doc: "Segment size of the transaction topic.",
  },
  "transactional.id.expiration.ms": {
    type: "int",
    default: 7 * DAY_MS,
    min: 1,
    importance: "high",
    doc: "How long an inactive transactional id is kept.",
  },
  "unclean.leader.election.enable": {
    type: "boolean",
    default: false,
    importance: "high",
    dynamic: "cluster-wide",
    doc: "Whether a replica outside the ISR may become leader as a last " +
      "resort, which may lose records.",
  },
  "write.caching": {
    type: "boolean",
    default: false,
    importance: "medium",
    dynamic: "cluster-wide",
    doc: "Whether records and offset commits are acknowledged before they " +
      "are on disk, so that a power cut can lose them; a topic can override " +
      "it. Specific to kq.",
  },
  "zookeeper.connect": {
    type: "string",
    default: null,
    importance: "high",
    doc: "Coordinator ensemble, as comma-separated HOST:PORT with an " +
      "optional chroot; if unset, the broker embeds a coordinator.",
  },
  "zookeeper.connection.timeout.ms": {
    type: "int",
    default: null,
    importance: "high",
    doc:
      "Timeout for connecting to the ensemble; if unset, the session timeout.",
  },
  "zookeeper.max.in.flight.requests": {
    type: "int",
    default: 10,
    min: 1,
    importance: "high",
    doc: "Maximum in-flight requests to the ensemble.",
  },
  "zookeeper.session.timeout.ms": {
    type: "int",
    default: 18_000,
    importance: "high",
    doc: "Session timeout, after which the ensemble considers the broker dead.",
  },
  "zookeeper.set.acl": {
    type: "boolean",
    default: false,
    importance: "high",
    doc: "Whether znodes are created writable by the brokers only.",
  },
} as const satisfies ConfigRows;

/** All broker settings. */
export const brokerConfig = configTable({
  ...brokerRowsUsed,
  ...brokerRowsEnsemble,
  ...brokerRowsKraft,
  ...brokerRowsAccess,
  ...brokerRowsGroups,
  ...brokerRowsStreams,
  ...brokerRowsRepair,
  ...brokerRowsTiered,
  ...brokerRowsShare,
  ...brokerRowsMonitor,
  ...brokerRowsUnused,
});

/** A broker's configuration by Kafka's own setting names. */
export type BrokerConfig = Values<typeof brokerConfig>;
