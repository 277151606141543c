// Computes the control requests that a broker needs, given the state it has already
// acknowledged. Timers and sockets are elsewhere.
//
//   brokers ─► leaders and followers ─► metadata ─► replicas to delete
//
// The order matters: a follower ignores a leader that it does not know yet, and a
// client that is sent to a leader must find one there. But a broker that knows nothing
// gets the metadata first, because until then it reports its clients' topics as
// unknown. Images share unchanged parts, so only objects that differ by identity are
// compared.
//
// Source: observed: the order of Apache Kafka 3.9.1's controller; KAFKA-4443.

import {
  type ClusterImage,
  NO_LEADER,
  type PartitionImage,
  type TopicImage,
} from "../../metadata/cluster_image.ts";

/** The state that the controller sends to brokers. */
export interface ControlState {
  readonly image: ClusterImage;
  /** Names of topics that are being deleted. */
  readonly deleted: ReadonlySet<string>;
}

/** Some partitions of a topic. */
export interface TopicPart {
  readonly topic: TopicImage;
  readonly partitions: readonly PartitionImage[];
}

export interface ReplicaStop {
  readonly topic: string;
  readonly index: number;
  readonly leaderEpoch: number;
}

/** One request; its content replaces the broker's previous state. */
export type ControlRequest =
  | { readonly kind: "leaders"; readonly topics: readonly TopicPart[] }
  | {
    readonly kind: "metadata";
    readonly topics: readonly TopicPart[];
    /** The topics that are deleted rather than changed. */
    readonly ended: readonly TopicImage[];
  }
  | { readonly kind: "stop"; readonly replicas: readonly ReplicaStop[] };

/** Sent as the leader epoch: the topic is being deleted. */
const EPOCH_OF_DELETED = -2;

/**
 * The requests to send to a broker, in order.
 *
 * @param acknowledged The state that the broker has acknowledged; `null` for none.
 * @param mustRespond Whether the broker must report the state of each of its replicas
 * again.
 */
export function controlRequestsFor(
  brokerId: number,
  acknowledged: ControlState | null,
  now: ControlState,
  mustRespond = false,
): ControlRequest[] {
  const changed = changedPartitions(acknowledged, now);
  const led = mustRespond ? changedPartitions(null, now) : changed;
  const leaders = partsOf(
    led,
    (partition, topic) =>
      partition.leaderEpoch >= 0 && partition.replicas.includes(brokerId) &&
      (mustRespond ||
        partition.leaderEpoch !==
          controlStateOf(acknowledged, topic, partition)?.leaderEpoch),
  );
  const ended = [...now.image.topics.values()].filter(({ name }) =>
    now.deleted.has(name) && acknowledged?.deleted.has(name) !== true
  );
  const stops = [
    ...leftReplicas(brokerId, acknowledged, changed),
    ...ended.flatMap((topic) => stopsOf(brokerId, topic)),
  ];
  const orders: ControlRequest[] = [];
  const areBrokersNews = acknowledged?.image.brokers !== now.image.brokers;
  const metadata = partsOf(changed, ({ leaderEpoch }) => leaderEpoch >= 0);
  const all: ControlRequest = { kind: "metadata", topics: metadata, ended };
  const isAllFirst = acknowledged === null ||
    (areBrokersNews && leaders.length === 0);
  if (isAllFirst) orders.push(all);
  else if (areBrokersNews) {
    orders.push({ kind: "metadata", topics: [], ended: [] });
  }
  if (leaders.length > 0) orders.push({ kind: "leaders", topics: leaders });
  if (!isAllFirst && (metadata.length > 0 || ended.length > 0)) {
    orders.push(all);
  }
  if (stops.length > 0) orders.push({ kind: "stop", replicas: stops });
  return orders;
}

/**
 * The partitions that differ from what was sent, except in topics that are being
 * deleted.
 */
function changedPartitions(
  acknowledged: ControlState | null,
  now: ControlState,
): TopicPart[] {
  if (acknowledged?.image.topics === now.image.topics) return [];
  const changed: TopicPart[] = [];
  for (const topic of now.image.topics.values()) {
    if (now.deleted.has(topic.name)) continue;
    if (acknowledged?.image.topicsById.get(topic.topicId) === topic) continue;
    const partitions = topic.partitions.filter((partition) =>
      controlStateOf(acknowledged, topic, partition) !== partition
    );
    changed.push({ topic, partitions });
  }
  return changed;
}

function controlStateOf(
  acknowledged: ControlState | null,
  { topicId }: TopicImage,
  { index }: PartitionImage,
): PartitionImage | undefined {
  return acknowledged?.image.topicsById.get(topicId)?.partitions[index];
}

function partsOf(
  parts: readonly TopicPart[],
  isWanted: (partition: PartitionImage, topic: TopicImage) => boolean,
): TopicPart[] {
  return parts.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.filter((each) => isWanted(each, topic)),
  })).filter(({ partitions }) => partitions.length > 0);
}

/** The replicas that were reassigned away from the broker. */
function leftReplicas(
  brokerId: number,
  acknowledged: ControlState | null,
  changed: readonly TopicPart[],
): ReplicaStop[] {
  return changed.flatMap(({ topic, partitions }) =>
    partitions.filter((partition) =>
      !partition.replicas.includes(brokerId) &&
      controlStateOf(acknowledged, topic, partition)?.replicas.includes(
        brokerId,
      )
    ).map(({ index, leaderEpoch }) => ({
      topic: topic.name,
      index,
      leaderEpoch,
    }))
  );
}

function stopsOf(
  brokerId: number,
  { name, partitions }: TopicImage,
): ReplicaStop[] {
  return partitions.filter(({ replicas }) => replicas.includes(brokerId))
    .map(({ index }) => ({
      topic: name,
      index,
      leaderEpoch: EPOCH_OF_DELETED,
    }));
}

/** The leaders of these partitions. */
export function leadersIn(parts: readonly TopicPart[]): Set<number> {
  const leaders = new Set(
    parts.flatMap(({ partitions }) => partitions.map(({ leader }) => leader)),
  );
  leaders.delete(NO_LEADER);
  return leaders;
}
