// Failure domains: the brokers of one rack or, if racks are unknown, of one machine.
//
// A machine is identified by the host names of its brokers' listeners. Brokers behind
// one load balancer look like one machine; since all of them do, they are placed as if
// on separate machines, except for those that `brokers.per.machine` runs from one file.

import { BROKER_ID_STEP } from "../../platform/config/broker/machine_brokers.ts";

export interface BrokerPlaces {
  readonly kind: "rack" | "machine";
  /** The same text for brokers of one place, by their ids. */
  readonly of: ReadonlyMap<number, string>;
  /** The same by machine, also if there are racks. */
  readonly machineOf: ReadonlyMap<number, string>;
}

/** What decides a broker's failure domain. */
export interface PlacedBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly endpoints: readonly { readonly host: string }[];
}

export function placesOf(brokers: readonly PlacedBroker[]): BrokerPlaces {
  const nodes = nodesOf(brokers);
  const hasSharedNodes = nodes.length < brokers.length;
  const hasOneHost = new Set(brokers.map(hostsOf)).size === 1;
  const machineOf = new Map(brokers.map((broker) => [
    broker.id,
    hasSharedNodes && hasOneHost ? nodeOf(broker) : hostsOf(broker),
  ]));
  // With only some racks known, none is taken into account, as in Kafka.
  const racks = new Set(brokers.map(({ rack }) => rack));
  if (racks.has(null) || (racks.size === 1 && hasSharedNodes)) {
    return { kind: "machine", of: machineOf, machineOf };
  }
  return {
    kind: "rack",
    of: new Map(brokers.map(({ id, rack }) => [id, rack!])),
    machineOf,
  };
}

/** The brokers that start and stop together, because they run from one file; each group sorted by id. */
export function nodesOf<T extends PlacedBroker>(brokers: readonly T[]): T[][] {
  return [
    ...Map.groupBy(brokers.toSorted((a, b) => a.id - b.id), nodeOf).values(),
  ];
}

function nodeOf(broker: PlacedBroker): string {
  return `${hostsOf(broker)} ${broker.id % BROKER_ID_STEP}`;
}

function hostsOf({ endpoints }: PlacedBroker): string {
  const hosts = new Set(endpoints.map(({ host }) => host.toLowerCase()));
  return [...hosts].sort().join();
}
