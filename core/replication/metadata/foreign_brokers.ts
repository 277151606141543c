// Tracks which brokers of a cluster run Apache Kafka, including offline ones: clients
// must not be offered features that such a broker will reject when it returns. A broker
// that sees one records it in a znode, for brokers that start while it is offline.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { ClusterImage } from "./cluster_image.ts";

const PARENT = "/admin";
/** The name of the znode that records such a broker, without its id. */
const PREFIX = "kq_foreign_broker_";

export class ForeignBrokers {
  readonly #znodes: ZnodeClient;
  readonly #ids = new Set<number>();

  constructor(znodes: ZnodeClient) {
    this.#znodes = znodes;
  }

  /** Reads what other brokers have recorded. */
  async read(): Promise<void> {
    const { names } = await this.#znodes.children(PARENT);
    for (const name of names) {
      if (name.startsWith(PREFIX)) {
        this.#ids.add(Number(name.slice(PREFIX.length)));
      }
    }
  }

  /** Records the currently registered brokers. */
  async meet({ brokers }: ClusterImage): Promise<void> {
    const writes: Promise<unknown>[] = [];
    for (const broker of brokers.values()) {
      const { id } = broker;
      const isUpgraded = broker.isKq === true;
      if (isUpgraded !== this.#ids.has(id)) continue;
      const path = `${PARENT}/${PREFIX}${id}`;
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
