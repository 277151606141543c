// Tracks which brokers of a cluster lack some features, including offline ones: clients
// must not be offered features that such a broker will reject when it returns. A broker
// that sees one records it in a znode, for brokers that start while it is offline.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { BrokerImage, ClusterImage } from "./cluster_image.ts";

const PARENT = "/admin";

/** A kind of broker that lacks features. */
interface BrokerKind {
  /** The name of the znode that records such a broker, without its id. */
  readonly prefix: string;
  readonly matches: (broker: BrokerImage) => boolean;
}

/** The feature that a broker registers if it coordinates streams groups. */
export const STREAMS_FEATURE = "streams.version";

export const APACHE_KAFKA: BrokerKind = {
  prefix: "kq_foreign_broker_",
  matches: ({ isKq }) => isKq !== true,
};

/** kq up to 0.12.0. */
export const WITHOUT_STREAMS_GROUPS: BrokerKind = {
  prefix: "kq_broker_without_streams_groups_",
  matches: ({ isKq, features }) =>
    isKq === true && !(STREAMS_FEATURE in features),
};

export class LimitedBrokers {
  readonly #kind: BrokerKind;
  readonly #znodes: ZnodeClient;
  readonly #ids = new Set<number>();

  constructor(znodes: ZnodeClient, kind: BrokerKind) {
    this.#kind = kind;
    this.#znodes = znodes;
  }

  /** Reads what other brokers have recorded. */
  async read(): Promise<void> {
    const { names } = await this.#znodes.children(PARENT);
    for (const name of names) {
      if (name.startsWith(this.#kind.prefix)) {
        this.#ids.add(Number(name.slice(this.#kind.prefix.length)));
      }
    }
  }

  /** Records the currently registered brokers. */
  async meet({ brokers }: ClusterImage): Promise<void> {
    const writes: Promise<unknown>[] = [];
    for (const broker of brokers.values()) {
      const { id } = broker;
      const isUpgraded = !this.#kind.matches(broker);
      if (isUpgraded !== this.#ids.has(id)) continue;
      const path = `${PARENT}/${this.#kind.prefix}${id}`;
      if (isUpgraded) this.#ids.delete(id);
      else this.#ids.add(id);
      writes.push(this.#znodes.multi([
        isUpgraded
          ? { kind: "delete", path, version: -1 }
          : { kind: "create", path, data: null, mode: "persistent" },
      ]));
    }
    // All brokers write the same data, so one successful write is enough.
    await Promise.allSettled(writes);
  }

  /** Whether such a broker is registered, or has replicas to return to. */
  areIn({ brokers, topics }: ClusterImage): boolean {
    return this.#ids.values().some((id) =>
      brokers.has(id) ||
      topics.values().some(({ partitions }) =>
        partitions.some(({ replicas }) => replicas.includes(id))
      )
    );
  }
}
