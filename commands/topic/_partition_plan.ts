// Computes how many partitions a topic needs for a given throughput, and what that
// number costs each broker: files, recovery time, failover time, memory.
//
// A partition is written by one leader and read by one group member. So the count is
// the target throughput divided by the throughput of one partition, for producing or
// for consuming, whichever needs more.

import { KIB, MIB } from "../../core/platform/base/units.ts";

/** The throughput of one partition, in bytes per second. */
export interface PartitionRates {
  readonly produceRate: number;
  readonly consumeRate: number;
}

/** What is known of the cluster that is to hold the topic. */
interface PlannedCluster {
  readonly brokerCount: number;
  /** The current replica count of the broker with the most replicas. */
  readonly replicasPerBroker: number;
  /** Size of a segment that is full. */
  readonly segmentBytes: number;
  /** How long the cluster waits before it considers a silent broker dead. */
  readonly sessionTimeoutMs: number;
}

export interface PlanRequest extends PartitionRates {
  /** The topic's target throughput, in bytes per second. */
  readonly targetRate: number;
  readonly replicationFactor: number;
  readonly cluster: PlannedCluster;
}

export interface PartitionPlan {
  readonly partitionCount: number;
  /** The side that needs the most partitions. */
  readonly limitedBy: "produce" | "consume";
  /** The resulting number of replicas per broker, across all topics. */
  readonly replicasPerBroker: number;
  /** The minimum file handles per broker: on kq, and on Apache Kafka. */
  readonly fileHandles: number;
  readonly fileHandlesKafka: number;
  /**
   * A broker's startup time: after kill -9 with almost nothing unflushed, and after a
   * power failure with full segments.
   */
  readonly recoveryMs: { readonly least: number; readonly most: number };
  /** From the loss of a broker until its partitions have new leaders; `null` with one replica. */
  readonly failoverMs: number | null;
  /** The memory that one broker needs for its partitions. */
  readonly brokerMemoryBytes: number;
  /** The memory of one producer that writes to all partitions. */
  readonly producerMemoryBytes: number;
  /** The memory of one consumer that reads all partitions. */
  readonly consumerMemoryBytes: number;
}

/** Above this many replicas per broker, startup, failover and every request that lists them are slow. */
export const REPLICAS_PER_BROKER_MAX = 2000;

/** The most segment files that kq keeps open; Apache Kafka keeps all open, with two indexes each. */
const KQ_OPEN_FILES_MAX = 512;
const KAFKA_FILES_PER_SEGMENT = 3;

// Measured on two cores with a local disk; each is a rule of thumb.
const RECOVERY_MS_PER_REPLICA = 1;
const RECOVERY_BYTES_PER_MS = 500_000;
const ELECTION_MS_PER_PARTITION = 2;
const BROKER_BYTES_PER_REPLICA = 44 * KIB;

/** The clients' defaults: `batch.size`, `max.partition.fetch.bytes`, `fetch.max.bytes` (of each broker). */
const BATCH_BYTES = 16 * KIB;
const FETCH_BYTES = MIB;
const RESPONSE_BYTES = 50 * MIB;

/** Plans a topic. */
export function planPartitions(request: PlanRequest): PartitionPlan {
  const { targetRate, produceRate, consumeRate, cluster } = request;
  const forProducing = Math.ceil(targetRate / produceRate);
  const forConsuming = Math.ceil(targetRate / consumeRate);
  const partitionCount = Math.max(1, forProducing, forConsuming);
  const { brokerCount, segmentBytes } = cluster;
  const replicaCount = partitionCount * request.replicationFactor;
  const replicas = cluster.replicasPerBroker +
    Math.ceil(replicaCount / brokerCount);
  const openMs = replicas * RECOVERY_MS_PER_REPLICA;
  return {
    partitionCount,
    limitedBy: forProducing >= forConsuming ? "produce" : "consume",
    replicasPerBroker: replicas,
    fileHandles: Math.min(replicas, KQ_OPEN_FILES_MAX),
    fileHandlesKafka: replicas * KAFKA_FILES_PER_SEGMENT,
    recoveryMs: {
      least: openMs,
      most: openMs +
        Math.round(replicas * segmentBytes / RECOVERY_BYTES_PER_MS),
    },
    failoverMs: request.replicationFactor === 1 ? null : failoverMs(request, {
      replicas,
    }),
    brokerMemoryBytes: replicas * BROKER_BYTES_PER_REPLICA,
    producerMemoryBytes: partitionCount * BATCH_BYTES,
    consumerMemoryBytes: Math.min(
      partitionCount * FETCH_BYTES,
      brokerCount * RESPONSE_BYTES,
    ),
  };
}

/** A broker leads one in `replicationFactor` of its replicas. */
function failoverMs(
  { replicationFactor, cluster }: PlanRequest,
  { replicas }: { readonly replicas: number },
): number {
  const led = Math.ceil(replicas / replicationFactor);
  return cluster.sessionTimeoutMs + led * ELECTION_MS_PER_PARTITION;
}
