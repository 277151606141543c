// The MBeans used for alerting: offline partitions, partitions with too small an ISR,
// and the controller.
//
// Source: Kafka documentation, "Monitoring".

import type { PartitionImage } from "../../replication/metadata/cluster_image.ts";
import {
  type MbeanRow,
  only,
  Rows,
  subjects,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import type { Broker } from "../api/broker.ts";
import type {
  Leadership,
  Partition,
} from "../../replication/replicas/partition.ts";
import { reachesQuorum } from "./voter_mbeans.ts";
import { minIsrInForce } from "../../platform/config/broker/replication_defaults.ts";

export function replicaRows(broker: Broker): MbeanRow[] {
  return [
    ...controllerRows(broker),
    ...managerRows(broker),
    ...partitionRows(broker),
    ...fetcherRows(broker),
  ];
}

/** As in Apache Kafka, only the controller counts; all other brokers report 0. */
function controllerRows(broker: Broker): MbeanRow[] {
  const { cluster, metrics } = broker;
  const here = (read: () => number) => () => cluster.isController ? read() : 0;
  const count = (test: (partition: PartitionImage) => boolean) =>
    here(() =>
      sumOf(
        cluster.image.topics.values(),
        ({ partitions }) => sumOf(partitions, test),
      )
    );
  const isLed = ({ leader }: PartitionImage) =>
    cluster.image.brokers.has(leader);
  return [
    ...new Rows("kafka.controller:type=KafkaController", only(null)).gauges({
      int: {
        ActiveControllerCount: here(() => Number(reachesQuorum(broker))),
        ActiveBrokerCount: here(() => cluster.image.brokers.size),
        GlobalTopicCount: here(() => cluster.image.topics.size),
        GlobalPartitionCount: count(() => true),
        OfflinePartitionsCount: count((each) => !isLed(each)),
        PreferredReplicaImbalanceCount: count((each) =>
          isLed(each) && each.leader !== each.replicas[0]
        ),
        // With a coordinator, a broker is registered or gone.
        FencedBrokerCount: () => 0,
      },
    }),
    ...new Rows("kafka.controller:type=ControllerStats", only(null))
      .meters("elections", {
        UncleanLeaderElectionsPerSec: () => metrics.uncleanElections,
      }).timers({ LeaderElectionRateAndTimeMs: () => metrics.elections }),
  ];
}

/** Only the leader reports the state of a partition. */
const STATES = {
  UnderReplicated: (each: Partition) =>
    Number(each.isLeader && isUnderReplicated(each.leadership)),
  UnderMinIsr: (each: Partition) =>
    Number(each.isLeader && inSyncBeyondMin(each) < 0),
  AtMinIsr: (each: Partition) =>
    Number(each.isLeader && inSyncBeyondMin(each) === 0),
};

function managerRows(
  { partitions, metrics: { replication } }: Broker,
): Iterable<MbeanRow> {
  const sum = (amountOf: (partition: Partition) => number | boolean) => () =>
    sumOf(partitions, amountOf);
  return new Rows("kafka.server:type=ReplicaManager", only(null)).gauges({
    int: {
      PartitionCount: sum(({ isReplica }) => isReplica),
      LeaderCount: sum(({ isLeader }) => isLeader),
      OfflineReplicaCount: sum(({ isReplica, log }) =>
        isReplica && log === null
      ),
      UnderReplicatedPartitions: sum(STATES.UnderReplicated),
      UnderMinIsrPartitionCount: sum(STATES.UnderMinIsr),
      AtMinIsrPartitionCount: sum(STATES.AtMinIsr),
      ReassigningPartitions: sum(({ isLeader, leadership }) =>
        isLeader && (leadership.adding?.length ?? 0) > 0
      ),
      ProducerIdCount: sum(({ log }) => log?.producers.count ?? 0),
    },
  })
    .meters("shrinks", { IsrShrinksPerSec: () => replication.isrShrinks })
    .meters("expands", { IsrExpandsPerSec: () => replication.isrExpands })
    .meters("failedUpdates", {
      FailedIsrUpdatesPerSec: () => replication.failedIsrUpdates,
    });
}

/** The tags of per-partition MBeans. */
export const PARTITION_TAGS = {
  topic: (each: { readonly topic: string }) => each.topic,
  partition: (each: { readonly partition: number }) => each.partition,
};

function partitionRows({ partitions }: Broker): Iterable<MbeanRow> {
  const held = subjects<Partition>(
    () => Iterator.from(partitions).filter(({ isReplica }) => isReplica),
    PARTITION_TAGS,
    ([topic, index]) => {
      const found = partitions.find(topic, Number(index));
      return found?.isReplica ? found : undefined;
    },
  );
  return new Rows("kafka.cluster:type=Partition", held).gauges({
    int: {
      ...STATES,
      InSyncReplicasCount: ({ isLeader, leadership }) =>
        isLeader ? leadership.isr.length : 0,
      ReplicasCount: ({ isLeader, leadership }) =>
        isLeader ? leadership.replicas.length : 0,
    },
    long: {
      LastStableOffsetLag: ({ log }) =>
        log === null ? 0 : log.highWatermark - log.lastStableOffset,
    },
  });
}

function fetcherRows(
  { partitions, metrics: { replication } }: Broker,
): Iterable<MbeanRow> {
  const followed = () =>
    Iterator.from(partitions).filter(({ isLeader, isReplica, leadership }) =>
      !isLeader && isReplica && leadership.leaderId >= 0
    );
  const fetchers = subjects(() => ["Replica"], { clientId: (name) => name });
  return new Rows("kafka.server:type=ReplicaFetcherManager", fetchers).gauges({
    long: {
      MaxLag: () =>
        followed().reduce(
          (most, each) => Math.max(most, replication.lags.get(each) ?? 0),
          0,
        ),
    },
    double: {
      MinFetchRate: () => {
        const leaders = new Set(
          followed().map(({ leadership }) => leadership.leaderId),
        );
        const rates = Array.from(
          leaders,
          (id) => replication.fetches.get(id)?.oneMinuteRate ?? 0,
        );
        return rates.length === 0 ? 0 : Math.min(...rates);
      },
    },
  });
}

/** Replicas that a reassignment adds do not count until they are in sync. */
export function isUnderReplicated(
  { replicas, adding = [], isr }: Leadership,
): boolean {
  return isr.length < replicas.length - adding.length;
}

/** As in Apache Kafka, the minimum is capped at the number of replicas. */
function inSyncBeyondMin({ leadership, log }: Partition): number {
  const wanted = log ? minIsrInForce(log.config, leadership) : 1;
  return leadership.isr.length - Math.min(wanted, leadership.replicas.length);
}
