// Makes a group, transaction or share coordinator follow the leadership of its internal
// topic: it owns the keys of a partition while this broker leads it.

import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { ShardLog } from "../../coordinators/shards/shard_log.ts";
import type {
  Appended,
  Partition,
} from "../../replication/replicas/partition.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import type { Purgatory } from "../../replication/replicas/purgatory.ts";
import {
  isOnAllReplicas,
  reachAllReplicas,
} from "../../replication/replicas/leader/await_replication.ts";

/** The part of a coordinator that is notified of the partitions it leads. */
interface ShardLeader {
  lead(log: ShardLog): Promise<void>;
  resign(partition: number): void;
  close(): void;
}

interface TopicShardsOptions {
  readonly topic: string;
  readonly coordinator: ShardLeader;
  readonly cluster: ClusterMembership;
  readonly partitions: Partitions;
  readonly purgatory: Purgatory;
  /** How long an append may wait for the in-sync replicas. */
  readonly timeoutMs: () => number;
}

/** The state with which a partition's leadership began. */
interface Leadership {
  readonly leadershipId: number;
  readonly log: PartitionLog;
}

export class TopicShards {
  readonly #options: TopicShardsOptions;
  readonly #leaderships = new Map<number, Leadership>();

  constructor(options: TopicShardsOptions) {
    this.#options = options;
  }

  /** Checks now and after each cluster change, once the partitions have applied it. */
  start(): () => void {
    this.refresh();
    const stop = this.#options.cluster.onChange((image, before) => {
      if (image.topics !== before.topics) this.refresh();
    });
    return () => {
      stop();
      this.#options.coordinator.close();
    };
  }

  /** Takes over partitions that this broker leads now, and gives up others. */
  refresh(): void {
    const { topic, cluster, coordinator, partitions } = this.#options;
    const count = cluster.image.topics.get(topic)?.partitions.length ?? 0;
    for (const index of [...this.#leaderships.keys()]) {
      const { log, isLeader } = partitions.find(topic, index) ?? {};
      if (index < count && isLeader === true && log != null) continue;
      this.#leaderships.delete(index);
      coordinator.resign(index);
    }
    for (let index = 0; index < count; index++) {
      const partition = partitions.find(topic, index);
      if (partition === undefined || !partition.isLeader) continue;
      const { log, leadershipId } = partition;
      const leadership = this.#leaderships.get(index);
      if (log === null) continue;
      if (leadership?.log === log && leadership.leadershipId === leadershipId) {
        continue;
      }
      this.#leaderships.set(index, { log, leadershipId });
      // Not awaited: meanwhile, requests get a loading error.
      void coordinator.lead(this.#shardLog(partition, log));
    }
  }

  #shardLog(partition: Partition, log: PartitionLog): ShardLog {
    return {
      partition: partition.partition,
      name: log.name,
      // It increases while this broker stays leader, for example when a follower dies.
      get leaderEpoch() {
        return partition.leadership.leaderEpoch;
      },
      log,
      mayBeReplaced: () =>
        partition.leadership.replicas.length > 1 &&
        partition.mayBeReplaced,
      append: (batch, nowMs, transaction, isRedundant) =>
        this.#committed(
          partition,
          partition.append(batch, {
            nowMs,
            needsAll: true,
            origin: "coordinator",
            isOwnWork: true,
            isRedundant,
            verification: transaction?.verification,
          }),
        ),
      committed: () =>
        this.#committed(partition, {
          endOffset: log.logEndOffset,
          durable: log.written,
        }),
    };
  }

  #committed(
    partition: Partition,
    appended: Pick<Appended, "endOffset" | "durable">,
  ): Promise<void> | null {
    if (isOnAllReplicas(partition, appended)) return null;
    const { purgatory, timeoutMs } = this.#options;
    return reachAllReplicas(partition, appended, {
      purgatory,
      timeoutMs: timeoutMs(),
    });
  }
}
