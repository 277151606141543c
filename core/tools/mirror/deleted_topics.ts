// Removes the state store's entries of topics that were deleted on both clusters.

import { knownTopic, refresh } from "../../client/topic_lookups.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import type { FlowClients } from "./clients.ts";
import type { StateStore } from "./state_store.ts";

/** Far longer than a broker's metadata can lag. */
const MISSING_MS = 10 * MINUTE_MS;

export class DeletedTopicEntries {
  readonly #clients: FlowClients;
  readonly #store: StateStore;
  /** Since when neither cluster has listed each topic, by the wall clock. */
  #missingSinceMs = new Map<string, number>();

  constructor(clients: FlowClients, store: StateStore) {
    this.#clients = clients;
    this.#store = store;
  }

  /** Call it regularly, while the clients have fresh metadata of all topics. */
  async remove(selection: string): Promise<void> {
    const { source, target, host, flow: { names } } = this.#clients;
    const nowMs = host.clock.wallMs();
    // A promotion outlasts its topic, so that a topic that users recreate is left alone.
    const missing = this.#store.ownedBy(selection).filter((topic) =>
      knownTopic(source, topic) === null &&
      knownTopic(target, names.copyOf(topic)) === null &&
      !this.#store.wasPromoted(topic)
    );
    this.#missingSinceMs = new Map(
      missing.map((topic) => [topic, this.#missingSinceMs.get(topic) ?? nowMs]),
    );
    const due = missing.filter((topic) =>
      nowMs - this.#missingSinceMs.get(topic)! >= MISSING_MS
    );
    if (due.length === 0) return;
    // A topic that ACLs hide is not listed either, but a request by name tells the difference.
    await this.#store.read();
    await refresh(target, due.map((topic) => names.copyOf(topic)));
    const deleted = due.filter((topic) =>
      target.cluster.metadata.topics.get(names.copyOf(topic))?.error
        ?.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
    );
    for (const topic of due) this.#missingSinceMs.delete(topic);
    await this.#store.removeTopics(new Set(deleted));
  }
}
