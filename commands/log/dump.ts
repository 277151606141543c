// kq log dump

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { jsonText } from "../../core/tools/cli/formats/json_text.ts";
import { jsonBytes } from "../../core/tools/cli/formats/record_json.ts";
import {
  cellText,
  printable,
  type Row,
} from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { type Disk, HostError } from "../../core/platform/host/host.ts";
import { CorruptFileError } from "../../core/log/corrupt_file_error.ts";
import { fileNameOf, folderOf } from "../../core/platform/host/paths.ts";
import { pendingReplay } from "../../core/log/journal/replay_journal.ts";
import { LOG_SUFFIX } from "../../core/log/segment/segment_names.ts";
import { dumpableFiles, dumpFile } from "../../core/log/verify/dump.ts";
import type { DumpRow } from "../../core/log/verify/dump_rows.ts";
import { timeOf } from "../../core/platform/record/record.ts";

export default command({
  details: `
    Reads .log, .index, .timeindex, .txnindex, .snapshot and checkpoint files written by kq or
    Apache Kafka. The file name decides the format. Changes nothing. After a power cut, it exits
    with 1 if a partition's newest records are only in the journal.`,
  args: [{
    name: "PATH",
    doc: "A file, or a partition directory",
    optional: true,
    many: true,
  }],
  flags: {
    files: {
      kind: "text",
      value: "PATH,…",
      doc: "The same, as a comma-separated list",
    },
    "print-data-log": {
      kind: "switch",
      short: "r",
      also: ["records"],
      doc: "Show the records of each batch",
    },
    "deep-iteration": { kind: "switch", doc: "Same as --print-data-log" },
    "from-offset": {
      kind: "whole",
      short: "s",
      min: 0,
      doc: "Skip everything before this offset",
    },
    output: {
      kind: "choice",
      short: "o",
      of: ["text", "json", "ndjson"],
      default: "text",
      doc: "Output format",
    },
  },
  permissions: null,
  examples: [
    "kq log dump kq-data/orders-0",
    "kq log dump kq-data/orders-0/00000000000000000000.log -r -o ndjson",
  ],
  run: async ({ host, out }, { flags, args }) => {
    const paths = [...args, ...flags.files?.split(",") ?? []];
    if (paths.length === 0) throw new UsageError("PATH is missing");
    const withRecords = flags["print-data-log"] || flags["deep-iteration"];
    const options = { withRecords, fromOffset: flags["from-offset"] };
    let faultCount = 0;
    let isFirst = true;
    if (flags.output === "json") await out.text("[");
    const files = paths.flatMap((path) => filesOf(host.disk, path));
    for (const path of files) {
      if (flags.output === "text") await out.line(`Dumping ${path}`);
      for (const row of rowsOf(host.disk, path, options)) {
        if (row.kind === "fault") faultCount++;
        if (flags.output === "text") {
          await out.line(textLine(row));
          continue;
        }
        const json = jsonText({ path, ...jsonRow(row) });
        if (flags.output === "ndjson") await out.line(json);
        else await out.text(`${isFirst ? "\n" : ",\n"}  ${json}`);
        isFirst = false;
      }
    }
    if (flags.output === "json") await out.line(isFirst ? "]" : "\n]");
    checkNothingToReplay(host.disk, files);
    if (faultCount > 0) {
      throw new ExitError(ExitCode.FAILED, `${faultCount} faults found`);
    }
  },
});

/** After a power cut, the newest records may be only in the journal. */
function checkNothingToReplay(disk: Disk, files: readonly string[]): void {
  const folders = files.filter((path) => path.endsWith(LOG_SUFFIX))
    .map((path) => folderOf(disk.absolutePath?.(path) ?? path));
  for (const [directory, within] of Map.groupBy(folders, folderOf)) {
    const { names } = pendingReplay(disk, directory);
    const folder = within.find((path) => names.has(fileNameOf(path)));
    if (folder === undefined) continue;
    throw new ExitError(
      ExitCode.FAILED,
      `${folder} lacks records that the journal of its log directory has; start the broker, or run kq log verify --repair on the log directory`,
    );
  }
}

function filesOf(disk: Disk, path: string): string[] {
  const info = disk.stat(path);
  if (info === null) {
    throw new ExitError(ExitCode.NOT_FOUND, `${path} does not exist`);
  }
  if (!info.isDirectory) return [path];
  const files = dumpableFiles(disk, path);
  if (files.length > 0) return files;
  throw new ExitError(ExitCode.NOT_FOUND, `${path} has no log files`);
}

function* rowsOf(
  disk: Disk,
  path: string,
  options: Parameters<typeof dumpFile>[2],
): Iterable<DumpRow> {
  try {
    yield* dumpFile(disk, path, options);
  } catch (error) {
    if (error instanceof CorruptFileError) {
      throw new UsageError(error.message);
    }
    if (error instanceof HostError) {
      throw new ExitError(ExitCode.FAILED, error.message);
    }
    throw error;
  }
}

function jsonRow(row: DumpRow): Row {
  const { ...fields } = row as unknown as { [field: string]: unknown };
  for (const [field, value] of Object.entries(fields)) {
    if (value instanceof Uint8Array) fields[field] = jsonBytes(value);
  }
  if (row.kind === "record") {
    fields.timestampMs = timeOf(row);
    delete fields.wideTimestampMs;
    fields.headers = row.headers.map(({ key, value }) => ({
      key,
      value: jsonBytes(value),
    }));
  }
  return fields as Row;
}

/** One line per row, such as `offset: 0 position: 0`; records are indented. */
function textLine(row: DumpRow): string {
  const { kind, ...fields } = jsonRow(row);
  const pairs = Object.entries(fields).map(([field, value]) =>
    `${field}: ${printable(cellText(value))}`
  );
  const prefix = kind === "record" ? "| " : kind === "fault" ? "FAULT " : "";
  return prefix + pairs.join(" ");
}
