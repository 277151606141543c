// Reads the files that `kq sql` reads, with its readers. Each row becomes a record with a JSON value.

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { binaryKindOf } from "../../platform/base/file_signature.ts";
import { unpacked } from "../../platform/compress/gunzip_chunks.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import {
  FileError,
  lineEnd,
  objectEnd,
  textRows,
} from "../../processing/sql/input/text_rows.ts";
import { compactText, skipBlanks } from "../../processing/values/json_scan.ts";
import type { Field } from "../../processing/values/sql_type.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { InputPlace } from "../cli/formats/input_place.ts";
import type { RecordInputs } from "../cli/formats/line_reader.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { printable } from "../cli/formats/rows.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { folderFields } from "./folder_fields.ts";
import type { InputFile } from "./input_files.ts";
import { parquetJson } from "./parquet_json.ts";
import type { RowOptions, Rows } from "./row_formats.ts";
import { rowRecords } from "./row_records.ts";

/** Reads a file from its start. @param isChecked Whether an earlier reading has found no error. */
export type ReadRows = (file: InputFile, isChecked: boolean) => RecordInputs;

/** Looks at all files of a load as far as their format needs before the first row. */
export async function openRows(
  context: CommandContext,
  files: readonly InputFile[],
  options: RowOptions,
  cleanup: DisposableStack,
): Promise<ReadRows> {
  const adders = folderFields(context.host.disk, files, options);
  const inputsOf = <T>(file: InputFile, rows: Rows<T>) => {
    const recordOf = rowRecords(options, context.host.clock.wallMs());
    const add = adders.get(file);
    return recordInputs(rows, add ? (json) => recordOf(add(json)) : recordOf);
  };
  const { input } = options;
  if (input === "json" || input === "jsonl") {
    return (file, isChecked) =>
      inputsOf(file, jsonRows(file, options, isChecked));
  }
  try {
    if (input === "parquet") {
      const { checkSameTypes } = await import(
        "../../processing/sql/parquet/parquet_table.ts"
      );
      const tables = new Map<InputFile, ParquetRows>();
      for (const file of files) {
        tables.set(file, await parquetRows(context, file, cleanup));
        file.release();
      }
      checkSameTypes(
        [...tables].map(([{ name }, { columns }]) => ({ name, columns })),
      );
      return (file) => inputsOf(file, tables.get(file)!.rows());
    }
    const { openCsvTable } = await import("./csv_table.ts");
    const rows = await openCsvTable(context, files, options);
    return (file, isChecked) => inputsOf(file, rows(file, isChecked));
  } catch (error) {
    if (!(error instanceof RecordError)) throw error;
    throw new ExitError(ExitCode.FAILED, `${error.message}; nothing was sent`);
  }
}

function recordInputs<T>(
  { unit, lists, lineOf, toJson }: Rows<T>,
  recordOf: (json: Uint8Array) => InputRecord,
): RecordInputs {
  const place = new InputPlace(unit);
  let list: readonly T[] = [], index = 0;
  const buffered = (): InputRecord | null => {
    while (index < list.length) {
      const row = list[index++];
      place.number = lineOf?.(row) ?? place.number + 1;
      try {
        const json = toJson(row);
        if (json !== null) return recordOf(json);
      } catch (error) {
        if (!(error instanceof RecordError)) throw error;
        throw new UsageError(`${place}: ${error.message}`);
      }
    }
    return null;
  };
  const read = async (): Promise<InputRecord | null> => {
    for (;;) {
      const { done, value } = await lists.next().catch((error) => {
        if (!(error instanceof RecordError)) throw error;
        throw new UsageError(
          error instanceof FileError ? error.problem : error.message,
        );
      });
      if (done) return null;
      [list, index] = [value, 0];
      const record = buffered();
      if (record !== null) return record;
    }
  };
  return { place, next: () => buffered() ?? read() };
}

/** A line is sent as it is. An object of several lines becomes one. */
function jsonRows(
  file: InputFile,
  { input, rowLimit }: RowOptions,
  isChecked: boolean,
): Rows<TopicRecord> {
  const isLines = input === "jsonl";
  return {
    unit: "line",
    lists: textRows(
      file.chunks(),
      file.name,
      isLines ? lineEnd : objectEnd,
      0,
      undefined,
      rowLimit,
    ),
    lineOf: ({ line }) => line!,
    toJson({ value }) {
      const bytes = value!;
      if (bytes[0] !== 0x7b && skipBlanks(bytes, 0) === bytes.length) {
        return null;
      }
      if (!isChecked) checkObject(bytes, isLines);
      return isLines || !bytes.includes(10)
        ? bytes
        : encodeUtf8(compactText(bytes, 0, bytes.length));
    },
  };
}

function checkObject(bytes: Uint8Array, isLines: boolean): void {
  const text = decodeUtf8(bytes);
  let problem = `expected a JSON object, got ${
    JSON.stringify(text.slice(0, 40))
  }`;
  try {
    JSON.parse(text);
    if (bytes[skipBlanks(bytes, 0)] === 0x7b) return;
  } catch (error) {
    problem = `is not valid JSON: ${(error as Error).message}`;
  }
  const isOtherLayout = isLines && /^\s*(\[|\{\s*$)/.test(text);
  throw new RecordError(
    problem +
      (isOtherLayout
        ? "; -i json reads an array, or objects of several lines"
        : ""),
  );
}

interface ParquetRows {
  readonly columns: readonly Field[];
  rows(): Rows<Uint8Array>;
}

async function parquetRows(
  context: CommandContext,
  file: InputFile,
  cleanup: DisposableStack,
): Promise<ParquetRows> {
  const [{ openParquet }, { printedScalarOf }, { findParquetFiles }] =
    await Promise.all([
      import("../../processing/sql/parquet/parquet_table.ts"),
      import("../../processing/sql/parquet/scalars.ts"),
      import("../sql_shell/parquet_location.ts"),
    ]);
  const isFile = file.saved !== null ||
    !file.isPipe && !file.name.startsWith("s3://") &&
      context.host.disk.stat(file.name)?.isDirectory === false;
  // Parquet is read from its end.
  if (
    file.isPipe ||
    isFile && binaryKindOf(await file.chunks()() ?? new Uint8Array()) === "gzip"
  ) await file.save(unpacked(file.chunks()));
  file.positionBytes = NaN;
  const { saved } = file;
  const found = saved === null
    ? await findParquetFiles(context, file.name, 0)
    : null;
  if (found !== null) cleanup.defer(found.close);
  for (const note of found?.notes ?? []) context.note(printable(note));
  const { columns, convertedBatches } = await openParquet(
    found?.sources ?? [file.savedSource()],
    found?.foldersOf ?? (() => new Map()),
    printedScalarOf,
  );
  return {
    columns,
    rows: () => ({
      unit: "row",
      lists: convertedBatches(parquetJson(columns)),
      toJson: (json) => json,
    }),
  };
}
