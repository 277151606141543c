// The parameter and result types of the admin client. Results are per item: a failed
// item carries its error and does not affect the others.

import type { Secret } from "../../platform/config/secret.ts";
import type { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ClusterNode, TopicPartition } from "../metadata.ts";

/** A topic to create. Omitted fields use the broker's defaults. */
export interface NewTopic {
  readonly name: string;
  readonly partitionCount?: number;
  readonly replicationFactor?: number;
  /** The broker ids of each partition, preferred leader first. Replaces both counts. */
  readonly assignments?: readonly (readonly number[])[];
  readonly configs?: Readonly<Record<string, string>>;
}

/** The new partition count of a topic. */
export interface NewPartitions {
  readonly name: string;
  /** The total, not the number to add. */
  readonly partitionCount: number;
  /** Broker ids for each new partition. */
  readonly assignments?: readonly (readonly number[])[];
}

/** The result for one item. */
export interface ItemResult {
  readonly name: string;
  readonly error: KafkaError | null;
}

export interface CreatedTopic extends ItemResult {
  readonly topicId: string;
  /** -1 if the broker does not report it. */
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** The effective settings; `null` if the broker does not report them. */
  readonly configs:
    | readonly { readonly name: string; readonly value: string | null }[]
    | null;
}

export interface TopicListing {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly error: KafkaError | null;
}

export interface DescribedPartition extends TopicPartition {
  /** -1 if there is none. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  /**
   * Replicas that may lead although they left the ISR (KIP-966); `null` if not
   * reported.
   */
  readonly eligibleLeaderReplicas: readonly number[] | null;
  readonly lastKnownEligibleLeaderReplicas: readonly number[] | null;
  readonly error: KafkaError | null;
}

/** A reassignment in progress; `replicas` has both the old and the new replicas. */
export interface PartitionReassignment extends TopicPartition {
  readonly replicas: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
}

/**
 * The target replicas of a partition, preferred leader first; `null` cancels its
 * reassignment.
 */
export interface NewReassignment extends TopicPartition {
  readonly replicas: readonly number[] | null;
}

/** The result for one partition. */
export interface PartitionItemResult extends TopicPartition {
  readonly error: KafkaError | null;
}

/**
 * `preferred` elects a partition's first replica; `unclean` elects any live replica,
 * even one outside the ISR.
 */
export type ElectionType = "preferred" | "unclean";

/** The target log directory of a replica on its broker. */
export interface ReplicaDirectory extends TopicPartition {
  readonly brokerId: number;
  readonly path: string;
}

export interface TopicDescription extends ItemResult {
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly partitions: readonly DescribedPartition[];
  /** One bit per operation; `null` if it was not requested. */
  readonly authorizedOperations: number | null;
}

export interface ClusterDescription {
  readonly clusterId: string | null;
  /** -1 if it is not known. */
  readonly controllerId: number;
  readonly nodes: readonly ClusterNode[];
  readonly authorizedOperations: number | null;
}

/** Kafka's codes for config resource types. */
export const ConfigResourceType = {
  topic: 2,
  broker: 4,
  brokerLogger: 8,
  clientMetrics: 16,
  group: 32,
} as const;

/**
 * A resource that has a configuration. A broker's name is its id, or `""` for all
 * brokers.
 */
export interface ConfigResource {
  readonly type: number;
  readonly name: string;
}

/** Kafka's codes for the source of a config value. */
export const ConfigSource = {
  unknown: 0,
  dynamicTopic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  default: 5,
  dynamicBrokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const;

export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

export interface ConfigEntry {
  readonly name: string;
  /** `null` if it is unset or sensitive. */
  readonly value: string | null;
  readonly source: number;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  /** Kafka's code for the type; 0 if not reported. */
  readonly type: number;
  readonly synonyms: readonly ConfigSynonym[];
  readonly documentation: string | null;
}

export interface ConfigDescription {
  readonly resource: ConfigResource;
  readonly error: KafkaError | null;
  readonly entries: readonly ConfigEntry[];
}

export type ConfigOperation = "set" | "delete" | "append" | "subtract";

/** One change of one setting; `value` is `null` for `delete`. */
export interface ConfigChange {
  readonly name: string;
  readonly operation: ConfigOperation;
  readonly value: string | null;
}

/** Changes of one resource. */
export interface ConfigChanges {
  readonly resource: ConfigResource;
  readonly changes: readonly ConfigChange[];
}

/** All settings of one resource. Omitted ones revert to their defaults. */
export interface ConfigReplacement {
  readonly resource: ConfigResource;
  readonly configs: Readonly<Record<string, string>>;
}

export interface ConfigResult {
  readonly resource: ConfigResource;
  readonly error: KafkaError | null;
}

/** A replica in a log directory. */
export interface LogDirReplica extends TopicPartition {
  readonly sizeBytes: number;
  readonly offsetLag: number;
  /** True for a future replica, which is being moved to another directory. */
  readonly isFuture: boolean;
}

export interface LogDirDescription {
  readonly path: string;
  readonly error: KafkaError | null;
  readonly replicas: readonly LogDirReplica[];
  /** The size of the volume; -1 if not reported. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** True if `cordoned.log.dirs` keeps new replicas out of it. */
  readonly isCordoned?: boolean;
}

export interface BrokerLogDirs {
  readonly brokerId: number;
  readonly error: Error | null;
  readonly directories: readonly LogDirDescription[];
}

/** A producer whose state a partition's leader keeps. */
export interface ProducerDescription {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestampMs: number;
  /** The exact timestamp, if a number cannot hold it. */
  readonly wideLastTimestampMs?: bigint;
  readonly coordinatorEpoch: number;
  /** -1 if no transaction is open. */
  readonly currentTransactionStartOffset: number;
}

/** A transactional id, as its coordinator lists it. */
export interface TransactionListing {
  readonly transactionalId: string;
  readonly producerId: number;
  /** As Kafka writes it: `Empty`, `Ongoing`, `PrepareCommit` and so on. */
  readonly state: string;
  /** Broker id. */
  readonly coordinator: number;
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** When the open transaction began; `null` if none is open. */
  readonly startTimeMs: number | null;
  /** The partitions of the open transaction, or those still waiting for their marker. */
  readonly partitions: readonly TopicPartition[];
}

/** One transactional id's outcome: either `error` or `value` is `null`. */
export interface TransactionResult<T> {
  readonly transactionalId: string;
  readonly error: Error | null;
  readonly value: T | null;
}

/** The producer id and epoch, which distinguish a producer from its predecessors. */
export interface ProducerIdAndEpoch {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** A producer's transaction to abort in one partition. */
export interface TransactionToAbort extends TopicPartition, ProducerIdAndEpoch {
  /** The last one that the partition has seen; -1 if it has seen none. */
  readonly coordinatorEpoch: number;
}

/** Versions that one broker serves. */
export interface BrokerApis {
  readonly node: ClusterNode;
  readonly error: Error | null;
  readonly apis: readonly {
    readonly key: number;
    readonly minVersion: number;
    readonly maxVersion: number;
  }[];
}

export interface GroupListing {
  readonly group: string;
  /** "consumer" for consumer groups; "" for groups that only store offsets. */
  readonly protocolType: string;
  /** As Kafka writes it; "" if the broker does not report it. */
  readonly state: string;
  /** "classic" or "consumer": the protocol that its members speak. */
  readonly type: string;
  /** Broker id. */
  readonly coordinator: number;
}

export interface GroupMemberDescription {
  readonly memberId: string;
  /** The static member's `group.instance.id`; `null` for none. */
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly partitions: readonly TopicPartition[];
  /** The subscribed topics; `null` if not reported. */
  readonly topics: readonly string[] | null;
  /** `null` in the classic protocol. */
  readonly epoch: number | null;
  /** The member's tasks; only in a streams group. */
  readonly tasks?: readonly {
    /** The subtopology and the partition, such as `1_0`. */
    readonly task: string;
    readonly role: "active" | "standby";
    /** The task's input partitions. */
    readonly partitions: readonly TopicPartition[];
  }[];
  /** The member's `application.server`; only in a streams group. */
  readonly endpoint?: string | null;
}

export interface GroupDescription extends GroupListing {
  readonly assignor: string;
  /** `null` in the classic protocol. */
  readonly epoch: number | null;
  readonly members: readonly GroupMemberDescription[];
}

/** The records of a share partition. All but `inFlight` count from the last reset of the group's offsets. */
export interface ShareCounts {
  /** Locked by members now. */
  readonly inFlight: number;
  /** Failed deliveries after which the record became available again. */
  readonly retried: number;
  readonly deadLettered: number;
  /** Rejected or out of attempts, while the group had no dead-letter topic. */
  readonly discarded: number;
  /** Deleted from the log before the group finished them. */
  readonly expired: number;
  /** When a record was last discarded or found expired; `null` for never. */
  readonly lastLossMs: number | null;
}

/** A share group's progress in a partition. */
export interface ShareOffset extends TopicPartition {
  /** All records before it are finished; -1 before the group's first fetch. */
  readonly startOffset: number;
  readonly leaderEpoch: number;
  /** Records that are not finished yet; `null` if the broker does not report it. */
  readonly lag: number | null;
  /** Only kq brokers report them. */
  readonly counts?: ShareCounts;
  readonly error: KafkaError | null;
}

/** A member to be removed from its group. */
export type RemovedMember = Pick<
  GroupMemberDescription,
  "memberId" | "instanceId"
>;

/** A SCRAM credential's mechanism and iteration count. */
export interface ScramCredentialInfo {
  readonly mechanism: "SCRAM-SHA-256" | "SCRAM-SHA-512";
  readonly iterations: number;
}

/** A SCRAM user. */
export interface ScramUser {
  readonly name: string;
  readonly credentials: readonly ScramCredentialInfo[];
}

/** A password to set for a user. */
export interface UserPassword extends ScramUser {
  readonly password: string | Secret;
}

/** A topic in the trash. */
export interface DeletedTopic {
  readonly name: string;
  readonly topicId: string;
  /** Milliseconds since 1970 UTC. */
  readonly deletedMs: number;
  /** When it leaves the trash; earlier if a disk gets nearly full. */
  readonly expiresMs: number;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** The size of all replicas on online brokers. */
  readonly sizeBytes: number;
  /** Partitions of which no online broker has an in-sync replica. */
  readonly missingPartitions: readonly number[];
}

export interface UndeleteOptions {
  /** The name that the topic gets; its old name by default. */
  readonly as?: string;
  /** Which topic of that name; the one deleted last by default. */
  readonly topicId?: string;
  /** Undeletes the topic even if partitions are missing. */
  readonly allowPartial?: boolean;
}

/** A topic after it was undeleted; it has a new id. */
export type UndeletedTopic = Pick<
  DeletedTopic,
  "name" | "topicId" | "partitionCount" | "missingPartitions"
>;
