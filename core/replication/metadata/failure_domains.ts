// Failure domains: the brokers of one rack or, if racks are unknown, of one machine.
//
// A machine is identified by the host names of its brokers' listeners. Brokers behind
// one load balancer look like one machine; since all of them do, they are placed as if
// on separate machines, except for those that `brokers.per.machine` runs from one file.

import {
  BROKER_ID_STEP,
  PORT_STEP,
} from "../../platform/config/broker/machine_steps.ts";

export interface BrokerPlaces {
  readonly kind: "rack" | "machine";
  /** By broker id: a string that is equal for the brokers of one failure domain. */
  readonly of: ReadonlyMap<number, string>;
  /** The same text for brokers that run from one file, by their ids. */
  readonly nodeOf: ReadonlyMap<number, string>;
}

/** What decides a broker's failure domain. */
export interface PlacedBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly endpoints: readonly {
    readonly host: string;
    readonly port: number;
  }[];
}

export function placesOf(brokers: readonly PlacedBroker[]): BrokerPlaces {
  const byId = (keyOf: (broker: PlacedBroker) => string) =>
    new Map(brokers.map((broker) => [broker.id, keyOf(broker)]));
  const nodeOf = byId(nodeKey);
  const hasSharedNodes = new Set(nodeOf.values()).size < brokers.length;
  // With only some racks known, none is taken into account, as in Kafka.
  const racks = new Set(brokers.map(({ rack }) => rack));
  if (racks.has(null) || (racks.size === 1 && hasSharedNodes)) {
    const hasOneHost = new Set(brokers.map(hostsOf)).size === 1;
    const of = hasSharedNodes && hasOneHost ? nodeOf : byId(hostsOf);
    return { kind: "machine", of, nodeOf };
  }
  return { kind: "rack", of: byId(({ rack }) => rack!), nodeOf };
}

/** Over how many failure domains and nodes brokers are spread. One without a node counts by itself. */
export function spreadOf(
  brokers: readonly {
    readonly id: number;
    readonly domain: string;
    readonly node?: string;
  }[],
): [domainCount: number, nodeCount: number] {
  return [
    new Set(brokers.map(({ domain }) => domain)).size,
    new Set(brokers.map(({ id, node }) => node ?? id)).size,
  ];
}

/** The brokers that start and stop together, because they run from one file; each group sorted by id. */
export function nodesOf<T extends PlacedBroker>(brokers: readonly T[]): T[][] {
  return [
    ...Map.groupBy(brokers.toSorted((a, b) => a.id - b.id), nodeKey).values(),
  ];
}

/** The address and id of the node's first broker. Ids alone could match by chance. */
function nodeKey(broker: PlacedBroker): string {
  const index = Math.floor(broker.id / BROKER_ID_STEP);
  const firstPort = Math.min(...broker.endpoints.map(({ port }) => port)) -
    index * PORT_STEP;
  return `${hostsOf(broker)} ${firstPort} ${broker.id % BROKER_ID_STEP}`;
}

function hostsOf({ endpoints }: PlacedBroker): string {
  const hosts = new Set(endpoints.map(({ host }) => host.toLowerCase()));
  return [...hosts].sort().join();
}
