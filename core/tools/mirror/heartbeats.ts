// MirrorMaker 2's heartbeats. An application may have a topic of the same name, so the
// topic's records decide whose it is.

import type { FlowClients, Role } from "./clients.ts";
import { knownNames, knownTopic, spansOf } from "../../client/topic_lookups.ts";
import { HEARTBEATS } from "./names.ts";
import {
  ensureTopic,
  OWN_TOPIC_SETTINGS,
  writeRecords,
} from "./sink/producing.ts";
import { encodeHeartbeat, isHeartbeat } from "./offsets/mm2_records.ts";
import { StaleState } from "./topic_errors.ts";
import { recordsFrom } from "../../client/batches/fetch_batches.ts";
import { orThrow } from "../inventory/read_errors.ts";
import { readSettings } from "../inventory/topics.ts";

export class Heartbeats {
  readonly #clients: FlowClients;
  /** Whether a topic holds heartbeats, by cluster, name and id. */
  readonly #known = new Map<string, boolean>();

  constructor(clients: FlowClients) {
    this.#clients = clients;
  }

  /** Updates the flow's `heartbeatUses` from the cached metadata of both clusters. */
  async classify(): Promise<void> {
    const { source, target, flow: { names } } = this.#clients;
    const prefixed = new Set(
      knownNames(target)
        .filter((name) =>
          name.startsWith(names.prefix) && knownTopic(source, name) === null
        )
        .map((name) => name.slice(names.prefix.length)),
    );
    for (const topic of new Set([...knownNames(source), ...prefixed])) {
      if (!names.isNamedHeartbeats(topic)) continue;
      const isMirrors = await (knownTopic(source, topic) === null
        ? this.#holdsHeartbeats("target", names.prefix + topic)
        : this.#holdsHeartbeats("source", topic))
        // A topic that cannot be read must not block the others.
        .catch(() =>
          topic === HEARTBEATS && prefixed.has(topic)
        );
      names.heartbeatUses.set(
        topic,
        isMirrors ? "mirror" : prefixed.has(topic) ? "prefixed" : "application",
      );
    }
  }

  /** Writes one heartbeat. @returns False if an application's topic prevents that. */
  async emit(role: Role): Promise<boolean> {
    const { host, flow, [role]: admin } = this.#clients;
    const { config, names, given } = role === "target" ? flow : flow.back;
    // A migration leaves the name to applications, unless the user asks for heartbeats.
    const isWanted = !(flow.config["mirror.all"] && names.keepsNames) ||
      given.has("emit.heartbeats.enabled");
    if (knownTopic(admin, HEARTBEATS) === null) {
      if (!isWanted) return true;
      if (
        flow.names.copyOf(HEARTBEATS) === HEARTBEATS &&
        flow.names.heartbeatUses.has(HEARTBEATS)
      ) {
        return false;
      }
      const isCreated = await ensureTopic(admin, {
        name: HEARTBEATS,
        replicas: config["heartbeats.topic.replication.factor"],
      });
      // The cluster may have rejected the settings by which an empty topic is recognized.
      if (isCreated) this.#known.set(this.#keyOf(role, HEARTBEATS), true);
    }
    if (!await this.#holdsHeartbeats(role, HEARTBEATS)) return !isWanted;
    const from = role === "target" ? flow.source : flow.target;
    await writeRecords(admin.cluster, { topic: HEARTBEATS, partition: 0 }, [
      encodeHeartbeat(from.alias, flow[role].alias, host.clock.wallMs()),
    ]);
    return true;
  }

  #keyOf(role: Role, name: string): string {
    return `${role} ${name} ${knownTopic(this.#clients[role], name)?.topicId}`;
  }

  async #holdsHeartbeats(role: Role, name: string): Promise<boolean> {
    const admin = this.#clients[role], topic = knownTopic(admin, name);
    const key = this.#keyOf(role, name);
    if (this.#known.has(key)) return this.#known.get(key)!;
    if (topic === null || topic.partitions.some(({ leader }) => leader < 0)) {
      throw new StaleState(`${name} has no leader`);
    }
    const spans = await spansOf(admin, topic.partitions, "read_committed");
    // Mirrors write to partition 0, so an application's records show first in the others.
    for (const [partition, { start, end }] of [...spans.entries()].reverse()) {
      const place = { topic: name, partition, offset: start };
      const { value } = await recordsFrom(admin.cluster, place, end).next();
      if (!value) continue;
      this.#known.set(key, value.records.every(isHeartbeat));
      return this.#known.get(key)!;
    }
    const { all } = orThrow((await readSettings(admin, [name]))[0]);
    return Object.entries(OWN_TOPIC_SETTINGS).every(([key, value]) =>
      all.get(key) === value
    );
  }
}
