// Loads what `kq consume` has exported as the records that it was made of, in the order of their
// offsets. If the flags would send its rows as values instead, the load is rejected.

import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import { openObjectStore } from "../../platform/objects/open_store.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import type { ByteSource } from "../../processing/sql/parquet/leaf.ts";
import type { CommandContext } from "../cli/command.ts";
import { InputPlace } from "../cli/formats/input_place.ts";
import type { RecordInputs } from "../cli/formats/line_reader.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { recordFromJson } from "../cli/formats/record_json.ts";
import { UsageError } from "../cli/usage_error.ts";
import { parseFileName } from "../export/file_names.ts";
import type { ContentFlags } from "../registry/content_access.ts";
import type { InputFile } from "./input_files.ts";

interface ExportOptions extends ContentFlags {
  readonly input: string;
  readonly format: string | undefined;
  readonly separator: string | undefined;
  readonly isExact: boolean;
  readonly "key-field"?: string;
  readonly "timestamp-field"?: string;
}

/** A record, or its JSON. */
type Entry = { readonly offset: number } & (InputRecord | { line: Uint8Array });

type ReadEntries = (source: ByteSource) => AsyncIterable<readonly Entry[]>;

const HEAD_BYTES = 512;
const [LF, COMMA] = [0x0a, 0x2c];
const JSON_RECORD =
  /^\{\s*"topic":\s*"[^"]*",\s*"partition":\s*\d+,\s*"offset":\s*(\d+),\s*"timestamp":\s*-?\d+,\s*"timestampType":/;
const CSV_ROW =
  /^\{"topic":[^,]*,"partition":\d+,"offset":\d+,"timestamp":[^,]*,"key":/;
const CSV_COLUMNS = "topic,partition,offset,timestamp,key,value";
const AS_VALUES = "to send each line as a value, use -f '%v\\n'";

export class OwnExports {
  /** @throws {UsageError} If the names of the files show that the options do not fit them. */
  constructor(
    private readonly context: CommandContext,
    paths: readonly string[],
    private readonly options: ExportOptions,
    private readonly cleanup: DisposableStack,
  ) {
    const names = new Set<string>();
    for (const path of this.#isExplicit ? [] : paths) {
      const name = baseName(path), extension = parseFileName(name)?.extension;
      if (extension === undefined || extension === "txt") continue;
      this.#requireInput(path, extension);
      if (names.has(name) && /(^|[/\\])dt=/.test(path)) {
        throw new UsageError(
          `${path} has the same offsets as a file in another time folder, so the records would change their order; name the export's folder instead of its files`,
        );
      }
      names.add(name);
    }
  }

  /** Whether the flags say what a line is. */
  get #isExplicit(): boolean {
    const { input, format, separator, isExact } = this.options;
    return input === "kcat" || isExact || (format ?? separator) !== undefined;
  }

  /** @param open Reads the file as any other. */
  async recordsOf(
    file: InputFile,
    open: () => RecordInputs,
  ): Promise<RecordInputs> {
    const { input } = this.options;
    if (this.#isExplicit) return open();
    const whole = input === "parquet"
      ? await this.#parquet(file)
      : await this.#folder(file);
    if (whole !== null) file.positionBytes = NaN;
    const records = whole ??
      (input === "ndjson" ? open() : this.#watched(open(), file.name));
    return whole !== null || parseFileName(baseName(file.name)) !== null
      ? this.#encodedAgain(records)
      : records;
  }

  /** Stops at a key or value that was exported decoded, unless a flag says how to send it. */
  #encodedAgain(records: RecordInputs): RecordInputs {
    const { options } = this, { place } = records;
    if (
      (options.encode ?? options.schema ?? options["schema-id"]) !== undefined
    ) return records;
    const check = (record: InputRecord | null): InputRecord | null => {
      for (const side of record?.decoded ?? []) {
        if (options[`${side}-type`] !== undefined) continue;
        throw new UsageError(
          `${place}: the export has the decoded ${side}, not the stored bytes; --encode ${
            record!.decoded!.length > 1 ? "both" : side
          } or --${side}-type encodes it again, and --encode none sends it as it is`,
        );
      }
      return record;
    };
    return {
      place,
      next() {
        const next = records.next();
        return next instanceof Promise ? next.then(check) : check(next);
      },
    };
  }

  async #parquet(file: InputFile): Promise<RecordInputs | null> {
    const [{ findParquetFiles }, { exportedParquet, isExportedParquet }] =
      await Promise.all([
        import("../sql_shell/parquet_location.ts"),
        import("../export/exported_parquet.ts"),
      ]);
    const { saved, name } = file;
    const found = saved === null
      ? await findParquetFiles(this.context, name, 0)
      : null;
    if (found !== null) this.cleanup.defer(found.close);
    const sources = found?.sources ?? [file.savedSource()];
    if (!await isExportedParquet(sources[0])) return null;
    this.#rejectFieldFlags(name);
    return recordsInOrder(sources, exportedParquet);
  }

  async #folder({ path }: InputFile): Promise<RecordInputs | null> {
    const { host, process } = this.context;
    if (
      path === null ||
      !path.startsWith("s3://") && !host.disk.stat(path)?.isDirectory
    ) return null;
    const store = await openObjectStore(path, {
      host,
      env: (name) => process.env(name),
    });
    this.cleanup.defer(() => store.close());
    const sources: ByteSource[] = [];
    for await (const { key, sizeBytes } of store.list("")) {
      const extension = parseFileName(key)?.extension;
      if (extension === undefined) continue;
      const name = `${store.url}/${key}`;
      this.#requireInput(name, extension);
      sources.push({ name, sizeBytes, read: () => store.get(key) });
    }
    if (sources.length === 0) return null;
    this.#rejectFieldFlags(store.url);
    return recordsInOrder(sources, jsonEntries);
  }

  /** Tests the first value, which is a line or a row. */
  #watched(records: RecordInputs, name: string): RecordInputs {
    const { place } = records;
    let state: "first" | "export" | "other" = "first";
    const take = (record: InputRecord | null): InputRecord | null => {
      if (record === null) return null;
      if (state === "first") {
        state = this.#isJsonExport(record.value, name) ? "export" : "other";
      }
      return state === "other"
        ? record
        : storedRecord(recordFromJson(record.value!, place)!);
    };
    return {
      place,
      next() {
        const next = records.next();
        if (state === "other") return next;
        return next instanceof Promise ? next.then(take) : take(next);
      },
    };
  }

  /** @throws {UsageError} If the value begins an export that needs other flags. */
  #isJsonExport(value: Uint8Array | null, name: string): boolean {
    if (value === null) return false;
    const head = decodeUtf8Lossy(value.subarray(0, HEAD_BYTES));
    const { input } = this.options;
    if (
      input === "text" ? head === CSV_COLUMNS : input === "csv" &&
        CSV_ROW.test(head) &&
        Object.keys(JSON.parse(decodeUtf8Lossy(value))).join() === CSV_COLUMNS
    ) this.#requireInput(name, "csv");
    if (!JSON_RECORD.test(head)) return false;
    this.#requireInput(name, "ndjson");
    this.#rejectFieldFlags(name);
    return true;
  }

  #requireInput(name: string, extension: string): void {
    const { input } = this.options;
    const loads = extension === "ndjson"
      ? input === "ndjson" || input === "json"
      : input === extension && (input === "json" || input === "parquet");
    if (loads) return;
    const isComplete = /json|parquet/.test(extension);
    throw new UsageError(
      `${name} is an export of whole records${
        isComplete
          ? `; load it with -i ${extension}`
          : ` as ${extension}, from which kq cannot restore them; export them with -o ndjson, and load that with -i ndjson`
      }${extension === "parquet" ? "" : `; ${AS_VALUES}`}`,
    );
  }

  #rejectFieldFlags(name: string): void {
    for (const flag of ["key-field", "timestamp-field"] as const) {
      if (this.options[flag] === undefined) continue;
      throw new UsageError(
        `${name} is an export of whole records, which have their keys and timestamps; omit --${flag}`,
      );
    }
  }
}

/** As with `-i ndjson`, only a side that is marked as decoded needs its schema again. */
function storedRecord(record: InputRecord): InputRecord {
  return { ...record, decoded: record.decoded ?? [] };
}

function baseName(path: string): string {
  return path.replace(/^.*[/\\]/s, "");
}

/** Reads ndjson, or an array that has one record in each line, as `-o json` writes it. */
async function* jsonEntries(source: ByteSource): AsyncGenerator<Entry[]> {
  const bytes = await source.read(0, source.sizeBytes), entries: Entry[] = [];
  const isArray = source.name.endsWith(".json");
  for (let start = 0, number = 1; start < bytes.length; number++) {
    const end = bytes.indexOf(LF, start) + 1 || bytes.length;
    let line = bytes.subarray(start, start = end);
    const head = decodeUtf8Lossy(line.subarray(0, HEAD_BYTES)).trim();
    if (isArray && (head === "[" || head === "]")) continue;
    const found = JSON_RECORD.exec(head);
    if (found === null) {
      throw new RecordError(
        `${source.name}: line ${number} is not an exported record`,
      );
    }
    if (isArray && line.at(-2) === COMMA) line = line.subarray(0, -2);
    entries.push({ offset: Number(found[1]), line });
  }
  yield entries;
}

/** The files of one range are in different time folders, and together no larger than one file. */
async function* entriesInOrder(
  sources: readonly ByteSource[],
  read: ReadEntries,
): AsyncGenerator<readonly Entry[]> {
  const ranges = Map.groupBy(
    sources,
    ({ name }) => parseFileName(baseName(name)) ? baseName(name) : name,
  );
  for (const name of [...ranges.keys()].sort()) {
    const files = ranges.get(name)!;
    if (files.length === 1) {
      yield* read(files[0]);
      continue;
    }
    const lists: (readonly Entry[])[] = [];
    for (const file of files) lists.push(...await Array.fromAsync(read(file)));
    yield lists.flat().sort((a, b) => a.offset - b.offset);
  }
}

function recordsInOrder(
  sources: readonly ByteSource[],
  read: ReadEntries,
): RecordInputs {
  const lists = entriesInOrder(sources, read), place = new InputPlace("row");
  let list: readonly Entry[] = [], index = 0;
  const next = (): ReturnType<RecordInputs["next"]> => {
    if (index < list.length) {
      const entry = list[index++];
      place.number++;
      return "line" in entry ? recordFromJson(entry.line, place) : entry;
    }
    return lists.next().then(({ done, value }) => {
      if (done) return null;
      [list, index] = [value, 0];
      return next();
    }, (error) => {
      throw error instanceof RecordError
        ? new UsageError(error.message)
        : error;
    });
  };
  return { place, next };
}
