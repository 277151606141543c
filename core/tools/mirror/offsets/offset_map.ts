// Maps the offsets of a source partition to those of a mirror that has different
// offsets.
//
// Records that are consecutive on both sides form a run; a transaction marker or a
// compaction gap starts the next. Runs are stored in pages, and pages in slots, so that
// the last 8,192 runs are all kept, every second page of as many runs before them, and
// so on. For a dropped page, the end of the previous page is used: a group that far
// behind rereads less than a hundredth of its lag, and skips nothing.

import type { TopicPartition } from "../../../client/metadata.ts";
import type { BatchChecksum } from "../../transfer/last_batch.ts";
import type { Entry, StateStore } from "../state_store.ts";

const RUNS_PER_PAGE = 32;
const SLOTS_PER_LEVEL = 128;
const HEAD = "head";

/** A source offset, and the matching offset in the mirror topic. */
export type Point = readonly [source: number, copy: number];

interface Page {
  readonly number: number;
  /** The end of the previous run. */
  readonly start: Point;
  /** For each run: the gap before it on the source and in the mirror topic, and its length. */
  readonly runs: [sourceGap: number, copyGap: number, count: number][];
}

/** Identifies what a map belongs to. */
interface Origin {
  readonly clusterId: string | null;
  readonly sourceId: string;
  readonly copyId: string;
  /** The point from which both sides have the same records. */
  readonly since: Point;
}

interface Head extends Origin {
  /** Pages before this one belong to an earlier map. */
  readonly firstPage: number;
  page: Page;
  /** After the last run. */
  end: Point;
  position: number;
  /** The last batch, under its stored name. */
  seam: BatchChecksum | null;
}

export interface Found {
  /** The offset, on the other side, of the first record mirrored at or after the given offset. */
  readonly offset: number;
  /** False if the offset is that of an earlier record. */
  readonly isExact: boolean;
}

/** The key in the state store. */
export function subjectOf({ topic, partition }: TopicPartition): string {
  return `offsets ${topic} ${partition}`;
}

/** The stored map of a source partition, if it has one. */
export function mapIn(store: StateStore, at: TopicPartition): OffsetMap | null {
  return OffsetMap.load(store.slots(subjectOf(at)));
}

export class OffsetMap {
  readonly #head: Head;
  /** In order; as text they take a tenth of the memory. */
  #closed: {
    readonly number: number;
    readonly start: Point;
    readonly text: string;
  }[] = [];
  #unsaved = new Map<string, string>();
  #lastRead: Page | null = null;

  private constructor(head: Head) {
    this.#head = head;
  }

  /** Creates a map without runs, which replaces any former one. */
  static begin(
    origin: Origin,
    start: Point,
    former: OffsetMap | null,
  ): OffsetMap {
    const number = former === null ? 1 : former.#head.page.number + 1;
    const page = { number, start, runs: [] };
    return new OffsetMap({
      ...origin,
      firstPage: number,
      page,
      end: start,
      position: start[0],
      seam: null,
    });
  }

  static load(slots: ReadonlyMap<string, string>): OffsetMap | null {
    const head = slots.get(HEAD);
    if (head === undefined) return null;
    const map = new OffsetMap(JSON.parse(head));
    for (const [slot, text] of slots) {
      if (slot === HEAD) continue;
      const { number, start } = JSON.parse(text) as Page;
      if (number >= map.#head.firstPage && number < map.#head.page.number) {
        map.#closed.push({ number, start, text });
      }
    }
    map.#closed.sort((a, b) => a.number - b.number);
    return map;
  }

  get origin(): Origin {
    return this.#head;
  }

  /** The next source offset to mirror. */
  get position(): number {
    return this.#head.position;
  }

  get lastBatch(): BatchChecksum | null {
    return this.#head.seam;
  }

  /** The offset after the last mirrored record. */
  get copyEnd(): number {
    return this.#head.end[1];
  }

  add([source, copy]: Point, count: number): void {
    const head = this.#head;
    const sourceGap = source - head.end[0], copyGap = copy - head.end[1];
    const last = head.page.runs.at(-1);
    if (last !== undefined && sourceGap === 0 && copyGap === 0) {
      last[2] += count;
    } else {
      if (head.page.runs.length === RUNS_PER_PAGE) this.#turnPage();
      head.page.runs.push([sourceGap, copyGap, count]);
    }
    head.end = [source + count, copy + count];
    this.moveTo(source + count, null);
  }

  /** Records that everything before a source offset is mirrored or skipped. */
  moveTo(position: number, lastBatch: BatchChecksum | null): void {
    this.#head.position = position;
    this.#head.seam = lastBatch;
  }

  /** The entries to write for the changes since the last call. */
  takeChanges(subject: string): Entry[] {
    const changes = this.#unsaved.set(HEAD, JSON.stringify(this.#head));
    this.#unsaved = new Map();
    return [...changes].map(([slot, text]) => [`${subject}#${slot}`, text]);
  }

  /** @returns `null` if the offset is before the known range. */
  inCopy(sourceOffset: number): Found | null {
    return this.#find(sourceOffset, 0);
  }

  atSource(copyOffset: number): Found | null {
    return this.#find(copyOffset, 1);
  }

  #find(offset: number, axis: 0 | 1): Found | null {
    const open = this.#head.page;
    if (offset >= open.start[axis]) {
      return { ...findIn(open, offset, axis), isExact: true };
    }
    const closed = this.#closed.findLast(({ start }) => start[axis] <= offset);
    if (closed === undefined) return null;
    if (this.#lastRead?.number !== closed.number) {
      this.#lastRead = JSON.parse(closed.text);
    }
    return findIn(this.#lastRead!, offset, axis);
  }

  #turnPage(): void {
    const { page, end, firstPage } = this.#head;
    const slot = slotOf(page.number - firstPage), text = JSON.stringify(page);
    this.#closed = this.#closed.filter(({ number }) =>
      slotOf(number - firstPage) !== slot
    );
    this.#closed.push({ number: page.number, start: page.start, text });
    this.#unsaved.set(String(slot), text);
    this.#head.page = { number: page.number + 1, start: end, runs: [] };
  }
}

function findIn(page: Page, offset: number, axis: 0 | 1): Found {
  let here = page.start[axis], there = page.start[1 - axis];
  for (const run of page.runs) {
    here += run[axis];
    there += run[1 - axis];
    if (offset < here + run[2]) {
      return { offset: there + Math.max(0, offset - here), isExact: true };
    }
    here += run[2];
    there += run[2];
  }
  return { offset: there, isExact: false };
}

/**
 * The higher the power of two that divides a page's index, the longer the page keeps its
 * slot; the first page keeps it forever.
 */
function slotOf(index: number): number {
  if (index === 0) return -1;
  let level = 0;
  for (; index % 2 === 0; index /= 2) level++;
  return level * SLOTS_PER_LEVEL + (index - 1) / 2 % SLOTS_PER_LEVEL;
}
