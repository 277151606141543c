// Records that are formatted in memory as one document: a file of an export, or a command's input.

import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { PrintBuffer } from "../cli/print_buffer.ts";
import { PAGE_BYTES, PagePool } from "./page_pool.ts";
import type { PrinterOutput, RecordPrinter } from "./record_printer.ts";

/** Creates batches of one format, and keeps the memory of those that are gone. */
export class Batches {
  readonly pool: PagePool = new PagePool();
  readonly spareDocuments: PrintBuffer[] = [];

  constructor(readonly printerFor: (out: PrinterOutput) => RecordPrinter) {}

  create(): Batch {
    return new Batch(this);
  }
}

export class Batch implements PrinterOutput {
  readonly isTerminal = false;
  /** The bytes after the last full page. */
  readonly buffer: PrintBuffer = new PrintBuffer();
  recordCount = 0;
  readonly #owner: Batches;
  readonly #printer: RecordPrinter;
  readonly #pages: Uint8Array[] = [];

  constructor(owner: Batches) {
    this.#owner = owner;
    this.#printer = owner.printerFor(this);
  }

  /** The bytes so far. Parquet adds them a row group at a time. */
  get sizeBytes(): number {
    return this.#pages.length * PAGE_BYTES + this.buffer.sizeBytes;
  }

  get memoryBytes(): number {
    return this.sizeBytes + (this.#printer.heldBytes?.() ?? 0);
  }

  /** As `RecordPrinter.print`. */
  add(record: PrintedRecord): Promise<void> | void {
    this.recordCount++;
    return this.#printer.print(record);
  }

  /** Completes the document, and ends this batch. Its parts are valid until `use` has settled. */
  async deliverParts<T>(
    use: (parts: readonly Uint8Array[]) => Promise<T>,
  ): Promise<T> {
    await this.#printer.end();
    try {
      return await use([...this.#pages, this.buffer.take()]);
    } finally {
      for (const page of this.#pages.splice(0)) {
        this.#owner.pool.give(page);
      }
    }
  }

  /** As `deliverParts`, with a copy in one piece. Other batches can use the pages meanwhile. */
  async deliver<T>(use: (bytes: Uint8Array) => Promise<T>): Promise<T> {
    const { spareDocuments } = this.#owner;
    const document = spareDocuments.pop() ?? new PrintBuffer();
    const bytes = await this.deliverParts((parts) => {
      const sizeBytes = parts.reduce((sum, part) => sum + part.length, 0);
      const whole = document.reserve(sizeBytes).subarray(0, sizeBytes);
      parts.forEach((part, index) => whole.set(part, index * PAGE_BYTES));
      return Promise.resolve(whole);
    });
    try {
      return await use(bytes);
    } finally {
      spareDocuments.push(document);
    }
  }

  sendIfFull(): undefined {
    const { buffer } = this;
    if (buffer.sizeBytes < PAGE_BYTES) return;
    const bytes = buffer.reserve(0);
    let at = 0;
    for (; at + PAGE_BYTES <= buffer.sizeBytes; at += PAGE_BYTES) {
      const page = this.#owner.pool.take();
      page.set(bytes.subarray(at, at + PAGE_BYTES));
      this.#pages.push(page);
    }
    bytes.copyWithin(0, at, buffer.sizeBytes);
    buffer.sizeBytes -= at;
  }

  text(text: string): Promise<void> {
    this.buffer.text(text);
    return Promise.resolve(this.sendIfFull());
  }

  line(text: string): Promise<void> {
    return this.text(`${text}\n`);
  }
}
