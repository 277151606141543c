// `--output-dir … -o parquet`: writes records as a table, which gains columns as they gain fields.

import { giveWay } from "../../../platform/host/host.ts";
import type { ObjectStore } from "../../../platform/objects/object_store.ts";
import type { CommandContext } from "../../cli/command.ts";
import type { TopicContents } from "../../registry/topic_contents.ts";
import type { MemberCalls } from "../../sinks/member_calls.ts";
import { FOLDER_COLUMNS, type TimeFolders } from "../file_names.ts";
import { KeptRecord } from "../kept_records.ts";
import {
  type FileContent,
  type FileRecords,
  keptRanges,
  type RangeFormat,
} from "../open_ranges.ts";
import { AgreedTable } from "./agreed_table.ts";
import type { Table } from "./columns.ts";
import { Fit } from "./json_columns.ts";
import { RecordContents } from "./record_contents.ts";
import { TableRows } from "./table_rows.ts";
import { TableSample } from "./table_sample.ts";

/** The type of a new column is chosen from this many of the waiting records, at even distances. */
const SAMPLE_COUNT = 5000;

interface TableOptions {
  readonly store: ObjectStore;
  readonly calls: MemberCalls;
  readonly contents: TopicContents;
  readonly timeFolders: TimeFolders | null;
  /** As for `AgreedTable`. */
  readonly known: Table | null;
}

export function tableFormat(
  context: CommandContext,
  { store, calls, contents, timeFolders, known }: TableOptions,
): RangeFormat {
  const files = new TableFiles(
    context,
    new RecordContents(contents),
    new AgreedTable(context.host, store, (call) => calls.retrying(call), known),
    timeFolders === null ? [] : FOLDER_COLUMNS[timeFolders],
  );
  return {
    ...keptRanges(timeFolders, (file, others) => files.encode(file, others)),
    decodes: true,
    end: () => files.noteUnfit(),
  };
}

interface Unfit {
  count: number;
  first: string;
}

class TableFiles {
  #rows: TableRows | null = null;
  /** The files share one set of buffers, so they are encoded one after another. */
  #turn: Promise<unknown> = Promise.resolve();
  readonly #unfit: Unfit = { count: 0, first: "" };

  constructor(
    private readonly context: CommandContext,
    private readonly contents: RecordContents,
    private readonly agreed: AgreedTable,
    private readonly reserved: readonly string[],
  ) {}

  async encode(
    file: FileRecords,
    others: () => FileRecords[],
  ): Promise<FileContent> {
    const encoded = this.#turn.then(() => this.#encode(file, others));
    this.#turn = encoded.catch(() => {});
    const bytes = await (await encoded).bytes;
    return {
      deliver: (use) => use(bytes),
      deliverParts: (use) => use([bytes]),
    };
  }

  noteUnfit(): void {
    const { count, first } = this.#unfit;
    if (count === 0) return;
    this.context.note(
      `warning: ${
        count === 1 ? "1 record does" : `${count} records do`
      } not fit the table's columns, so the column _raw has the whole value; the first is ${first}`,
    );
  }

  /** Resolves when the buffers are free, which is before the file's bytes are complete. */
  async #encode(
    file: FileRecords,
    others: () => FileRecords[],
  ): Promise<{ bytes: Promise<Uint8Array> }> {
    if (this.#rows === null) await this.#extend([others()]);
    for (;;) {
      const { unfit, novel } = await this.#addRows(this.#rows!, file);
      const sampled = [[{ kept: file.kept, addresses: novel }], others()];
      if (novel.length > 0 && await this.#extend(sampled)) continue;
      this.#unfit.count += unfit.count;
      this.#unfit.first ||= unfit.first;
      await this.#rows!.endGroup();
      return { bytes: this.#rows!.finish() };
    }
  }

  /** @returns Also the addresses of the records that have a field without a column. */
  async #addRows(
    rows: TableRows,
    { kept, addresses }: FileRecords,
  ): Promise<{ unfit: Unfit; novel: number[] }> {
    const unfit = { count: 0, first: "" }, novel: number[] = [];
    const record = new KeptRecord(kept);
    rows.begin(kept);
    for (let index = 0; index < addresses.length; index++) {
      if (rows.isGroupFull) {
        await rows.endGroup();
        await giveWay(this.context.host.clock);
      }
      const found = this.contents.of(record.at(addresses[index]));
      const content = found instanceof Promise ? await found : found;
      const fit = rows.add(record, content);
      if (fit === Fit.EXACT) continue;
      if (fit === Fit.NEW_FIELD) novel.push(addresses[index]);
      if (unfit.count++ > 0) continue;
      unfit.first =
        `${kept.topic}:${kept.partition} at offset ${record.offset}${
          typeof content.value === "string" ? ` (${content.value})` : ""
        }`;
    }
    return { unfit, novel };
  }

  /** Takes a sample of each list of files. @returns Whether the table has changed. */
  async #extend(lists: readonly (readonly FileRecords[])[]): Promise<boolean> {
    const sample = new TableSample();
    for (const files of lists) {
      const count = files.reduce((sum, each) => sum + each.addresses.length, 0);
      const step = Math.max(count / SAMPLE_COUNT, 1);
      let position = 0;
      for (const { kept, addresses } of files) {
        const record = new KeptRecord(kept), { length } = addresses;
        for (; position < length; position += step) {
          const found = this.contents.of(record.at(addresses[position | 0]));
          sample.add(record, found instanceof Promise ? await found : found);
        }
        position -= length;
      }
    }
    const key = this.contents.declared("key");
    const table = await this.agreed.extend((known) =>
      sample.extend(known, key, this.reserved)
    );
    if (table === this.#rows?.table) return false;
    this.#rows = new TableRows(table, this.context.host.threads);
    return true;
  }
}
