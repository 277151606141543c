// Failure domains: the brokers of one rack or, if racks are unknown, of one machine.
//
// A machine is identified by the host names of its brokers' listeners. Brokers behind
// one load balancer look like one machine; since all of them do, they are placed as if
// on separate machines.

export interface BrokerPlaces {
  readonly kind: "rack" | "machine";
  /** The same text for brokers of one place, by their ids. */
  readonly of: ReadonlyMap<number, string>;
}

/** What decides a broker's failure domain. */
export interface PlacedBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly endpoints: readonly { readonly host: string }[];
}

export function placesOf(brokers: readonly PlacedBroker[]): BrokerPlaces {
  // With only some racks known, none is taken into account, as in Kafka.
  const hasRacks = brokers.every(({ rack }) => rack !== null);
  return {
    kind: hasRacks ? "rack" : "machine",
    of: new Map(brokers.map((broker) => [
      broker.id,
      hasRacks ? broker.rack! : machineOf(broker),
    ])),
  };
}

function machineOf({ endpoints }: PlacedBroker): string {
  const hosts = new Set(endpoints.map(({ host }) => host.toLowerCase()));
  return [...hosts].sort().join();
}
