// The records of one partition that an export has read and not yet written, and how they become files.

import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import type { Batch, Batches } from "../sinks/batch.ts";
import { PagePool } from "../sinks/page_pool.ts";
import { folderOf, periodOf, type TimeFolders } from "./file_names.ts";
import { KeptRecord, KeptRecords } from "./kept_records.ts";

export type FileContent = Pick<Batch, "deliver" | "deliverParts">;

export interface RangeFile {
  /** Empty, or a path with a trailing slash. */
  readonly folder: string;
  readonly recordCount: number;
  encode(): Promise<FileContent>;
}

export interface OpenRange {
  readonly sizeBytes: number;
  readonly memoryBytes: number;
  /** As `RecordPrinter.print`. */
  add(record: PrintedRecord): Promise<void> | void;
  /** Ends the range. */
  files(): RangeFile[];
  /** Frees the memory, after the files have been written. */
  release(): void;
}

export interface RangeFormat {
  open(): OpenRange;
  /** Whether it takes the stored bytes of records, whatever the flags ask to decode. */
  readonly decodes?: boolean;
  /** Reports what the user should know about the written records. */
  end?(): void;
}

/** Formats each record at once. A range becomes one file. */
export function printedRanges(batches: Batches): RangeFormat {
  return { open: () => new PrintedRange(batches.create()) };
}

class PrintedRange implements OpenRange {
  constructor(private readonly batch: Batch) {}

  get sizeBytes(): number {
    return this.batch.sizeBytes;
  }

  get memoryBytes(): number {
    return this.batch.memoryBytes;
  }

  add(record: PrintedRecord): Promise<void> | void {
    return this.batch.add(record);
  }

  files(): RangeFile[] {
    const { batch } = this, { recordCount } = batch;
    return [{ folder: "", recordCount, encode: () => Promise.resolve(batch) }];
  }

  release(): void {}
}

/** The kept records of one file. */
export interface FileRecords {
  readonly kept: KeptRecords;
  readonly addresses: readonly number[];
}

/** @param others The files that are not written yet, including this one. */
export type FileEncoder = (
  file: FileRecords,
  others: () => FileRecords[],
) => Promise<FileContent>;

/**
 * Formats the records only when their range ends, one file at a time. So the memory does not depend
 * on the number of time folders, and a table can choose its columns from many records.
 */
export function keptRanges(
  timeFolders: TimeFolders | null,
  encode: FileEncoder,
): RangeFormat {
  const pool = new PagePool();
  const ranges = new Set<KeptRange>();
  const others = () => [...ranges].flatMap((range) => range.parts);
  return {
    open() {
      const range: KeptRange = new KeptRange(
        new KeptRecords(pool),
        timeFolders,
        (file) => encode(file, others),
        () => ranges.delete(range),
      );
      ranges.add(range);
      return range;
    },
  };
}

/** Formats kept records with the printer of `batches`. */
export function printingEncoder(batches: Batches): FileEncoder {
  return async ({ kept, addresses }) => {
    const batch = batches.create(), record = new KeptRecord(kept);
    for (const address of addresses) {
      const wait = batch.add(record.at(address));
      if (wait !== undefined) await wait;
    }
    return batch;
  };
}

class KeptRange implements OpenRange {
  /** By `periodOf`. */
  readonly #addresses = new Map<number, number[]>();
  #lastPeriod = -2;
  #lastAddresses: number[] = [];

  constructor(
    private readonly kept: KeptRecords,
    private readonly timeFolders: TimeFolders | null,
    private readonly encode: (file: FileRecords) => Promise<FileContent>,
    private readonly onRelease: () => void,
  ) {}

  get sizeBytes(): number {
    return this.kept.sizeBytes;
  }

  get memoryBytes(): number {
    return this.kept.memoryBytes;
  }

  get parts(): FileRecords[] {
    const { kept } = this;
    return Array.from(this.#addresses.values(), (addresses) => ({
      kept,
      addresses,
    }));
  }

  add(record: PrintedRecord): void {
    const { timeFolders } = this;
    const period = timeFolders === null
      ? 0
      : periodOf(record.timestampMs, timeFolders);
    if (period !== this.#lastPeriod) {
      this.#lastPeriod = period;
      this.#lastAddresses = this.#addresses.get(period) ?? [];
      this.#addresses.set(period, this.#lastAddresses);
    }
    this.#lastAddresses.push(this.kept.add(record));
  }

  files(): RangeFile[] {
    const { kept, timeFolders } = this;
    return Array.from(this.#addresses, ([period, addresses]) => ({
      folder: timeFolders === null ? "" : folderOf(period, timeFolders),
      recordCount: addresses.length,
      encode: () => this.encode({ kept, addresses }),
    }));
  }

  release(): void {
    this.kept.release();
    this.onRelease();
  }
}
