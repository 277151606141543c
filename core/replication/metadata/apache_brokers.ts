// Tracks which brokers of a cluster run Apache Kafka, including offline ones: clients
// must not be offered features that such a broker will reject when it returns. A broker
// that sees one records it in a znode, for brokers that start while it is offline.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type { ClusterImage } from "./cluster_image.ts";

const PARENT = "/admin";
const PREFIX = "kq_foreign_broker_";

export class ApacheBrokers {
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
    for (const { id, isKq = false } of brokers.values()) {
      if (isKq !== this.#ids.has(id)) continue;
      const path = `${PARENT}/${PREFIX}${id}`;
      if (isKq) this.#ids.delete(id);
      else this.#ids.add(id);
      writes.push(this.#znodes.multi([
        isKq
          ? { kind: "delete", path, version: -1 }
          : { kind: "create", path, data: null, mode: "persistent" },
      ]));
    }
    // All brokers write the same data, so one successful write is enough.
    await Promise.allSettled(writes);
  }

  /** Whether an Apache Kafka broker is registered, or has replicas to return to. */
  areIn({ brokers, topics }: ClusterImage): boolean {
    return this.#ids.values().some((id) =>
      brokers.has(id) ||
      topics.values().some(({ partitions }) =>
        partitions.some(({ replicas }) => replicas.includes(id))
      )
    );
  }
}
