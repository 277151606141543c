// A partition's index: a tree of extents whose older parts are stored in pages, so that a
// manifest grows only with the logarithm of the data.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  type Blob,
  type Extent,
  type IndexEntry,
  type IndexPage,
  SMALL_BYTES,
} from "./manifest.ts";
import type { Repository } from "./repository.ts";
import { sum } from "../../../platform/base/sum.ts";

const ENTRIES_PER_PAGE = 16;
/** Increments stay out of pages, unless this many entries follow them. */
const UNPAGED_MAX = 128;

type PageReader = Pick<Repository, "readPage">;

/** Appends an extent, after moving full runs of entries into pages. */
export function appendExtent(
  index: IndexEntry[],
  extent: Extent,
  writeBlob: (bytes: Uint8Array) => Blob,
): void {
  for (let start; (start = firstFullRun(index)) >= 0;) {
    const run = index.slice(start, start + ENTRIES_PER_PAGE);
    const level = run[0].level + 1 as IndexPage["level"];
    index.splice(start, ENTRIES_PER_PAGE, writePage(level, run, writeBlob));
  }
  index.push(extent);
}

function writePage(
  level: IndexPage["level"],
  entries: readonly IndexEntry[],
  writeBlob: (bytes: Uint8Array) => Blob,
): IndexPage {
  return {
    level,
    blob: writeBlob(encodeUtf8(JSON.stringify(entries))),
    baseOffset: entries[0].baseOffset,
    endOffset: entries.at(-1)!.endOffset,
    dataBytes: sum(entries.map(({ dataBytes }) => dataBytes)),
    maxTimestampMs: Math.max(...entries.map((entry) => entry.maxTimestampMs)),
    abortedCount: sum(entries.map(abortedCountOf)),
  };
}

interface Replacement {
  readonly isWanted: (entry: IndexEntry) => boolean;
  /** Returns the same extent, another within its offsets, or `null` to drop it. */
  readonly replace: (extent: Extent) => Promise<Extent | null>;
  readonly writeBlob: (bytes: Uint8Array) => Blob;
}

/** A copy of the index with some extents replaced. Only the pages above those are written again. */
export async function replaceExtents(
  pages: PageReader,
  index: readonly IndexEntry[],
  replacement: Replacement,
): Promise<IndexEntry[]> {
  const result: IndexEntry[] = [];
  for (const entry of index) {
    if (!replacement.isWanted(entry)) result.push(entry);
    else if (entry.level === 0) {
      const extent = await replacement.replace(entry);
      if (extent !== null) result.push(extent);
    } else {
      const before = await pages.readPage(entry);
      const after = await replaceExtents(pages, before, replacement);
      if (before.every((child, at) => child === after[at])) result.push(entry);
      else if (after.length > 0) {
        result.push(writePage(entry.level, after, replacement.writeBlob));
      }
    }
  }
  return result;
}

/** Where the first page's worth of final entries of one level starts; -1 if nowhere. */
function firstFullRun(index: readonly IndexEntry[]): number {
  for (let start = 0, at = 0; at < index.length; at++) {
    if (isIncrement(index[at]) && index.length - at <= UNPAGED_MAX) break;
    if (index[at].level !== index[start].level) start = at;
    if (at - start + 1 === ENTRIES_PER_PAGE) return start;
  }
  return -1;
}

export function isIncrement(
  entry: IndexEntry,
): entry is Extent & { copiedMs: number } {
  return entry.level === 0 && entry.copiedMs !== undefined;
}

/** Whether the extents of an entry are small on average. */
export function hasSmallExtents({ level, dataBytes }: IndexEntry): boolean {
  return dataBytes < SMALL_BYTES * ENTRIES_PER_PAGE ** level;
}

export function abortedCountOf(entry: IndexEntry): number {
  return entry.level === 0 ? entry.aborted.length : entry.abortedCount;
}

export function lastExtent(index: readonly IndexEntry[]): Extent | undefined {
  return index.at(-1) as Extent | undefined;
}

/** The extents in offset order. A page is read only if `isWanted` accepts it. */
export async function* extentsOf(
  pages: PageReader,
  index: readonly IndexEntry[],
  isWanted: (entry: IndexEntry) => boolean,
): AsyncGenerator<Extent, void> {
  for (const entry of index) {
    if (!isWanted(entry)) continue;
    if (entry.level === 0) yield entry;
    else yield* extentsOf(pages, await pages.readPage(entry), isWanted);
  }
}

/** The index without the extents that end at or before an offset. */
export async function withoutExtentsBefore(
  pages: PageReader,
  index: readonly IndexEntry[],
  offset: number,
): Promise<IndexEntry[]> {
  const [first, ...rest] = index.filter(({ endOffset }) => endOffset > offset);
  if (first === undefined) return [];
  if (first.level === 0 || first.baseOffset >= offset) return [first, ...rest];
  const children = await pages.readPage(first);
  return [...await withoutExtentsBefore(pages, children, offset), ...rest];
}

/** The index of the extents that end at or before an offset. */
export async function extentsUpTo(
  pages: PageReader,
  index: readonly IndexEntry[],
  offset: number,
): Promise<IndexEntry[]> {
  const kept = index.filter(({ baseOffset }) => baseOffset < offset);
  for (let last; (last = kept.at(-1)) !== undefined;) {
    if (last.level === 0 && last.endOffset <= offset) break;
    kept.pop();
    if (last.level === 0) continue;
    const children = await pages.readPage(last);
    kept.push(...children.filter(({ baseOffset }) => baseOffset < offset));
  }
  return kept;
}
