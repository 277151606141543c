// The producers of one partition, as rows of bytes in small pages that are sorted by id.
//
// Millions of rows cost the garbage collector little, and no operation rehashes or moves
// more than a page. A copy of a table shares all pages until one side changes them, so a
// snapshot can be written in the background, and a truncation can start from a recent state.

import { findFirstIndex } from "../../platform/base/binary_search.ts";
import {
  type ProducerEntry,
  producerIdAt,
  ProducerRow,
  rowBytesFor,
} from "./producer_entry.ts";

const PAGE_ROWS_MAX = 128;
/** How many pages one call of `removeSome` visits. */
const STEP_PAGES = 32;

/** Rows of equal size, ascending by id. */
class Page {
  count = 0;
  readonly bytes: Uint8Array;
  readonly view: DataView;

  /** @param owner Only the table with this token may change the page. */
  constructor(
    readonly owner: symbol,
    readonly capacity: number,
    readonly rowBytes: number,
  ) {
    const buffer = new ArrayBuffer(capacity * rowBytes);
    this.bytes = new Uint8Array(buffer);
    this.view = new DataView(buffer);
  }

  idAt(index: number): number {
    return producerIdAt(this.view, index * this.rowBytes);
  }

  row(index: number): ProducerRow {
    return new ProducerRow(this.bytes, this.view, index * this.rowBytes);
  }

  /** The index of an id's row, or where it would be inserted. */
  search(id: number): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.idAt(middle) < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  hasAt(index: number, id: number): boolean {
    return index < this.count && this.idAt(index) === id;
  }

  insert(index: number, id: number): void {
    const { bytes, rowBytes, count } = this;
    const at = index * rowBytes;
    if (index < count) bytes.copyWithin(at + rowBytes, at, count * rowBytes);
    this.count++;
    this.row(index).reset(id);
  }

  /** Appends rows of a page whose rows are not larger. */
  append(from: Page, start: number, end: number): this {
    const step = from.rowBytes === this.rowBytes ? end - start : 1;
    for (let index = start; index < end; index += step) {
      const rows = from.bytes.subarray(
        index * from.rowBytes,
        (index + step) * from.rowBytes,
      );
      this.bytes.set(rows, this.count * this.rowBytes);
      this.count += step;
    }
    return this;
  }
}

export class ProducerTable {
  /** Ascending. None is empty. */
  #pages: Page[] = [];
  #count = 0;
  #token = Symbol();
  /** Most look-ups are for the same page as the previous one. */
  #lastPageNumber = 0;

  get count(): number {
    return this.#count;
  }

  /** The memory of its rows. */
  get sizeBytes(): number {
    return this.#pages.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  get(id: number): ProducerEntry | undefined {
    if (this.#count === 0) return undefined;
    const page = this.#pages[this.#pageNumberOf(id)];
    const index = page.search(id);
    return page.hasAt(index, id) ? page.row(index) : undefined;
  }

  /** A producer's row, which is created if needed, with space for `addedBatches` more batches. */
  edit(id: number, addedBatches: number): ProducerRow {
    if (this.#count === 0) this.#addPage(id, 1);
    const number = this.#pageNumberOf(id);
    let page = this.#pages[number];
    const index = page.search(id);
    const isNew = !page.hasAt(index, id);
    if (isNew && page.count === PAGE_ROWS_MAX) {
      // New ids are usually the highest, and leave full pages behind.
      const isHighest = index === page.count &&
        number === this.#pages.length - 1;
      if (isHighest) this.#addPage(id, PAGE_ROWS_MAX);
      else this.#split(number);
      return this.edit(id, addedBatches);
    }
    const batchCount = addedBatches + (isNew ? 0 : page.row(index).batchCount);
    const rowBytes = Math.max(page.rowBytes, rowBytesFor(batchCount));
    const mustGrow = isNew && page.count === page.capacity;
    if (page.owner !== this.#token || rowBytes > page.rowBytes || mustGrow) {
      const capacity = mustGrow
        ? Math.min(2 * page.capacity, PAGE_ROWS_MAX)
        : page.capacity;
      page = this.#pages[number] = new Page(this.#token, capacity, rowBytes)
        .append(page, 0, page.count);
    }
    if (isNew) {
      page.insert(index, id);
      this.#count++;
    }
    return page.row(index);
  }

  /** An independent table with the same rows. */
  copy(): ProducerTable {
    const copy = new ProducerTable();
    copy.#pages = this.#pages.slice();
    copy.#count = this.#count;
    this.#token = Symbol();
    return copy;
  }

  /** Every `step`-th row, ascending by id. The table must not change meanwhile. */
  *entries(step: number = 1): Generator<ProducerEntry> {
    let index = 0;
    for (const page of this.#pages) {
      for (; index < page.count; index += step) yield page.row(index);
      index -= page.count;
    }
  }

  /**
   * Removes the matching rows among a few thousand, from the page of an id on.
   *
   * @returns The id to continue with; `null` at the end of the table.
   */
  removeSome(
    fromId: number,
    matches: (entry: ProducerEntry) => boolean,
  ): number | null {
    if (this.#count === 0) return null;
    const first = this.#pageNumberOf(fromId);
    const pages = this.#pages.slice(first, first + STEP_PAGES);
    const left = pages.flatMap((page) => this.#without(page, matches) ?? []);
    this.#pages.splice(first, pages.length, ...left);
    return this.#pages.at(first + left.length)?.idAt(0) ?? null;
  }

  /** @returns `null` if no row is left. */
  #without(
    page: Page,
    matches: (entry: ProducerEntry) => boolean,
  ): Page | null {
    const kept: number[] = [];
    for (let index = 0; index < page.count; index++) {
      if (!matches(page.row(index))) kept.push(index);
    }
    if (kept.length === page.count) return page;
    this.#count -= page.count - kept.length;
    if (kept.length === 0) return null;
    const smaller = new Page(this.#token, kept.length, page.rowBytes);
    for (const index of kept) smaller.append(page, index, index + 1);
    return smaller;
  }

  /** The last page that starts at or below an id, or else the first page. */
  #pageNumberOf(id: number): number {
    const pages = this.#pages;
    if (pages.length === 1) return 0;
    const last = this.#lastPageNumber;
    if (
      last < pages.length && pages[last].idAt(0) <= id &&
      (last === pages.length - 1 || pages[last + 1].idAt(0) > id)
    ) return last;
    const next = findFirstIndex(
      pages.length,
      (number) => pages[number].idAt(0) > id,
    );
    return this.#lastPageNumber = Math.max(0, next - 1);
  }

  /** Adds a last page, with the row of a new id. */
  #addPage(id: number, capacity: number): void {
    const page = new Page(this.#token, capacity, rowBytesFor(1));
    page.insert(0, id);
    this.#pages.push(page);
    this.#count++;
  }

  #split(number: number): void {
    const page = this.#pages[number];
    const count = PAGE_ROWS_MAX / 2;
    const halves = [0, count].map((start) =>
      new Page(this.#token, count, page.rowBytes).append(
        page,
        start,
        start + count,
      )
    );
    this.#pages.splice(number, 1, ...halves);
  }
}
