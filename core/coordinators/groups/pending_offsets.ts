// Offsets written by open transactions. They take effect when their transaction
// commits, unless a later record in the log applies by then: a plain commit, the commit
// of another transaction that ended first, or the offset's deletion.
//
// Source: KIP-98, KIP-447; observed on Kafka 3.9.

import type { RecordOf } from "./coordinator_record.ts";

type OffsetRecord = RecordOf<"offsetCommit">;

/** An offset written by an open transaction. */
interface PendingOffset {
  readonly key: OffsetRecord["key"];
  readonly value: NonNullable<OffsetRecord["value"]>;
}

interface Entry extends PendingOffset {
  readonly producerId: number;
  /** The partition's current offset is later in the log. */
  isSuperseded: boolean;
}

/** The pending offsets of one partition of a group, by producer id, in log order. */
type Slot = Map<number, Entry>;
type TopicSlots = Map<string, Map<number, Slot>>;

export class PendingOffsets {
  readonly #groups = new Map<string, TopicSlots>();
  readonly #producers = new Map<number, Set<Entry>>();

  /** Whether there are none at all. */
  get isEmpty(): boolean {
    return this.#producers.size === 0;
  }

  /** Adds an offset, in the order of the log. */
  add(producerId: number, offset: PendingOffset): void {
    const { key } = offset;
    const slot = this.#slotFor(key);
    const entry: Entry = {
      ...offset,
      producerId,
      isSuperseded: false,
    };
    const entries = this.#producers.get(producerId);
    if (entries === undefined) {
      this.#producers.set(producerId, new Set([entry]));
    } else {
      const before = slot.get(producerId);
      if (before !== undefined) entries.delete(before);
      entries.add(entry);
    }
    slot.delete(producerId);
    slot.set(producerId, entry);
  }

  /** Whether an open transaction may still change an offset. */
  has(groupId: string, topic: string, partition: number): boolean {
    return this.#groups.get(groupId)?.get(topic)?.has(partition) === true;
  }

  /** The producer whose pending offset is the oldest in a partition; `null` if there is none. */
  producerOf(groupId: string, topic: string, partition: number): number | null {
    const slot = this.#groups.get(groupId)?.get(topic)?.get(partition);
    return slot?.keys().next().value ?? null;
  }

  hasGroup(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** The partitions of a group whose offsets may still change, each once. */
  *of(
    groupId: string,
  ): Iterable<{ readonly topic: string; readonly partition: number }> {
    for (const [topic, slots] of this.#groups.get(groupId) ?? []) {
      for (const partition of slots.keys()) yield { topic, partition };
    }
  }

  *all(): Iterable<PendingOffset> {
    for (const entries of this.#producers.values()) yield* entries;
  }

  /** Names of the topics that have pending offsets. */
  topics(): Set<string> {
    return new Set(this.#groups.values().flatMap((topics) => topics.keys()));
  }

  /** Drops the pending offsets of a topic, and returns their keys. */
  deleteTopic(topic: string): OffsetRecord["key"][] {
    const keys: OffsetRecord["key"][] = [];
    for (const [group, topics] of this.#groups) {
      for (const partition of topics.get(topic)?.keys() ?? []) {
        keys.push({ group, topic, partition });
      }
    }
    for (const { group, partition } of keys) {
      this.delete(group, topic, partition);
    }
    return keys;
  }

  /** A plain commit wins: it is later than all pending offsets. */
  supersede({ group, topic, partition }: OffsetRecord["key"]): void {
    const slot = this.#groups.get(group)?.get(topic)?.get(partition);
    if (slot === undefined) return;
    for (const entry of slot.values()) entry.isSuperseded = true;
  }

  /** Drops the pending offsets of a deleted partition. */
  delete(groupId: string, topic: string, partition: number): void {
    const slot = this.#groups.get(groupId)?.get(topic)?.get(partition);
    for (const entry of [...slot?.values() ?? []]) {
      this.#drop(entry);
      const left = this.#producers.get(entry.producerId);
      left?.delete(entry);
      if (left?.size === 0) this.#producers.delete(entry.producerId);
    }
  }

  /** Removes a producer's pending offsets; on commit, returns those that are not superseded. */
  end(producerId: number, isCommit: boolean): readonly PendingOffset[] {
    const entries = this.#producers.get(producerId);
    if (entries === undefined) return [];
    this.#producers.delete(producerId);
    const committed: PendingOffset[] = [];
    for (const entry of entries) {
      if (isCommit && !entry.isSuperseded) {
        committed.push(entry);
        this.#supersedeBefore(entry);
      }
      this.#drop(entry);
    }
    return committed;
  }

  #supersedeBefore(entry: Entry): void {
    for (const other of this.#slotFor(entry.key).values()) {
      if (other === entry) return;
      other.isSuperseded = true;
    }
  }

  #slotFor({ group, topic, partition }: OffsetRecord["key"]): Slot {
    let topics = this.#groups.get(group);
    if (topics === undefined) this.#groups.set(group, topics = new Map());
    let slots = topics.get(topic);
    if (slots === undefined) topics.set(topic, slots = new Map());
    let slot = slots.get(partition);
    if (slot === undefined) slots.set(partition, slot = new Map());
    return slot;
  }

  /** Removes an entry from its slot, and prunes empty containers from the index. */
  #drop({ key, producerId }: Entry): void {
    const topics = this.#groups.get(key.group);
    const slots = topics?.get(key.topic);
    const slot = slots?.get(key.partition);
    slot?.delete(producerId);
    if (slot === undefined || slot.size > 0) return;
    slots!.delete(key.partition);
    if (slots!.size > 0) return;
    topics!.delete(key.topic);
    if (topics!.size === 0) this.#groups.delete(key.group);
  }
}
