// The state store: a flow's state on its target, in the compacted state topic
// `kq-mirror.SOURCE.internal`. Each of its partitions is a shard of the work, and holds
// the entries of that shard's topics.
//
//   key                     value, as JSON
//   topic NAME              why it is stopped, what was missed
//   promoted NAME           the end offsets at promotion, if offsets are translated
//   released NAME           true after a promotion, if offsets are kept
//   returning NAME          the divergence point, while records are added to the source
//   skipped NAME            the source's records that a failback left out of the mirror topic
//   offsets NAME N#SLOT     see `offset_map.ts`
//   groups NAME#GROUP       see `synced_offsets.ts`
//   owner NAME              the selection that mirrors it; see `membership.ts`
//   writers NAME#ID         see `writers.ts`
//   seen, seen#SELECTION    the source's state when it was last reached

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { partitionForKey } from "../../platform/base/murmur2.ts";
import { Serial } from "../../platform/base/serial.ts";
import type { Admin } from "../../client/admin.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { type Place, recordsFrom } from "../../client/batches/fetch_batches.ts";
import type { FlowClients } from "./clients.ts";
import type { KeyValue } from "./offsets/mm2_records.ts";
import { ensureTopic, writeRecords } from "./sink/producing.ts";
import { StaleState, TopicStoppedError } from "./topic_errors.ts";
import { knownTopic, spansOf } from "../../client/topic_lookups.ts";

/** Stored data depends on it. */
export const SHARD_COUNT = 8;

export function shardOf(topic: string): number {
  return partitionForKey(encodeUtf8(topic), SHARD_COUNT);
}

interface TopicNote {
  readonly stopped?: string;
  readonly missed?: string;
}

interface Seen {
  /** Missing in the entries of releases up to 0.10.0. */
  readonly selection?: string;
  readonly timeMs: number;
  /** The end offsets of topics that were ahead of their mirror topics. */
  readonly ends: readonly (readonly [topic: string, ends: readonly number[]])[];
}

export interface FailbackState {
  /** The offsets from which the mirror topic's records are copied back. */
  readonly starts: readonly number[];
  /** The source's records beyond the end of the mirror topic. */
  readonly tail: readonly (Place & { readonly end: number })[];
}

interface Skipped {
  readonly copyId: string;
  readonly ranges: FailbackState["tail"];
}

/** A key and its text; `null` deletes the key. */
export type Entry = readonly [key: string, text: string | null];

export function recordOf([key, text]: Entry): KeyValue {
  return {
    key: encodeUtf8(key),
    value: text === null ? null : encodeUtf8(text),
  };
}

export async function ensureStateTopic(
  { target, flow }: FlowClients,
): Promise<void> {
  const name = flow.names.stateTopic;
  await ensureTopic(target, {
    name,
    partitionCount: SHARD_COUNT,
    replicas: flow.config["offset.storage.replication.factor"],
  });
  const count = knownTopic(target, name)?.partitions.length ?? SHARD_COUNT;
  if (count >= SHARD_COUNT) return;
  throw new TopicStoppedError(
    `${name} has ${count} partitions at ${flow.target.alias}: give it ${SHARD_COUNT}, and cleanup.policy=compact`,
  );
}

/** The entries of one shard, as far as they have been read. */
export class StateStore {
  readonly place: TopicPartition;
  readonly #admin: Admin;
  readonly #reads = new Serial();
  /** By the key's part before `#`, then by the rest. */
  readonly #texts = new Map<string, Map<string, string>>();
  #offset = 0;
  #topicId: string | undefined;

  constructor(admin: Admin, topic: string, shard: number) {
    this.#admin = admin;
    this.place = { topic, partition: shard };
  }

  /** Reads the committed entries. */
  read(): Promise<void> {
    return this.#reads.run(async () => {
      const [{ start, end }] = await spansOf(
        this.#admin,
        [this.place],
        "read_committed",
      );
      const topicId = knownTopic(this.#admin, this.place.topic)?.topicId;
      if (end < this.#offset || topicId !== this.#topicId) {
        this.#texts.clear();
        this.#offset = 0;
        this.#topicId = topicId;
      }
      const from = { ...this.place, offset: Math.max(start, this.#offset) };
      for await (
        const { records } of recordsFrom(this.#admin.cluster, from, end)
      ) {
        for (const { key, value } of records) {
          if (key === null) continue;
          this.#apply([decodeUtf8Lossy(key), value && decodeUtf8Lossy(value)]);
        }
      }
      this.#offset = end;
    });
  }

  /** Reads all that was written, waiting for the markers of transactions that have ended. */
  async readAll(): Promise<void> {
    const { cluster } = this.#admin;
    const [{ end }] = await spansOf(this.#admin, [this.place]);
    const deadlineMs = cluster.deadline();
    for (let attempt = 1;; attempt++) {
      await this.read();
      if (this.#offset >= end) return;
      if (!await cluster.pause(attempt, deadlineMs)) {
        throw new StaleState(`a transaction is open in ${this.place.topic}`);
      }
    }
  }

  slots(subject: string): ReadonlyMap<string, string> {
    return this.#texts.get(subject) ?? new Map();
  }

  note(topic: string): TopicNote {
    return this.#value(`topic ${topic}`) ?? {};
  }

  async changeNote(topic: string, change: TopicNote): Promise<void> {
    const before = this.note(topic);
    const text = JSON.stringify({ ...before, ...change });
    if (text === JSON.stringify(before)) return;
    await this.write([[`topic ${topic}`, text === "{}" ? null : text]]);
  }

  /** `null` if it is not promoted; empty while it is being promoted. */
  promotedOffsets(topic: string): readonly number[] | null {
    return this.#value(`promoted ${topic}`);
  }

  setPromotedOffsets(
    topic: string,
    offsets: readonly number[] | null,
  ): Promise<void> {
    return this.write([[
      `promoted ${topic}`,
      offsets && JSON.stringify(offsets),
    ]]);
  }

  failback(topic: string): FailbackState | null {
    return this.#value(`returning ${topic}`);
  }

  setFailback(topic: string, failback: FailbackState): Promise<void> {
    return this.write([[`returning ${topic}`, JSON.stringify(failback)]]);
  }

  /** Whether the topic was promoted and has not failed back, even if it was deleted since. */
  wasPromoted(topic: string): boolean {
    return this.#value(`released ${topic}`) !== null ||
      this.promotedOffsets(topic) !== null;
  }

  /** Records promotions that only the topics' own settings show. */
  notePromoted(topics: readonly string[]): Promise<void> {
    return this.write(
      topics.filter((topic) => !this.wasPromoted(topic)).map((
        topic,
      ) => [`released ${topic}`, "true"]),
    );
  }

  clearPromotion(topic: string): Promise<void> {
    const keys = ["promoted", "released", "returning"].map((kind) =>
      `${kind} ${topic}`
    );
    return this.write(
      keys.filter((key) => this.#value(key) !== null).map((key) => [key, null]),
    );
  }

  skipped(topic: string, copyId: string): Skipped["ranges"] {
    const entry = this.#value<Skipped>(`skipped ${topic}`);
    return entry?.copyId === copyId ? entry.ranges : [];
  }

  setSkipped(topic: string, skipped: Skipped): Promise<void> {
    return this.write([[`skipped ${topic}`, JSON.stringify(skipped)]]);
  }

  owner(topic: string): string | null {
    return this.#value(`owner ${topic}`);
  }

  setOwner(topics: readonly string[], selection: string): Promise<void> {
    return this.write(
      topics.filter((topic) => this.owner(topic) !== selection).map((
        topic,
      ) => [`owner ${topic}`, JSON.stringify(selection)]),
    );
  }

  /** The topics that a selection has claimed. */
  ownedBy(selection: string): string[] {
    const prefix = "owner ";
    return this.#texts.keys().filter((subject) => subject.startsWith(prefix))
      .map((subject) => subject.slice(prefix.length))
      .filter((topic) => this.owner(topic) === selection).toArray();
  }

  /** Deletes all entries of topics. */
  async removeTopics(topics: ReadonlySet<string>): Promise<void> {
    const entries = [...this.#texts]
      .filter(([subject]) => topics.has(subject.split(" ")[1]))
      .flatMap(([subject, slots]) =>
        [...slots.keys()].map((slot): Entry => [
          slot === "" ? subject : `${subject}#${slot}`,
          null,
        ])
      );
    await this.write(entries);
  }

  /** The last observation of a process that mirrors the topic. */
  seen(topic: string): Seen | null {
    return this.allSeen.find(({ selection }) =>
      selection === undefined || selection === this.owner(topic)
    ) ?? null;
  }

  /** The newest first. */
  get allSeen(): Seen[] {
    return [...this.slots("seen").values()].map((text): Seen =>
      JSON.parse(text)
    ).sort((a, b) => b.timeMs - a.timeMs);
  }

  setSeen(seen: Seen, isGuest: boolean): Promise<void> {
    return this.write([[
      isGuest ? `seen#${seen.selection}` : "seen",
      JSON.stringify(seen),
    ]]);
  }

  async write(entries: readonly Entry[]): Promise<void> {
    await writeRecords(this.#admin.cluster, this.place, entries.map(recordOf));
    for (const entry of entries) this.#apply(entry);
  }

  #value<T>(key: string): T | null {
    return JSON.parse(this.slots(key).get("") ?? "null");
  }

  #apply([key, text]: Entry): void {
    const [subject, slot = ""] = key.split("#");
    const slots = this.#texts.get(subject) ?? new Map<string, string>();
    if (text !== null) this.#texts.set(subject, slots.set(slot, text));
    else if (slots.delete(slot) && slots.size === 0) {
      this.#texts.delete(subject);
    }
  }
}
