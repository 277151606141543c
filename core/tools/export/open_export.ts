// Opens an export's folder, and chooses the form of its files: a folder continues as it began.

import type { ObjectStore } from "../../platform/objects/object_store.ts";
import { openObjectStore } from "../../platform/objects/open_store.ts";
import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { TopicContents } from "../registry/topic_contents.ts";
import { Batches } from "../sinks/batch.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";
import { ExportFolder } from "./export_folder.ts";
import {
  formatOfExtension,
  LastRanges,
  type TimeFolders,
} from "./file_names.ts";
import { type FileLimits, FileSink } from "./file_sink.ts";
import {
  keptRanges,
  printedRanges,
  printingEncoder,
  type RangeFormat,
} from "./open_ranges.ts";
import { type ExportForm, Positions } from "./positions.ts";
import type { Table } from "./table/columns.ts";

const TABLE = "parquet-table";

interface BegunForm extends ExportForm {
  /** The columns of the newest file. */
  readonly table?: Table;
}

export interface ExportRequest extends FileLimits {
  readonly location: string;
  /** `null` if the command line names none. */
  readonly format: string | null;
  readonly timeFolders: TimeFolders | null;
  readonly contents: TopicContents;
  /** Whether a new export to Parquet has the stored values in one column, in place of a table. */
  readonly keepsBytes: boolean;
  readonly printersOf: (format: string) => Promise<Batches["printerFor"]>;
}

export async function openExport(
  context: CommandContext,
  calls: MemberCalls,
  request: ExportRequest,
): Promise<FileSink> {
  const { host, process } = context, { location } = request;
  if (host.disk.stat(location)?.isDirectory === false) {
    throw new UsageError(`--output-dir: ${location} is a file; name a folder`);
  }
  const store = await openObjectStore(location, {
    host,
    env: (name) => process.env(name),
  });
  try {
    const positions = new Positions(host, store);
    await calls.retrying(() => positions.load());
    const begun: BegunForm | null = positions.form ??
      await calls.retrying(() => formOfFiles(store));
    const form = formOf(request, begun, store.url);
    const format = form.format === TABLE
      ? (await import("./table/table_format.ts")).tableFormat(context, {
        ...request,
        ...form,
        store,
        calls,
        known: begun?.table ?? null,
      })
      : printedFormat(await request.printersOf(form.format), form);
    const folder = new ExportFolder(context, calls, store, form, positions);
    return new FileSink(context, calls, folder, format, request);
  } catch (error) {
    store.close();
    throw error;
  }
}

function printedFormat(
  printerFor: Batches["printerFor"],
  { timeFolders }: ExportForm,
): RangeFormat {
  const batches = new Batches(printerFor);
  return timeFolders === null
    ? printedRanges(batches)
    : keptRanges(timeFolders, printingEncoder(batches));
}

/** For a folder that 2.0.0 began, or that was copied without `.kq/`. */
async function formOfFiles(store: ObjectStore): Promise<BegunForm | null> {
  const newest = (await LastRanges.list(store)).newest();
  if (newest === undefined) return null;
  const { extension, timeFolders, names: [name] } = newest;
  if (extension === "parquet") {
    const { tableOfObject } = await import("./table/table_file.ts");
    const table = await tableOfObject(store, name);
    if (table !== null) return { format: TABLE, timeFolders, table };
  }
  return { format: formatOfExtension(extension), timeFolders };
}

function formOf(
  { format: named, timeFolders, keepsBytes }: ExportRequest,
  begun: ExportForm | null,
  url: string,
): ExportForm {
  const isTable = begun?.format.startsWith("parquet")
    ? begun.format === TABLE
    : !keepsBytes;
  const format = named === "parquet" && isTable ? TABLE : named;
  if (begun === null) return { format: format ?? "ndjson", timeFolders };
  if (timeFolders !== null && timeFolders !== begun.timeFolders) {
    throw new UsageError(
      `--folder-by ${timeFolders}: the export to ${url} began ${
        begun.timeFolders === null
          ? "without time folders"
          : `with --folder-by ${begun.timeFolders}`
      }, and query engines cannot read both layouts as one table; omit the flag, or use another folder`,
    );
  }
  return { format: format ?? begun.format, timeFolders: begun.timeFolders };
}
