// A broker's recent events, in bounded memory. Repeats merge into one entry with a count.
// When an area is full, the sources that use most of it lose their oldest entries.

import {
  type ClusterEvent,
  EVENT_KINDS,
  type EventArea,
  type EventTopic,
} from "../logging/event_kinds.ts";
import {
  boundedEvent,
  EventTopics,
  idPattern,
  repeatKey,
} from "../logging/events.ts";
import { DAY_MS, HOUR_MS, KIB, MINUTE_MS, SECOND_MS } from "../base/units.ts";
import { sum } from "../base/sum.ts";
import type { Clock } from "../host/host.ts";

/** 3.75 MiB in all. */
const AREA_BYTES: Readonly<Record<EventArea, number>> = {
  cluster: 256 * KIB,
  partitions: 1024 * KIB,
  groups: 1024 * KIB,
  requests: 512 * KIB,
  routine: 256 * KIB,
  access: 384 * KIB,
  changes: 384 * KIB,
};
/** An entry's objects, numbers, string headers and place in the index. */
const ENTRY_BYTES = 500;
/** A full area shrinks to this share, so that it is not sorted for each event. */
const KEPT_SHARE = 0.85;
/** An entry with more takes no further partitions. */
const MERGED_BYTES_MAX = 100 * KIB;
/** The partitions of one failover or recovery change in steps that are closer than this. */
const PARTITIONS_GAP_MS = 10 * SECOND_MS;
/** More events than a broker can report in a millisecond. */
const REVISIONS_PER_MS = 1000;

/** An event and its repeats. Times are since 1970. */
export interface EventEntry {
  readonly id: number;
  /** Rises with each repeat, and is unique in the history. */
  revision: number;
  readonly firstMs: number;
  lastMs: number;
  count: number;
  /** The latest repeat, without its `topics`. */
  event: ClusterEvent;
  /** Read it with `topicsOf`. As text, it takes a tenth of the memory. */
  topicsJson: string;
  readonly key: string;
  sizeBytes: number;
}

interface Area {
  entries: EventEntry[];
  sizeBytes: number;
  /** The time of the latest event that was dropped; -1 if none was. */
  droppedMs: number;
}

/** The history of a broker's earlier runs. */
export interface SavedHistory {
  readonly startedMs: number;
  readonly droppedMs: Partial<Record<EventArea, number>>;
  readonly entries: readonly EventEntry[];
}

export class EventHistory {
  #startedMs: number;
  /** Gets each event before it merges with its repeats. */
  onAdd: ((event: ClusterEvent) => void) | null = null;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #areas = new Map<EventArea, Area>();
  /** The latest entry of each repeat key. */
  readonly #latest = new Map<string, EventEntry>();
  #revision = 0;
  /** Entries up to this id are of earlier runs, and take no repeats. */
  #restoredId = 0;

  constructor(clock: Pick<Clock, "wallMs">) {
    this.#clock = clock;
    this.#startedMs = Math.floor(clock.wallMs());
  }

  /** When the history began. */
  get startedMs(): number {
    return this.#startedMs;
  }

  /** Rises with each event. */
  get revision(): number {
    return this.#revision;
  }

  /** The memory that the entries take. */
  get sizeBytes(): number {
    return sum(Array.from(this.#areas.values(), (area) => area.sizeBytes));
  }

  /**
   * Puts the entries of earlier runs before those of this run. Call it once, before any client reads.
   *
   * @returns The revision after which all entries are of this run.
   */
  restore(
    { startedMs = Infinity, droppedMs = {}, entries }:
      & Partial<SavedHistory>
      & Pick<SavedHistory, "entries">,
  ): number {
    // A client that follows may know revisions that a crash has lost, so no run repeats another's.
    const base = this.#restoredId = entries.reduce(
      (max, { revision }) => Math.max(max, revision),
      Math.floor(this.#clock.wallMs()) * REVISIONS_PER_MS,
    );
    const own = this.changedAfter(0).map((entry) => ({
      ...entry,
      id: base + entry.id,
      revision: base + entry.revision,
    }));
    this.#revision += base;
    this.#startedMs = Math.min(this.#startedMs, startedMs);
    this.#areas.clear();
    for (const entry of [...entries, ...own].sort((a, b) => a.id - b.id)) {
      const area = this.#area(EVENT_KINDS[entry.event.kind].area);
      area.entries.push(entry);
      area.sizeBytes += entry.sizeBytes;
      this.#latest.set(entry.key, entry);
      if (startedMs === Infinity) {
        this.#startedMs = Math.min(this.#startedMs, entry.firstMs);
      }
    }
    for (const [name, area] of this.#areas) {
      area.droppedMs = droppedMs[name] ?? -1;
      if (area.sizeBytes > AREA_BYTES[name]) {
        this.#shrink(area, AREA_BYTES[name]);
      }
    }
    return base;
  }

  /** What `restore` needs besides the entries. */
  summary(): Omit<SavedHistory, "entries"> {
    return {
      startedMs: this.#startedMs,
      droppedMs: Object.fromEntries(
        Array.from(this.#areas, ([name, area]) => [name, area.droppedMs]),
      ),
    };
  }

  /** The entries that are new or have repeated after a revision. */
  changedAfter(revision: number): Readonly<EventEntry>[] {
    if (revision >= this.#revision) return [];
    return [...this.#areas.values()].flatMap(({ entries }) =>
      entries.filter((entry) => entry.revision > revision)
    );
  }

  add(whole: ClusterEvent): void {
    const { topics, ageMs = 0, lastsUntilNow, ...event } = boundedEvent(whole);
    this.onAdd?.(event);
    const atMs = Math.floor(this.#clock.wallMs() - ageMs);
    const name = EVENT_KINDS[event.kind].area;
    const area = this.#area(name);
    const key = repeatKey(whole);
    const revision = ++this.#revision;
    let entry = this.#latest.get(key);
    if (
      entry === undefined || entry.id <= this.#restoredId ||
      !takesRepeat(entry, atMs)
    ) {
      entry = {
        id: revision,
        revision,
        firstMs: atMs,
        lastMs: atMs,
        count: 0,
        event,
        topicsJson: "[]",
        key: entry?.key ?? key,
        sizeBytes: 0,
      };
      area.entries.push(entry);
      this.#latest.set(key, entry);
    }
    const { client } = event;
    if (client && client.clientId !== entry.event.client?.clientId) {
      event.client = { ...client, clientId: idPattern(client.clientId ?? "") };
    }
    // A copy, because a part of a string keeps the whole string in memory.
    const json = JSON.stringify(event);
    entry.event = JSON.parse(json);
    entry.revision = revision;
    entry.lastMs = Math.max(
      entry.lastMs,
      atMs,
      lastsUntilNow ? Math.floor(atMs + ageMs) : 0,
    );
    entry.count++;
    if (topics) {
      entry.topicsJson = encodeTopics([...topicsOf(entry), ...topics]);
    }
    // Topic names are ASCII. Other characters may take two bytes.
    const sizeBytes = ENTRY_BYTES + 2 * (key.length + json.length) +
      entry.topicsJson.length;
    area.sizeBytes += sizeBytes - entry.sizeBytes;
    entry.sizeBytes = sizeBytes;
    if (area.sizeBytes > AREA_BYTES[name]) {
      this.#shrink(area, KEPT_SHARE * AREA_BYTES[name]);
    }
  }

  /** Whether the history has this event, or a repeat of it. */
  has(event: ClusterEvent): boolean {
    return this.#latest.has(repeatKey(event));
  }

  /** Oldest first. */
  entries(area: EventArea): readonly Readonly<EventEntry>[] {
    return this.#area(area).entries;
  }

  /** The time of the latest event that was dropped; -1 if none was. */
  droppedMs(area: EventArea): number {
    return this.#area(area).droppedMs;
  }

  #area(name: EventArea): Area {
    let area = this.#areas.get(name);
    if (area === undefined) {
      this.#areas.set(
        name,
        area = { entries: [], sizeBytes: 0, droppedMs: -1 },
      );
    }
    return area;
  }

  #shrink(area: Area, targetBytes: number): void {
    const dropped = new Set<EventEntry>();
    for (const entry of evictionOrder(area.entries)) {
      if (area.sizeBytes <= targetBytes) break;
      dropped.add(entry);
      area.sizeBytes -= entry.sizeBytes;
      area.droppedMs = Math.max(area.droppedMs, entry.lastMs);
      if (this.#latest.get(entry.key) === entry) this.#latest.delete(entry.key);
    }
    area.entries = area.entries.filter((entry) => !dropped.has(entry));
  }
}

function takesRepeat(entry: EventEntry, atMs: number): boolean {
  const { area, isStateChange } = EVENT_KINDS[entry.event.kind];
  // A disk that is full, recovers and is full again must be listed in that order.
  if (isStateChange && area !== "partitions") return false;
  // These recur every few minutes on a healthy cluster.
  if (area === "routine") return atMs - entry.firstMs < DAY_MS;
  const gapMs = isStateChange ? PARTITIONS_GAP_MS : 2 * MINUTE_MS;
  return Math.abs(atMs - entry.lastMs) < gapMs &&
    atMs - entry.firstMs < HOUR_MS && entry.sizeBytes < MERGED_BYTES_MAX;
}

/**
 * An entry's weight is the memory of the newer entries from its host, plus those that also
 * have its kind and principal, plus those that also have its client id. The heaviest come first.
 */
function evictionOrder(entries: readonly EventEntry[]): EventEntry[] {
  const newerBytes = new Map<string, number>();
  return entries.toSorted((a, b) => b.revision - a.revision).map((entry) => {
    const { kind, client } = entry.event;
    let source = "";
    let weight = 0;
    for (
      const part of [
        client?.host,
        `${kind} ${client?.principal}`,
        idPattern(client?.clientId ?? ""),
      ]
    ) {
      source += `${part}\n`;
      const sizeBytes = newerBytes.get(source) ?? 0;
      weight += sizeBytes;
      newerBytes.set(source, sizeBytes + entry.sizeBytes);
    }
    return { entry, weight };
  }).reverse().sort((a, b) => b.weight - a.weight).map(({ entry }) => entry);
}

function encodeTopics(topics: readonly EventTopic[]): string {
  const all = new EventTopics();
  for (const { name, partitions, epochs } of topics) {
    partitions.forEach((partition, at) => all.add(name, partition, epochs[at]));
  }
  return JSON.stringify(
    all.list().map((
      { name, partitions, epochs },
    ) => [name, partitions, epochs]),
  );
}

/** The partitions of an entry's events. */
export function topicsOf({ topicsJson }: Readonly<EventEntry>): EventTopic[] {
  const rows: [string, number[], number[]][] = JSON.parse(topicsJson);
  return rows.map(([name, partitions, epochs]) => ({
    name,
    partitions,
    epochs,
  }));
}
