// A broker's membership in its cluster: it registers, follows the metadata, can become
// the controller, and changes the metadata for its clients.
//
//   const cluster = await openCluster({ host, znodes, brokerId: 1, endpoints, … });
//   cluster.image                        everything known now; immutable
//   cluster.onChange((image, before) => …)   each new image, with the one before
//   await cluster.createTopic({ name: "orders", partitionCount: 3, replicationFactor: 1 })
//   await cluster.close()                deregisters
//
// The metadata is in znodes, in Kafka's own layout, so that brokers of Apache Kafka may
// share the cluster. An admin call resolves when the image of this broker shows its
// effect and the listeners have been notified: a created topic has leaders then (or the
// call has timed out).
//
// Errors of the admin calls are `KafkaError`s with Kafka's codes and wording.

import { type Logger } from "../../platform/logging/logger.ts";
import type { LinkState } from "../metadata/link_faults.ts";
import type { Demotion } from "./election/link_demotions.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { Host } from "../../platform/host/host.ts";
import type { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type {
  BrokerDirectories,
  BrokerEndpoint,
  BrokerImage,
  ClusterImage,
  ConfigOverrides,
  FeatureRange,
  RegisteredBroker,
} from "../metadata/cluster_image.ts";
import type { ControllerUpdate } from "../metadata/controller_updates.ts";
import type { IsrProposal } from "./isr/decide_isr_change.ts";
import type {
  ClientEntity,
  ClientEntityConfig,
} from "../metadata/entity_admin.ts";
import type { LinkSecurity } from "../../platform/rpc/client.ts";
import type { IsrOutcome } from "./isr/isr_changes.ts";
import type { BalanceSettings } from "./election/leader_balance.ts";
import type { RecoveryOptions } from "./election/unclean_recovery.ts";
import type { StorageReport } from "../metadata/broker_start.ts";
import type { PrepareHandovers, Resignation } from "./election/handovers.ts";
import type { FailureReason } from "../metadata/state_changes.ts";

export interface ClusterOptions {
  readonly host: Host;
  /** The broker's session; the caller closes it after the cluster. */
  readonly znodes: ZnodeClient;
  /** `broker.id`; -1 generates one above `reservedBrokerIdMax`. */
  readonly brokerId: number;
  /** `reserved.broker.max.id`; 1000 if omitted. */
  readonly reservedBrokerIdMax?: number;
  /** The advertised addresses, each with its listener. */
  readonly endpoints: readonly BrokerEndpoint[];
  readonly rack?: string | null;
  readonly machine?: string;
  readonly directories?: BrokerDirectories;
  /** Reads the registered brokers that an image lacks. They count for placement, as in KRaft; none if omitted. */
  readonly offlineBrokers?: (
    image: ClusterImage,
  ) => Promise<readonly RegisteredBroker[]>;
  /** Published for tools that find brokers by their znodes. */
  readonly jmxPort?: number;
  readonly features?: Readonly<Record<string, FeatureRange>>;
  /** A broker's inter-broker endpoint; if omitted, this broker sends no control requests as controller. */
  readonly endpointBetweenBrokers?: (
    broker: BrokerImage,
  ) => BrokerEndpoint | null;
  /** The security of inter-broker connections; plaintext if omitted. */
  readonly linkSecurity?: LinkSecurity;
  /** How long another broker may take to respond to the controller; 30 s if omitted. */
  readonly controlTimeoutMs?: () => number;
  /** From `meta.properties`, if there is one: a different cluster is rejected. */
  readonly expectedClusterId?: string | null;
  /** Whether that cluster is recreated on an empty coordinator, as for an embedded one; true if omitted. */
  readonly restoresCluster?: boolean;
  /** The broker epoch of this broker's previous run, if that has certainly ended. */
  readonly endedEpoch?: () => number | null;
  /** How long to wait for an earlier registration of the same id to expire; 30 s if omitted. */
  readonly registrationTimeoutMs?: number;
  /**
   * Called once the cluster's image is loaded, before other brokers see this one: it
   * leads no partitions until this resolves.
   */
  readonly beforeJoining?: (cluster: ClusterMembership) => Promise<void>;
  /** Logs errors that cannot be returned to a client: one line, no secrets. */
  readonly logger?: Logger;
  /**
   * Whether this broker has lost its replica of a partition with a log directory; none
   * if omitted.
   */
  readonly isReplicaLost?: (topic: string, index: number) => boolean;
  /** Whether connections between two brokers fail, in either direction; never if omitted. */
  readonly isLinkCut?: (followerId: number, leaderId: number) => boolean;
  /** The faulty links between brokers; `null` or omitted if they are not measured. */
  readonly linkState?: () => LinkState | null;
  /** Whether a broker, which may be this one, has a full disk; never if omitted. */
  readonly isDiskFull?: (brokerId: number) => boolean;
  /** What to report when registering. Without it, this broker's partitions have no ELR. */
  readonly storage?: {
    /** Called after `beforeJoining`. */
    readonly report: () => StorageReport;
    /** `min.insync.replicas` of the configuration file; `null` if it is not set. */
    readonly minIsr: number | null;
  };
  /** How to compare logs as controller. Without it, they are not compared. */
  readonly recovery?: RecoveryOptions;
  /** Topics with `unclean.leader.election.enable` unset; false if omitted. */
  readonly uncleanElectionDefault?: () => boolean;
  /** The target replication factor by topic name: the controller adds replicas once enough brokers are alive. */
  readonly wantedReplicas?: () => ReadonlyMap<string, number>;
  /** Called with the time it took to decide and write leader and ISR changes. */
  readonly onElected?: (tookMs: number) => void;
  /** Whether and when leadership returns to the preferred leaders; never if omitted. */
  readonly balance?: () => BalanceSettings;
}

export interface CreateTopicOptions {
  readonly name: string;
  /** At least 1, unless `assignments` is given. */
  readonly partitionCount?: number;
  /** If omitted, one replica for each node, up to three. */
  readonly replicationFactor?: number;
  /** The replicas of each partition, by partition number starting at 0. */
  readonly assignments?: ReadonlyMap<number, readonly number[]>;
  /** Overrides, checked by the caller. */
  readonly config?: ReadonlyMap<string, string>;
  /** Checks everything and changes nothing. */
  readonly validateOnly?: boolean;
  /** How long to wait for leaders; 30 s if omitted. */
  readonly timeoutMs?: number;
}

/** A topic as it was, or would be, created. */
export interface CreatedTopic {
  readonly name: string;
  /** The zero id if the request was only validated. */
  readonly topicId: string;
  readonly partitionCount: number;
  /** Of the first partition. */
  readonly replicationFactor: number;
  readonly assignments: readonly (readonly number[])[];
}

export interface CreatePartitionsOptions {
  readonly name: string;
  /** The topic's new total number of partitions. */
  readonly totalCount: number;
  /** The replicas of each added partition, in order; chosen automatically if null. */
  readonly assignments?: readonly (readonly number[])[] | null;
  readonly validateOnly?: boolean;
  readonly timeoutMs?: number;
}

/** The partition, and the type of election. */
export interface ElectLeaderOptions {
  readonly topic: string;
  readonly index: number;
  /** The first replica, any live replica if no in-sync replica is alive, or a successor that the leader names. */
  readonly election: "preferred" | "unclean" | Resignation;
  /** How long to wait until this broker sees the result; 60 s if omitted. */
  readonly timeoutMs?: number;
}

/** The target replicas of a partition. */
export interface ReplicaMove {
  readonly index: number;
  /** The preferred leader first; `null` cancels the reassignment in progress. */
  readonly replicas: readonly number[] | null;
}

/** The complete new overrides, or a function that computes them from the current ones and may be called again. */
export type ConfigChange =
  | ConfigOverrides
  | ((now: ConfigOverrides) => ConfigOverrides);

/** Which topic: exactly one of the two. */
export type TopicReference = { readonly name: string } | {
  readonly topicId: string;
};

export interface PartitionReference {
  readonly topic: string;
  readonly index: number;
}

interface ProducerIdBlock {
  readonly firstId: number;
  readonly count: number;
}

/**
 * A broker's interface to its cluster: registration, metadata, the controller role and
 * admin calls.
 */
export interface ClusterMembership {
  readonly brokerId: number;
  /** czxid of the registration. */
  readonly brokerEpoch: number;
  /** When this member started, since 1970. It is stored with each registration. */
  readonly startedMs: number;
  readonly clusterId: string;
  readonly isController: boolean;
  /** Whether Apache Kafka brokers are registered, or may return to their replicas. */
  readonly isMixed: boolean;
  /** Whether this broker is currently not a member, and must not lead any partition. */
  readonly isFenced: boolean;
  /** Whether the session may have expired unnoticed, so that other brokers may have taken over. */
  readonly isCutOff: boolean;
  readonly image: ClusterImage;
  /** The image without what only the controller has reported so far. */
  readonly storedImage: ClusterImage;
  /** As controller: the number of offline partitions that wait for replicas to compare logs. */
  readonly waitingPartitionCount: number;
  /** As controller: the brokers that it has demoted because of a faulty link, by id. */
  readonly demoted: ReadonlyMap<number, Demotion>;
  /** Calls `run` for each new image, in order, synchronously; returns how to stop. */
  onChange(
    run: (image: ClusterImage, before: ClusterImage) => void,
  ): () => void;
  /** Resolves when the image shows every change that the session has seen so far. */
  refreshed(): Promise<void>;
  /** Whether a topic with this name exists; also true if its znode cannot be read. */
  hasTopic(name: string): boolean;
  /**
   * Applies a control request; resolves when the image shows it, or something newer.
   *
   * @throws {KafkaError} STALE_CONTROLLER_EPOCH, STALE_BROKER_EPOCH.
   */
  hear(news: ControllerUpdate): Promise<void>;
  /** Whether this broker's replica of a partition is to be removed, according to the znodes. */
  isReplicaLeaving(topic: string, index: number): Promise<boolean>;
  /** Tells the controller that replicas of this broker are lost, or available again. */
  replicasLost(): void;
  /** Publishes this broker's new advertised endpoints. */
  setEndpoints(endpoints: readonly BrokerEndpoint[]): Promise<void>;
  /** Called once when the session has ended without `close`: the broker must stop serving. */
  onLost(run: () => void): () => void;
  /**
   * @throws {KafkaError} INVALID_TOPIC_EXCEPTION, TOPIC_ALREADY_EXISTS,
   * INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_REPLICA_ASSIGNMENT,
   * REQUEST_TIMED_OUT (the topic is still created).
   */
  createTopic(options: CreateTopicOptions): Promise<CreatedTopic>;
  /** @throws {KafkaError} UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS, INVALID_REPLICA_ASSIGNMENT, REQUEST_TIMED_OUT. */
  createPartitions(
    options: CreatePartitionsOptions,
  ): Promise<{ readonly assignments: readonly (readonly number[])[] }>;
  /** @throws {KafkaError} UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, REQUEST_TIMED_OUT. */
  deleteTopic(
    topic: TopicReference,
    options?: { readonly timeoutMs?: number },
  ): Promise<void>;
  /** Changes the overrides of a topic. @throws {KafkaError} UNKNOWN_TOPIC_OR_PARTITION. */
  setTopicConfig(name: string, config: ConfigChange): Promise<void>;
  /** Changes the overrides of a broker, or of all brokers (null). */
  setBrokerConfig(brokerId: number | null, config: ConfigChange): Promise<void>;
  /** Changes the overrides of a group, which need not exist. */
  setGroupConfig(groupId: string, config: ConfigChange): Promise<void>;
  /**
   * As controller: elects another leader for a partition.
   *
   * @throws {KafkaError} NOT_CONTROLLER, UNKNOWN_TOPIC_OR_PARTITION,
   *   ELECTION_NOT_NEEDED, PREFERRED_LEADER_NOT_AVAILABLE,
   *   ELIGIBLE_LEADERS_NOT_AVAILABLE, LEADER_NOT_AVAILABLE (a concurrent change),
   *   REQUEST_TIMED_OUT.
   */
  electLeader(options: ElectLeaderOptions): Promise<void>;
  /**
   * As controller: starts partition reassignments. Resolves when the image shows them.
   *
   * @param moves By topic, each partition once.
   * @param bytesPerSecond The rate at which each broker may send and fetch for them; the
   * throttle is removed automatically. `null` or omitted means no throttle.
   * @returns For each, why it is rejected; `null` if it is not.
   * @throws {KafkaError} NOT_CONTROLLER, REQUEST_TIMED_OUT.
   */
  moveReplicas(
    moves: ReadonlyMap<string, readonly ReplicaMove[]>,
    bytesPerSecond?: number | null,
  ): Promise<ReadonlyMap<string, readonly (KafkaError | null)[]>>;
  /**
   * As controller: changes the rate of throttled reassignments; `null` removes the
   * throttle.
   *
   * @throws {KafkaError} NOT_CONTROLLER, REQUEST_TIMED_OUT.
   */
  throttleMoves(bytesPerSecond: number | null): Promise<void>;
  /**
   * As controller: decides on the ISR changes that a leader proposes.
   *
   * @param leaderId This broker if omitted.
   * @returns For each proposal, the current state or an error code.
   */
  changeIsrs(
    proposals: readonly IsrProposal[],
    leaderId?: number,
  ): Promise<readonly IsrOutcome[]>;
  /**
   * As controller: moves leadership away from a broker that is about to stop.
   *
   * @returns The partitions that it still leads, which have other replicas but none in
   * sync.
   * @throws {KafkaError} NOT_CONTROLLER, STALE_BROKER_EPOCH.
   */
  controlledShutdown(
    brokerId: number,
    brokerEpoch: number,
  ): Promise<readonly PartitionReference[]>;
  /**
   * Reports that a registered broker's process has ended although its session is alive:
   * other brokers take over its leaderships and its controller role.
   *
   * @param epoch The broker epoch under which it ended.
   * @param reason The evidence; `exited` if omitted.
   */
  brokerEnded(brokerId: number, epoch: number, reason?: FailureReason): void;
  /** A broker that `brokerEnded` reported responds again. */
  brokerReturned(brokerId: number): void;
  /** Sets how this broker, as controller, prepares a leader for a planned change. */
  prepareHandoversWith(send: PrepareHandovers): void;
  /** Takes the place of the controller, if that is still this broker in this broker epoch. */
  replaceController(brokerId: number, epoch: number): void;
  /** Credentials and quotas of all users, client ids and addresses that have any. */
  clientEntities(): Promise<ClientEntityConfig[]>;
  /** The stored config of one of them; empty if there is none. */
  clientEntity(entity: ClientEntity): Promise<ConfigOverrides>;
  /**
   * Changes the stored config of one entity. `change` is called again after a
   * concurrent change. If it throws, the error is rethrown and nothing changes.
   */
  changeClientEntity(
    entity: ClientEntity,
    change: (now: ConfigOverrides) => ConfigOverrides,
  ): Promise<void>;
  /** Allocates a block of unique producer ids, for this broker if `brokerId` is omitted. */
  allocateProducerIds(brokerId?: number): Promise<ProducerIdBlock>;
  /** Gives up the controller's role for good, and stays registered. */
  resignAsController(): Promise<void>;

  /** Resigns as controller, deregisters, and stops following the metadata. The session stays open. */
  close(): Promise<void>;
}
