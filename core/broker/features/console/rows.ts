// The JSON output of the cluster overview commands, which the page reads. A field is
// `null` if the brokers do not provide it, because they are not kq or the user is not
// authorized.

/** Rates per second, over the last minute. */
export type Traffic = {
  readonly bytesInPerSecond: number | null;
  readonly bytesOutPerSecond: number | null;
  readonly recordsInPerSecond: number | null;
};

/** A row of `kq broker list`. */
export type BrokerRow = Traffic & {
  readonly id: number;
  /** `null` for an offline broker. */
  readonly address: string | null;
  readonly rack: string | null;
  /** An offline broker is `away` if it has replicas, and `gone` if it is only registered. */
  readonly state: "controller" | "up" | "away" | "gone";
  /** False also for a registered broker that does not respond. Without a quorum, such a broker keeps its `state`. */
  readonly isResponding: boolean;
  readonly isDrained: boolean;
  readonly isRemoved: boolean;
  readonly isInMaintenance: boolean;
  readonly leaderCount: number;
  readonly replicaCount: number;
  readonly version: string | null;
  readonly startTimeMs: number | null;
  /** Event loop utilization, from 0 to 1. */
  readonly busyShare: number | null;
  readonly residentBytes: number | null;
  readonly produceP99Ms: number | null;
  /** Since the broker started. */
  readonly bytesIn: number | null;
  readonly bytesOut: number | null;
  readonly recordsIn: number | null;
  readonly directories: readonly DirectoryRow[];
  readonly certificates: readonly CertificateRow[];
  /** Problems that need an operator's attention, one line each. */
  readonly problems: readonly string[];
};

export type DirectoryRow = {
  readonly path: string;
  readonly freeBytes: number | null;
  readonly totalBytes: number | null;
  /** `null` if the disk is not filling up. */
  readonly fullInSeconds: number | null;
};

export type CertificateRow = {
  readonly listener: string;
  readonly subject: string;
  readonly notAfterMs: number;
};

/** What `kq topic list --usage` adds. */
export type TopicUsage = Traffic & {
  /** The size of all replicas on online brokers. */
  readonly sizeBytes: number | null;
  readonly underReplicatedCount: number;
  readonly unavailableCount: number;
};

/** A row of `kq cluster events`. */
export type EventRecord = {
  /** In ISO 8601: the first time, and the last of its repeats. */
  readonly time: string;
  readonly lastTime: string;
  readonly kind: string;
  /** `subject` and `client` summarize the fields after `cause`. */
  readonly subject: string;
  readonly client: string | null;
  readonly count: number;
  readonly cause: string;
  readonly topic: string | null;
  /** As `topic:partition`. */
  readonly partitions: readonly string[];
  readonly group: string | null;
  readonly transactionalId: string | null;
  readonly clientId: string | null;
  readonly principal: string | null;
  readonly host: string | null;
  /** The broker concerned. */
  readonly broker: number;
  readonly reportedBy: number;
};

/** A row of `kq broker history`. */
export type LoadRow = {
  /** The end of the minute, in ISO 8601. */
  readonly time: string;
  readonly broker: number;
  readonly bytesInPerSecond: number;
  readonly bytesOutPerSecond: number;
  readonly recordsInPerSecond: number;
};
