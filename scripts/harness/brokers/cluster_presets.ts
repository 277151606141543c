// The configurations of `BrokerCluster` that several programs share.

import { SMALL_JVM } from "../java/apache_kafka.ts";
import type { Properties } from "../properties.ts";
import { BrokerCluster } from "./broker_cluster.ts";
import type { BrokerKind } from "./cluster_broker.ts";

export const BROKER_COUNT = 3;
/** The partition count of each internal topic of a mixed cluster. */
export const INTERNAL_PARTITIONS = 3;

function replicatedSettings(brokerCount: number): string[] {
  return [
    `default.replication.factor=${brokerCount}`,
    "min.insync.replicas=2",
    `offsets.topic.replication.factor=${brokerCount}`,
    `transaction.state.log.replication.factor=${brokerCount}`,
    "group.initial.rebalance.delay.ms=0",
  ];
}

/** Starts one side of a comparison: kq's brokers with its coordinator, or Apache Kafka's with ZooKeeper. */
export function startThreeBrokers(
  { name, directory, kq, classPath = "", settings = {}, directoryCount }: {
    readonly name: BrokerKind;
    readonly directory: string;
    /** kq's executable. */
    readonly kq: string;
    /** Apache Kafka's class path. */
    readonly classPath?: string;
    readonly settings?: Properties;
    readonly directoryCount?: number;
  },
): Promise<BrokerCluster> {
  return BrokerCluster.start({
    directory,
    directoryCount,
    brokerCount: BROKER_COUNT,
    kq: [kq],
    ...name === "kafka" && {
      coordinator: "zookeeper",
      apache: { count: BROKER_COUNT, classPath, jvmFlags: [] },
    },
    overrides: [
      ...replicatedSettings(BROKER_COUNT),
      ...Object.entries(settings).map((pair) => pair.join("=")),
    ],
    problem: console.error,
  });
}

/** Starts kq's coordinator for brokers that change their kind. They are stopped, and Apache Kafka at first. */
export function openMixedCluster(
  { directory, classPath, brokerCount, problem }: {
    readonly directory: string;
    readonly classPath: string;
    readonly brokerCount: number;
    readonly problem: (text: string) => void;
  },
): Promise<BrokerCluster> {
  return BrokerCluster.open({
    directory,
    brokerCount,
    chroot: "/kafka",
    apache: { count: brokerCount, classPath, jvmFlags: SMALL_JVM },
    overrides: [
      ...replicatedSettings(brokerCount),
      "zookeeper.session.timeout.ms=10000",
      `offsets.topic.num.partitions=${INTERNAL_PARTITIONS}`,
      `transaction.state.log.num.partitions=${INTERNAL_PARTITIONS}`,
      "transaction.state.log.min.isr=2",
      "log.index.size.max.bytes=100000",
    ],
    problem,
  });
}
