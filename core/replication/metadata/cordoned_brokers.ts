// Chooses the brokers that get new replicas, from the cluster image. A broker with a full disk
// is chosen only if there are too few others, or for its failure domain.

import {
  CORDONED_KEY,
  isCordonedDirectory,
} from "../../platform/config/broker/cordoned_directories.ts";
import {
  BROKER_ID_STEP,
  portOf,
} from "../../platform/config/broker/machine_brokers.ts";
import type { ClusterImage, RegisteredBroker } from "./cluster_image.ts";
import {
  nodeKey,
  nodeLookup,
  nodesOf,
  placesOf,
  spreadOf,
} from "./failure_domains.ts";
import {
  type BrokerStatus,
  canTakeReplicas,
  nodeCountOf,
  placementCandidates,
} from "./broker_eligibility.ts";
import { isDrained, removedBrokers } from "./broker_marks.ts";

type Brokers = Pick<
  ClusterImage,
  "brokers" | "brokerConfigs" | "brokerDefaultConfig" | "topics"
>;

/** What placement depends on besides the image. */
export interface PlacementFacts {
  readonly isDiskFull?: (brokerId: number) => boolean;
  /** The registered brokers that are not in the image. */
  readonly offline?: readonly RegisteredBroker[];
}

/** Whether `cordoned.log.dirs` covers all log directories of a broker. */
export function isFullyCordoned(
  { brokerConfigs }: Brokers,
  { id, directories }: RegisteredBroker,
): boolean {
  if (directories === undefined) return false;
  const entries =
    brokerConfigs.get(id)?.get(CORDONED_KEY)?.split(",").map((entry) =>
      entry.trim()
    ).filter((entry) => entry !== "") ?? directories.cordoned;
  return directories.paths.every((path) => isCordonedDirectory(entries, path));
}

export function hasReplicas({ topics }: Brokers, brokerId: number): boolean {
  for (const { partitions } of topics.values()) {
    if (partitions.some(({ replicas }) => replicas.includes(brokerId))) {
      return true;
    }
  }
  return false;
}

export function statusOf(
  image: Brokers,
  broker: RegisteredBroker,
): BrokerStatus {
  const { id } = broker;
  const isOnline = image.brokers.has(id);
  return {
    id,
    node: nodeKey(broker),
    isOnline,
    isRemoved: removedBrokers(image).has(id),
    isDrained: isDrained(image, id),
    isCordoned: isFullyCordoned(image, broker),
    isGone: !isOnline && !hasReplicas(image, id),
  };
}

/** The brokers to choose replicas from. They can be fewer than the replication factor. */
export function openBrokers(
  image: Brokers,
  replicationFactor: number,
  { isDiskFull = () => false, offline = [] }: PlacementFacts = {},
): RegisteredBroker[] {
  const withStatus = (broker: RegisteredBroker) => ({
    ...statusOf(image, broker),
    broker,
  });
  const live = [...image.brokers.values()].map(withStatus);
  // The status of an offline broker can take a scan of all partitions.
  const needsOffline =
    nodeCountOf(live.filter((each) => canTakeReplicas(each))) <
      replicationFactor;
  const ranked = placementCandidates(
    needsOffline ? [...live, ...offline.map(withStatus)] : live,
    replicationFactor,
  );
  const candidates = ranked.map(({ broker }) => broker);
  const { of, nodeOf } = placesOf(candidates, image.brokers.values());
  const placeOf = ({ id }: RegisteredBroker) => ({
    id,
    domain: of.get(id)!,
    node: nodeOf.get(id),
  });
  const scoreOf = (chosen: readonly RegisteredBroker[]): number =>
    [chosen.length, ...spreadOf(chosen.map(placeOf))]
      .reduce((sum, count) => sum + Math.min(count, replicationFactor), 0);
  // These replicas cannot be in the ISR, so a partition gets as few as possible.
  const avoided = [
    ...ranked.filter(({ isGone }) => isGone),
    ...ranked.filter(({ isOnline, isGone }) => !isOnline && !isGone),
    ...ranked.filter(({ id, isOnline }) => isOnline && isDiskFull(id)),
  ];
  const usable = new Set(
    ranked.filter((each) => !avoided.includes(each)).map(({ node }) => node),
  );
  // A node that is needed although none of its brokers is usable spreads its replicas over all of them.
  const groups = Map.groupBy(
    avoided,
    ({ id, node }) => usable.has(node) ? id : node,
  );
  let chosen = candidates;
  for (const group of groups.values()) {
    const others = chosen.filter(({ id }) =>
      !group.some((each) => each.id === id)
    );
    if (scoreOf(others) === scoreOf(chosen)) chosen = others;
  }
  return chosen;
}

/**
 * Stand-ins for the brokers of offline nodes, for a cluster that keeps no registration of an
 * offline broker. They are known from their replicas, and only if nodes run several brokers.
 */
export function brokersOfOfflineNodes(image: Brokers): RegisteredBroker[] {
  return nodesOf([...image.brokers.values()]).length === image.brokers.size
    ? []
    : offlineReplicaHolders(image);
}

/** Stand-ins for the brokers that have replicas, and whose nodes are offline. */
export function offlineReplicaHolders(image: Brokers): RegisteredBroker[] {
  const online = [...image.brokers.values()].map((broker) => ({
    id: broker.id,
    node: nodeKey(broker),
  }));
  const nodeOf = nodeLookup(online);
  const holders = new Set(
    image.topics.values().flatMap(({ partitions }) => partitions)
      .flatMap(({ replicas }) => replicas),
  );
  return [...holders].filter((id) =>
    online.every(({ node }) => node !== nodeOf(id))
  ).map((id) => ({
    id,
    endpoints: [{
      listener: "",
      securityProtocol: "",
      host: nodeOf(id),
      port: portOf(1, Math.floor(id / BROKER_ID_STEP)),
    }],
    rack: null,
    features: {},
  }));
}
