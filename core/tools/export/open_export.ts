// Opens an export's folder, and chooses the form of its files: a folder continues as it began.

import type { ObjectStore } from "../../platform/objects/object_store.ts";
import { openObjectStore } from "../../platform/objects/open_store.ts";
import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import { Batches } from "../sinks/batch.ts";
import type { MemberCalls } from "../sinks/member_calls.ts";
import { ExportFolder } from "./export_folder.ts";
import { LastRanges, type TimeFolders } from "./file_names.ts";
import { type FileLimits, FileSink } from "./file_sink.ts";
import { keptRanges, printedRanges, printingEncoder } from "./open_ranges.ts";
import { type ExportForm, Positions } from "./positions.ts";

export interface ExportRequest extends FileLimits {
  readonly location: string;
  /** `null` if the command line names none. */
  readonly format: string | null;
  readonly timeFolders: TimeFolders | null;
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
    const begun = positions.form ??
      await calls.retrying(() => formOfFiles(store));
    const form = formOf(request, begun, store.url);
    const batches = new Batches(await request.printersOf(form.format));
    const format = form.timeFolders === null
      ? printedRanges(batches)
      : keptRanges(form.timeFolders, printingEncoder(batches));
    const folder = new ExportFolder(context, calls, store, form, positions);
    return new FileSink(context, calls, folder, format, request);
  } catch (error) {
    store.close();
    throw error;
  }
}

/** For a folder that 2.0.0 began, or that was copied without `.kq/`. */
async function formOfFiles(store: ObjectStore): Promise<ExportForm | null> {
  const { newest } = await LastRanges.list(store);
  if (newest === undefined) return null;
  const { extension, timeFolders } = newest;
  const isFormat = /^(ndjson|json|yaml|csv|parquet)$/.test(extension);
  return { format: isFormat ? extension : "text", timeFolders };
}

function formOf(
  { format, timeFolders }: ExportRequest,
  begun: ExportForm | null,
  url: string,
): ExportForm {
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
  return { ...begun, format: format ?? begun.format };
}
