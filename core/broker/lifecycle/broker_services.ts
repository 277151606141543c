// The parts of a broker that follow the cluster's image once it has joined: its
// partitions, their replication, and the coordinators of groups and transactions.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { BrokerLogger } from "../../platform/config/log_levels.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { OFFSETS_TOPIC } from "../../coordinators/groups/group_coordinator.ts";
import type { LinkSecurity } from "../../platform/rpc/client.ts";
import { TRANSACTIONS_TOPIC } from "../../coordinators/transactions/transaction_coordinator.ts";
import { startAdvertising } from "../config/advertised_listeners.ts";
import type { BoundListener, OwnName } from "../config/bound_listeners.ts";
import type { BrokerParts, Logger } from "../api/broker.ts";
import { ClusterMarkers } from "../transactions/cluster_markers.ts";
import type { Configuration } from "../config/configuration.ts";
import { followDeletedTopics } from "../deleted_topics/group_offsets.ts";
import { DelegationTokens } from "../auth/delegation_tokens.ts";
import {
  newGroupCoordinator,
  newTransactionCoordinator,
} from "./coordinators.ts";
import { FollowerReads } from "../../replication/replicas/leader/follower_reads.ts";
import { MetadataPublisher } from "./metadata_publisher.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import { Partitions } from "../../replication/replicas/partitions.ts";
import { ReplicaManager } from "../../replication/replicas/replica_manager.ts";
import { ReplicationThrottle } from "../../replication/replicas/throttle/replication_throttle.ts";
import {
  endpointBetweenBrokers,
  PeerBrokers,
} from "../../replication/replicas/peer_brokers.ts";
import { PeerWatch } from "./peer_watch.ts";
import { ProducerIds } from "../transactions/producer_ids.ts";
import { Purgatory } from "../../replication/replicas/purgatory.ts";
import { RemoteCoordinators } from "../transactions/remote_coordinators.ts";
import { RemoteMarkers } from "../transactions/remote_markers.ts";
import type { MetadataKeeper } from "../metadata_copy/metadata_keeper.ts";
import { DeletedTopics } from "../deleted_topics/deleted_topics.ts";
import { SHARE_STATE_TOPIC } from "../../coordinators/share/coordinator/share_coordinator.ts";
import { ShareService } from "../share_partitions/share_service.ts";
import { TopicShards } from "./topic_shards.ts";
import { LocalMarkers } from "../transactions/transaction_markers.ts";
import type { LogQuery } from "../../replication/controller/election/unclean_recovery.ts";
import type { ReplicaLog } from "../../replication/metadata/replica_logs.ts";
import { describeLogs } from "../../replication/replicas/describe_logs.ts";
import { LogReconciler } from "../transactions/log_reconciler.ts";
import { newRecordWorkers } from "../workers/record_workers.ts";
import { Admission } from "../append/admission.ts";
import type { Access } from "../auth/authorizer.ts";
import { BrokerProducer } from "../append/broker_producer.ts";
import type { RemoteLogs } from "../common/remote_logs.ts";
import { countAppended } from "../monitor/traffic.ts";
import type { ClusterClock } from "../../replication/replicas/cluster_clock.ts";
import { loadTails } from "../../replication/replicas/uncommitted_tails.ts";
import { readStop } from "../../replication/metadata/broker_stop.ts";
import type { BrokerImage } from "../../replication/metadata/cluster_image.ts";
import { eventFacts } from "../../platform/logging/events.ts";
import { INFO } from "../../platform/logging/logger.ts";
import { hasMirroredMarkers } from "../features/mirror_topics/markers.ts";

interface ServingOptions extends
  Pick<
    BrokerParts,
    "host" | "cluster" | "logDirs" | "metrics" | "listenerTls" | "logger"
  > {
  readonly clock: ClusterClock;
  readonly znodes: ZnodeClient;
  readonly keeper: MetadataKeeper;
  readonly links: LinkSecurity;
  readonly access: Access | null;
  /** Available once the features have started. */
  readonly remoteLogs: () => RemoteLogs;
  readonly loggerOf: (part: keyof typeof BrokerLogger) => Logger;
}

/**
 * Owns the services that run once a broker has joined the cluster: partitions,
 * replication, and the group and transaction coordinators.
 */
export class BrokerServices {
  /** What handlers see of them. */
  readonly parts;
  readonly deleted: DeletedTopics;
  readonly peers: PeerBrokers;
  readonly replication: ReplicaManager;
  readonly #options: ServingOptions;
  readonly #config: () => BrokerConfig;
  readonly #reconciler: LogReconciler;
  readonly #peerWatch: PeerWatch;
  readonly #follower: MetadataPublisher;
  /** The shards of the group, transaction and share coordinators. */
  #shards: readonly TopicShards[] = [];
  #stopFollowing: () => void = () => {};

  constructor(configuration: Configuration, options: ServingOptions) {
    const { host, cluster, logDirs, metrics, listenerTls } = options;
    const { znodes, links, logger, loggerOf } = this.#options = options;
    const config = this.#config = () => configuration.config;
    const partitions = new Partitions(() => cluster.image);
    const purgatory = new Purgatory(host.clock);
    const followerReads = new FollowerReads({
      clock: host.clock,
      partitions,
      randomBytes: (count) => host.randomBytes(count),
      throttle: new ReplicationThrottle({
        side: "leader",
        clock: host.clock,
        brokerId: cluster.brokerId,
        config,
      }),
    });
    const rebuild = ({ log }: Partition): void => {
      if (log === null) return;
      logDirs.withhold(log);
      this.refresh();
      cluster.replicasLost();
    };
    const replication = this.replication = new ReplicaManager({
      host,
      clock: options.clock,
      cluster,
      partitions,
      followerReads,
      config,
      security: links,
      metrics: metrics.replication,
      isDiskFull: () => logDirs.isAnyFull,
      queuedWriteMaxBytes: configuration.budgets.queuedWriteBytes /
        logDirs.directories.length,
      rebuild,
      onSilent: (brokerId) => this.peers.disconnect(brokerId),
      logger: loggerOf("replication"),
    });
    const delegationTokens = new DelegationTokens({
      host,
      znodes,
      config,
      logger,
    });
    const producerIds = new ProducerIds({
      allocateProducerIds: async () => {
        const block = await cluster.allocateProducerIds();
        // Before any id is used: a restored coordinator would allocate them again.
        await options.keeper.saveProducerIds(block.firstId + block.count - 1);
        return block;
      },
    });
    const asCoordinator = {
      host,
      cluster,
      config,
    };
    const peerOptions = { host, cluster, security: links, config };
    const peers = this.peers = new PeerBrokers(peerOptions);
    const admission = new Admission(partitions);
    const producer = new BrokerProducer({
      ...peerOptions,
      admission,
      partitions,
      purgatory,
      onAppended: (...append) => countAppended(metrics, ...append),
    });
    const shares = new ShareService({
      ...asCoordinator,
      tiered: options.remoteLogs,
      access: options.access,
      partitions,
      purgatory,
      peers,
      producer,
      metrics: metrics.share,
      logger: loggerOf("groups"),
    });
    const groups = newGroupCoordinator({
      ...asCoordinator,
      shareState: shares.persister,
      logger: loggerOf("groups"),
    }, {
      saveOffsets: (partition, offsets) =>
        deleted.saveOffsets(partition, offsets),
      hasTopic: (name) =>
        cluster.hasTopic(name) && !deleted.deletedNames.has(name),
      unsettledIn: (
        shard,
      ) => [
        ...deleted.restorer.restoringIn(shard),
        ...reconciler.unsettledIn(shard.partition),
      ],
    });
    const deleted: DeletedTopics = this.deleted = new DeletedTopics({
      ...options,
      groups,
      config,
    });
    const markers = new LocalMarkers({
      host,
      partitions,
      purgatory,
      timeoutMs: () => config()["request.timeout.ms"],
      skipsMarkers: hasMirroredMarkers,
      onOffsetsDecided: (partition, producerId, isCommit) =>
        groups.endTransaction(partition, producerId, isCommit),
    });
    this.#peerWatch = new PeerWatch({
      host,
      cluster,
      security: links,
      addressOf: (broker) => endpointBetweenBrokers(broker, config()),
      isTrusted: () => config()["controller.fast.failover.enable"],
      onEnded: (broker) => {
        void this.#reportExit(broker);
        cluster.brokerEnded(broker.id, broker.epoch);
      },
    });
    const transactions = newTransactionCoordinator({
      ...asCoordinator,
      logger: loggerOf("transactions"),
      producerIds,
      markers: new ClusterMarkers({
        cluster,
        local: markers,
        remote: new RemoteMarkers(host.clock, peers),
      }),
    });
    const reconciler: LogReconciler = this.#reconciler = new LogReconciler({
      host,
      cluster,
      logDirs,
      groups,
      transactions,
      markers,
      peers,
      formerNameOf: (topicId) => deleted.formerNameOf(topicId),
      losses: metrics.replication.losses,
      logger: loggerOf("transactions"),
    });
    const follower = this.#follower = new MetadataPublisher({
      clock: host.clock,
      cluster,
      logDirs,
      partitions,
      configuration,
      context: replication.context,
      onUpdated: (partition) => {
        const { log } = partition;
        if (log !== null) {
          log.compaction.isBeingCopied = () =>
            partition.hasLaggingReplica ||
            [...logDirs.moves.inFlight()].some(({ source }) => source === log);
        }
        reconciler.updated(partition);
        replication.updated(partition);
      },
      onConfigured: () => {
        replication.reconfigure();
        void listenerTls.refresh();
      },
      wasRecovered: options.keeper.wasRecovered,
      deleted,
      onAdded: () => followerReads.partitionsAdded(),
      logger,
    });
    this.parts = {
      forwarding: new PeerBrokers(peerOptions),
      admission,
      producer,
      partitions,
      purgatory,
      workers: newRecordWorkers(host, config, logger),
      followerReads,
      heartbeats: replication.heartbeats,
      stalledRetries: replication.retries,
      handover: replication.handover,
      producerIds,
      delegationTokens,
      replicas: {
        delete: (partition: Partition) => follower.deleteReplica(partition),
        pause: (partition: Partition) => replication.pause(partition),
        rebuild,
      },
      groups,
      shares,
      transactions,
      markers,
      remoteCoordinators: new RemoteCoordinators({
        clock: host.clock,
        cluster,
        peers,
        partitionOf: (transactionalId) =>
          transactions.partitionOf(transactionalId),
      }),
    };
  }

  start(bound: readonly BoundListener[], ownName: OwnName): void {
    const { cluster, logDirs, logger } = this.#options;
    const { partitions, purgatory, groups, transactions } = this.parts;
    const [config, follower] = [this.#config, this.#follower];
    const stopFollower = follower.start();
    loadTails(this.#options.host.disk, partitions);
    const stopDeleted = this.deleted.start();
    if (logDirs.directories.some(({ state }) => !state.isOnline)) {
      cluster.replicasLost();
    }
    const following = {
      cluster,
      partitions,
      purgatory,
      timeoutMs: () => config()["offsets.commit.timeout.ms"],
    };
    this.#shards = [
      new TopicShards({
        ...following,
        topic: OFFSETS_TOPIC,
        coordinator: groups,
      }),
      new TopicShards({
        ...following,
        topic: TRANSACTIONS_TOPIC,
        coordinator: transactions,
      }),
      new TopicShards({
        ...following,
        topic: SHARE_STATE_TOPIC,
        coordinator: this.parts.shares.coordinator,
        timeoutMs: () => config()["share.coordinator.write.timeout.ms"],
      }),
    ];
    const stopShards = this.#shards.map((each) => each.start());
    const stopDeletions = followDeletedTopics(
      cluster,
      groups,
      follower.replacedTopics,
    );
    const stopAdvertising = startAdvertising({
      cluster,
      bound,
      ownName,
      config,
      logger,
    });
    this.#stopFollowing = () => {
      stopAdvertising();
      stopDeletions();
      for (const stop of stopShards) stop();
      stopDeleted();
      stopFollower();
    };
  }

  /** Logs that another broker's process has ended; as a warning only if it is known to have crashed. */
  async #reportExit(broker: BrokerImage): Promise<void> {
    const { host: { clock }, znodes, logger } = this.#options;
    const seenMs = clock.monotonicMs();
    const stop = await readStop(clock, znodes, broker);
    logger(
      `The process of broker ${broker.id} has exited, according to its host`,
      stop === "controlled" ? INFO : {
        ...eventFacts({
          kind: "broker-unreachable",
          brokerId: broker.id,
          identity: `${broker.epoch}`,
          // Without a quorum the kind of stop is unknown, and this is the only event with its time.
          cause: stop === "unknown"
            ? "its process exited"
            : "its process exited without a controlled shutdown",
          ageMs: clock.monotonicMs() - seenMs,
        }),
        ...stop === "unknown" && INFO,
      },
    );
  }

  /** See `RecoveryOptions.describeLogs`. */
  describeLogs(
    brokerId: number,
    queries: readonly LogQuery[],
  ): Promise<(ReplicaLog | null)[]> {
    const self = {
      brokerId: this.#options.cluster.brokerId,
      partitions: this.parts.partitions,
      peers: this.peers,
    };
    return describeLogs(self, brokerId, queries);
  }

  /** Whether a replica's log could not be created, or its disk is full or hangs. */
  isReplicaUnusable(topic: string, partition: number): boolean {
    return this.#follower.hasLogFailed(topic, partition) ||
      this.parts.partitions.find(topic, partition)?.disk.isSteppingAside ===
        true;
  }

  /** Call when logs have moved or are lost. */
  refresh(): void {
    this.#follower.refresh();
    for (const each of this.#shards) each.refresh();
  }

  close(): void {
    this.parts.workers.close();
    this.parts.shares.close();
    this.#stopFollowing();
    this.replication.close();
    this.#reconciler.close();
    this.#peerWatch.close();
    this.parts.delegationTokens.close();
    this.parts.forwarding.close();
    this.parts.producer.close();
    this.peers.close();
  }
}
