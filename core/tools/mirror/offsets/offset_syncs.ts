// Writes offset syncs to MirrorMaker 2's topic. They are only for its tools: no record
// waits for them, and kq never reads them.

import type { FlowClients } from "../clients.ts";
import { encodeOffsetSync, type OffsetSync } from "./mm2_records.ts";
import { emit } from "../sink/producing.ts";

/** The maximum number of queued syncs; older ones are dropped. */
const WAITING_MAX = 20_000;

export class OffsetSyncs {
  readonly #clients: FlowClients;
  #waiting: OffsetSync[] = [];

  constructor(clients: FlowClients) {
    this.#clients = clients;
  }

  add(sync: OffsetSync): void {
    if (this.#waiting.push(sync) > WAITING_MAX) {
      this.#waiting.splice(0, WAITING_MAX / 2);
    }
  }

  async emit(): Promise<void> {
    const { source, target, flow: { config, names } } = this.#clients;
    const syncs = this.#waiting.splice(0);
    if (syncs.length === 0 || !config["emit.offset-syncs.enabled"]) return;
    const admin = config["offset-syncs.topic.location"] === "source"
      ? source
      : target;
    const topic = {
      name: names.offsetSyncs,
      replicas: config["offset-syncs.topic.replication.factor"],
    };
    await emit(admin, topic, syncs.map(encodeOffsetSync)).catch((error) => {
      this.#waiting = [...syncs, ...this.#waiting].slice(-WAITING_MAX);
      throw error;
    });
  }
}
