// The table of events. A broker's log lines, `kq cluster events` and the reference are
// derived from it.

/** Each area has its own memory, so its events never displace those of another. */
export type EventArea =
  | "cluster"
  | "partitions"
  | "groups"
  | "requests"
  | "routine"
  | "access"
  | "changes";

export interface EventRow {
  readonly area: EventArea;
  readonly logger: string;
  readonly level: "info" | "warn" | "error";
  /** What a user needs besides Describe on each topic, group and transactional id in the event. */
  readonly needs:
    | ""
    | "Describe Cluster"
    | "DescribeConfigs Cluster"
    | "Read Topic __kq_audit";
  /** A change of state is always logged. `logEvent` logs other events once a minute while they repeat. */
  readonly isStateChange: boolean;
  readonly doc: string;
}

type Defaults = Omit<EventRow, "doc">;

const CLUSTER: Defaults = {
  area: "cluster",
  logger: "kafka.server",
  level: "info",
  needs: "Describe Cluster",
  isStateChange: true,
};
const DISK: Defaults = { ...CLUSTER, logger: "kafka.log" };
const PARTITIONS: Defaults = {
  ...CLUSTER,
  area: "partitions",
  logger: "kafka.controller",
  needs: "",
};
const REQUESTS: Defaults = {
  ...CLUSTER,
  area: "requests",
  needs: "",
  isStateChange: false,
};
const GROUPS: Defaults = {
  ...REQUESTS,
  area: "groups",
  logger: "kafka.coordinator.group",
};
const TRANSACTIONS: Defaults = {
  ...REQUESTS,
  logger: "kafka.coordinator.transaction",
};
const CHANGES: Defaults = {
  ...REQUESTS,
  area: "changes",
  needs: "Read Topic __kq_audit",
};
const ROUTINE: Defaults = { ...REQUESTS, area: "routine", logger: "kafka.log" };
const ACCESS: Defaults = {
  ...CHANGES,
  area: "access",
  logger: "kafka.network",
  level: "warn",
};

const ROWS = {
  "broker-started": { ...CLUSTER, doc: "A broker joined the cluster." },
  "broker-stopped": {
    ...CLUSTER,
    doc: "A broker left the cluster, after a shutdown or a failure.",
  },
  "broker-crashed": {
    ...CLUSTER,
    level: "warn",
    doc:
      "A starting broker found that its previous run ended without a clean shutdown. The event's time is the last sign of life of that run, if it is known.",
  },
  "broker-unreachable": {
    ...CLUSTER,
    level: "warn",
    doc:
      "A broker stopped responding to another broker, or its process exited, and is not known to have shut down.",
  },
  "broker-reachable": {
    ...CLUSTER,
    doc: "An unreachable broker responds again.",
  },
  "broker-paused": {
    ...CLUSTER,
    isStateChange: false,
    doc: "A broker served no requests for more than a second.",
  },
  "thread-stalled": {
    ...CLUSTER,
    level: "error",
    doc:
      "A broker's thread had work and made no progress. The broker replaces the thread, or fails `/livez`.",
  },
  "broker-demoted": {
    ...CLUSTER,
    logger: "kafka.controller",
    level: "warn",
    doc:
      "The controller moved leadership off a broker, because a link to that broker is cut, loses packets or drops new connections.",
  },
  "demotion-ended": {
    ...CLUSTER,
    logger: "kafka.controller",
    doc: "A demoted broker may lead again.",
  },
  "controller-elected": {
    ...CLUSTER,
    logger: "kafka.controller",
    doc: "Another broker took over the election of partition leaders.",
  },
  "quorum-elected": {
    ...CLUSTER,
    logger: "kafka.controller",
    doc: "The metadata quorum elected a leader.",
  },
  "quorum-lost": {
    ...CLUSTER,
    doc:
      "A broker cannot reach the metadata quorum or the coordinator ensemble.",
  },
  "quorum-restored": {
    ...CLUSTER,
    doc:
      "A broker reaches the metadata quorum or the coordinator ensemble again.",
  },
  "quorum-left": {
    ...CLUSTER,
    doc:
      "A combined node stopped replicating the metadata quorum's log. Its broker may still work through another node.",
  },
  "quorum-rejoined": {
    ...CLUSTER,
    doc: "A combined node replicates the metadata quorum's log again.",
  },
  "disk-full": {
    ...DISK,
    level: "error",
    doc:
      "A log directory rejects writes, because it has too little free space.",
  },
  "disk-slow": {
    ...DISK,
    isStateChange: false,
    doc: "Writes or fsyncs repeatedly waited for a disk.",
  },
  "disk-stalled": {
    ...DISK,
    level: "error",
    doc: "A disk did not respond for `log.dir.stall.timeout.ms`.",
  },
  "disk-failed": {
    ...DISK,
    level: "error",
    doc: "A log directory went offline after an error.",
  },
  "disk-recovered": {
    ...DISK,
    doc: "A full or stalled log directory accepts writes again.",
  },

  "leader-changed": { ...PARTITIONS, doc: "Partitions got a new leader." },
  "partition-offline": {
    ...PARTITIONS,
    doc: "Partitions lost their leader, and no replica could take over.",
  },
  "isr-shrank": { ...PARTITIONS, doc: "A broker left the ISR of partitions." },
  "isr-expanded": {
    ...PARTITIONS,
    doc: "A broker joined the ISR of partitions.",
  },
  "replica-damaged": {
    ...PARTITIONS,
    logger: "kafka.log",
    level: "warn",
    doc:
      "A starting broker found that its replica of a replicated partition lacks its folder or older segments, or is corrupt.",
  },
  "replica-truncated": {
    ...PARTITIONS,
    logger: "kafka.log",
    doc:
      "A replica discarded records that the new leader lacks, and that were or may have been acknowledged. The cause has their offsets.",
  },
  "tiering-failed": {
    ...PARTITIONS,
    logger: "kafka.log",
    level: "error",
    isStateChange: false,
    doc: "A broker could not read from its tiered store, or write to it.",
  },
  "produce-slow": {
    ...PARTITIONS,
    logger: "kafka.server",
    isStateChange: false,
    doc:
      "Writes waited for a follower or for the leader's disk for more than a second.",
  },

  "group-started": { ...GROUPS, doc: "The first member joined a group." },
  "rebalance": {
    ...GROUPS,
    doc:
      "A group rebalanced, because a member joined, left, timed out or changed its subscription, or because its topics changed.",
  },
  "group-emptied": {
    ...GROUPS,
    doc: "The last member of a group left or timed out.",
  },
  "member-removed": {
    ...GROUPS,
    doc: "A member left or timed out during a rebalance of a classic group.",
  },
  "member-returned": {
    ...GROUPS,
    doc:
      "A consumer left its group and joined again without a restart. The usual cause is an exceeded `max.poll.interval.ms`.",
  },
  "member-replaced": {
    ...GROUPS,
    doc: "A consumer took over the `group.instance.id` of a static member.",
  },
  "member-rejected": {
    ...GROUPS,
    doc:
      "The group coordinator fenced a member, or did not let a consumer join.",
  },
  "commit-rejected": {
    ...GROUPS,
    doc:
      "An offset commit failed, because its sender was not a current member of the group.",
  },
  "offsets-expired": {
    ...GROUPS,
    doc:
      "A group's committed offsets were deleted after `offsets.retention.minutes`.",
  },
  "unread-deleted": {
    ...GROUPS,
    doc:
      "Records were deleted before a group committed them. The broker notices that while the group has members.",
  },
  "group-stalled": {
    ...GROUPS,
    doc:
      "A running consumer has committed nothing new for longer than a batch may take, although records wait. It is reported once for each stall.",
  },

  "produce-rejected": {
    ...REQUESTS,
    doc:
      "A write was not stored, for example because it was too large or the ISR was too small.",
  },
  "produce-unconfirmed": {
    ...REQUESTS,
    doc:
      "A write timed out or failed after its records were appended. They may stay in the log, so a retry without idempotence may duplicate them.",
  },
  "offset-out-of-range": {
    ...REQUESTS,
    doc: "A consumer fetched an offset that the partition does not have.",
  },
  "transaction-timeout": {
    ...TRANSACTIONS,
    level: "warn",
    doc: "A transaction was aborted after its `transaction.timeout.ms`.",
  },
  "producer-replaced": {
    ...TRANSACTIONS,
    doc: "A producer started with a `transactional.id` that was used before.",
  },
  "producer-fenced": {
    ...TRANSACTIONS,
    doc: "A request failed, because its producer epoch was outdated.",
  },
  "client-throttled": {
    ...REQUESTS,
    needs: "DescribeConfigs Cluster",
    doc: "A client exceeded a quota.",
  },
  "client-strain": {
    ...REQUESTS,
    level: "warn",
    needs: "Describe Cluster",
    doc:
      "A client used much of a broker's memory, connections, producer ids, groups or rebalances.",
  },
  "short-lived-producers": {
    ...REQUESTS,
    needs: "Describe Cluster",
    doc: "A client keeps opening a producer for only a few records.",
  },

  "records-expired": {
    ...ROUTINE,
    doc:
      "Retention deleted records of a topic, because of their age or a partition's size.",
  },
  "records-compacted": {
    ...ROUTINE,
    doc: "Compaction deleted outdated records of a topic.",
  },
  "retention-blocked": {
    ...ROUTINE,
    level: "warn",
    doc:
      "Retention by time cannot delete a partition's oldest segment, because a record in it has a timestamp in the future.",
  },
  "connection-idle": {
    ...ROUTINE,
    logger: "kafka.network",
    needs: "Describe Cluster",
    doc:
      "A broker closed a client's connection after `connections.max.idle.ms` without a request.",
  },

  "login-failed": { ...ACCESS, doc: "A client failed to authenticate." },
  "access-denied": {
    ...ACCESS,
    logger: "kafka.authorizer.logger",
    level: "info",
    doc: "A principal lacked the permission for a request.",
  },
  "connection-rejected": {
    ...ACCESS,
    doc:
      "A broker closed a connection, for example after a failed TLS handshake or at a connection limit.",
  },

  "topic-auto-created": {
    ...CHANGES,
    doc: "A client's request for a missing topic created that topic.",
  },
  "admin-change": {
    ...CHANGES,
    logger: "kafka.audit",
    doc:
      "A change that the audit log records, such as a new setting, a purge or an offset reset.",
  },
} satisfies Record<string, EventRow>;

export type EventKind = keyof typeof ROWS;

export const EVENT_KINDS: Readonly<Record<EventKind, EventRow>> = ROWS;

export interface EventClient {
  readonly host: string;
  readonly principal?: string;
  readonly clientId?: string;
}

/** Partitions of one topic. Their partition epochs identify a change that several brokers report. */
export interface EventTopic {
  readonly name: string;
  readonly partitions: readonly number[];
  readonly epochs: readonly number[];
}

/** Something that happened. It never holds a secret or the content of a record. */
export interface ClusterEvent {
  readonly kind: EventKind;
  /** In plain words. It names no topic, group or transactional id that the fields below lack, because ACLs apply to those fields. */
  readonly cause: string;
  readonly topic?: string;
  readonly group?: string;
  readonly transactionalId?: string;
  /** Only in the area `partitions`. A user sees the topics that they may describe. */
  readonly topics?: readonly EventTopic[];
  readonly client?: EventClient;
  /** The broker concerned, if it may be another than the one that reports. */
  readonly brokerId?: number;
  /** Events with different identities never merge. In the area `cluster`, it identifies an event that several brokers report. */
  readonly identity?: string;
  /** How long before its report it happened. */
  readonly ageMs?: number;
  /** Whether it has lasted until its report, as an outage has. A filter by time then finds it at either end. */
  readonly lastsUntilNow?: boolean;
  /** Set if a member has dropped out of `group`. `unassigned` is a member that had not completed its join. */
  readonly departure?: "left" | "timed-out" | "unassigned";
}
