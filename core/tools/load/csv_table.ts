// The CSV files of one load as one table: a column has the same type in all of them.

import type { ReadChunk } from "../../platform/base/read_chunk.ts";
import { didYouMean } from "../../platform/config/did_you_mean.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import { CsvCells } from "../../processing/sql/input/csv_cells.ts";
import {
  type CsvFile,
  EmptyFileError,
  openCsv,
} from "../../processing/sql/input/csv_file.ts";
import {
  columnNames,
  inferCsv,
  MISSING,
} from "../../processing/sql/input/infer_csv.ts";
import { isNumber } from "../../processing/values/sql_type.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { printable } from "../cli/formats/rows.ts";
import { confirmHarms, type Harm } from "../cli/harm.ts";
import { nameList } from "../cli/item_errors.ts";
import { ExitError } from "../cli/usage_error.ts";
import { occasionalPause } from "../sql_shell/pauses.ts";
import { findPsqlNull, quotingOf } from "./csv_dialect.ts";
import { CsvJson } from "./csv_json.ts";
import type { InputFile } from "./input_files.ts";
import type { CellKind, CellRule, RowOptions, Rows } from "./row_formats.ts";

/** Reads a file from its start. @param isChecked Whether an earlier reading has found no error. */
export type ReadCsv = (
  input: InputFile,
  isChecked: boolean,
) => Rows<TopicRecord>;

/** A date, an e-mail address, a boolean or psql's null is rarely the name of a column. */
const VALUE_LIKE = /^(\d{4}-\d\d-\d\d([T ].*)?|\S+@\S+\.\S+|true|false|\\N)$/i;

/**
 * Reads the headers and, unless a schema or flags give the types, all rows.
 *
 * @throws {RecordError}
 */
export async function openCsvTable(
  context: CommandContext,
  inputs: readonly InputFile[],
  options: RowOptions,
): Promise<ReadCsv> {
  const note = (line: string) => context.note(`note: ${printable(line)}`);
  const files = await openFiles(context, inputs, options);
  const types = new ColumnTypes(context, options);
  const hasEmptyTexts = new Map<InputFile, boolean>();
  checkDeclaredNames([...files.values()], options);
  for (const [input, file] of files) {
    file.notes.forEach(note);
    if (options.columnNames !== undefined) {
      await checkNoHeader(file, input.name);
    }
    hasEmptyTexts.set(input, await types.add(file, input.name));
    input.release();
  }
  await types.confirm();
  const noted = new Set<InputFile>();
  return (input, isChecked) => {
    const file = files.get(input);
    if (file === undefined) {
      return { unit: "line", lists: noRows(), toJson: () => null };
    }
    const writer = new CsvJson(file, {
      ruleOf: (name) => types.ruleOf(name),
      hasEmptyTexts: hasEmptyTexts.get(input)!,
      hasSchema: options.ruleOf !== undefined,
    });
    return {
      unit: "line",
      lists: file.rows(undefined, input.chunks()),
      lineOf: ({ line }) => line!,
      toJson({ value, line }) {
        const json = writer.write(value!);
        if (json === null && !isChecked && !noted.has(input)) {
          noted.add(input);
          note(
            `${input.name}: rows with only empty cells are skipped (first: line ${line})`,
          );
        }
        return json;
      },
    };
  };
}

async function* noRows(): AsyncGenerator<TopicRecord[]> {}

/** Leaves out the empty files, unless all are empty. Spark writes a file even for an empty partition. */
async function openFiles(
  context: CommandContext,
  inputs: readonly InputFile[],
  options: RowOptions,
): Promise<Map<InputFile, CsvFile>> {
  const chunksOf = (input: InputFile) => interruptible(context, input.chunks());
  const files = new Map<InputFile, CsvFile>();
  const open = async (input: InputFile, isEscaped: boolean) => {
    files.set(
      input,
      await openCsv(() => chunksOf(input), input.name, {
        delimiter: options.delimiter,
        isTsv: options.input === "tsv",
        names: options.columnNames,
        isEscaped,
        rowLimit: options.rowLimit,
      }),
    );
    input.release();
  };
  const empty: string[] = [];
  for (const input of inputs) {
    // The type of a column depends on all its cells.
    if (input.isPipe) await input.save(input.chunks());
    await open(input, options.escapes === "psql").catch((error) => {
      if (!(error instanceof EmptyFileError)) throw error;
      if (empty.push(input.name) === inputs.length) throw error;
      input.release();
    });
  }
  if (empty.length > 0) {
    context.note(
      printable(
        `note: skipped the empty ${empty.length === 1 ? "file" : "files"} ${
          nameList(empty)
        }`,
      ),
    );
  }
  if (options.escapes !== undefined) return files;
  const withTabs = [...files.keys()].filter((input) =>
    files.get(input)!.delimiter === "\t"
  );
  const psqlNull = await findPsqlNull(
    function* () {
      for (const input of withTabs) {
        yield { name: input.name, read: chunksOf(input) };
        input.release();
      }
    }(),
    options.rowLimit,
  );
  if (psqlNull === null) return files;
  context.note(printable(
    `note: ${psqlNull}, so kq reads PostgreSQL's text format; --escapes none keeps the backslashes`,
  ));
  for (const input of withTabs) await open(input, true);
  return files;
}

function interruptible(context: CommandContext, read: ReadChunk): ReadChunk {
  const pause = occasionalPause(context.host.clock);
  return async () => {
    await pause();
    if (context.interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
    return await read();
  };
}

function checkDeclaredNames(
  files: readonly CsvFile[],
  { columnTypes }: RowOptions,
): void {
  const names = new Set(files.flatMap(({ header }) => columnNames(header)));
  for (const name of columnTypes.keys()) {
    if (names.has(name)) continue;
    throw new RecordError(printable(
      `--column-type ${name}: there is no such column${
        didYouMean(name, [...names]) || `; there are ${nameList([...names])}`
      }`,
    ));
  }
}

/** With `--columns`, a header line would become a record. */
async function checkNoHeader(file: CsvFile, name: string): Promise<void> {
  const { value: rows } = await file.rows().next();
  const cells = new CsvCells(file.delimiter, file.header, file.isEscaped);
  if (
    rows === undefined || cells.split(rows[0].value) !== file.header.length ||
    file.header.some((cell, at) =>
      cell.toLowerCase() !== cells.text(at).trim().toLowerCase()
    )
  ) return;
  throw new RecordError(`${name}: the first line is a header; omit --columns`);
}

/** A column's type comes from `--column-type`, or else from the schema, or else from its cells in all files. */
class ColumnTypes {
  /** For each column with values, the first file that has each kind. */
  readonly #kinds = new Map<string, Map<CellKind, string>>();
  readonly #found: Harm[] = [];
  #firstNames: readonly string[] | undefined;
  #owesHeaderNote = true;

  constructor(
    private readonly context: CommandContext,
    private readonly options: RowOptions,
  ) {}

  ruleOf(name: string): CellRule {
    const { columnTypes, ruleOf } = this.options;
    const [kind = "text", other] = this.#kinds.get(name)?.keys() ?? [];
    const rule = ruleOf?.(name) ??
      { kind: other === undefined ? kind : "text", forNull: "null" };
    return { ...rule, kind: columnTypes.get(name) ?? rule.kind };
  }

  /** @returns See `Quoting.hasEmptyTexts`. */
  async add(file: CsvFile, path: string): Promise<boolean> {
    const { columnTypes, ruleOf } = this.options;
    const names = columnNames(file.header);
    const isKnown = ruleOf !== undefined ||
      names.every((name) => columnTypes.has(name));
    const kinds = isKnown ? [] : await this.#infer(file, path);
    const { hasEmptyTexts, textColumns } = await quotingOf(
      file,
      [...kinds.keys()].filter((index) => (kinds[index] ?? "text") !== "text"),
    );
    for (const [index, inferred] of kinds.entries()) {
      if (inferred === null) continue;
      this.#kinds.getOrInsert(names[index], new Map())
        .getOrInsert(textColumns.has(index) ? "text" : inferred, path);
    }
    return hasEmptyTexts;
  }

  /** @throws If a type or the header is in doubt, and the user does not accept that. */
  async confirm(): Promise<void> {
    for (const [name, kinds] of this.#kinds) {
      if (kinds.size < 2) continue;
      const places = [...kinds].map(([kind, path]) => `${kind} in ${path}`);
      this.#note(
        `note: column ${name} is text in all files, because its type differs: ${
          places.join(", ")
        }`,
      );
    }
    await confirmHarms(this.context, this.options, {
      found: this.#found,
      flag: "yes",
    }, "nothing was sent");
  }

  /** `null` for a column that is declared, or has no values. */
  async #infer(file: CsvFile, path: string): Promise<(CellKind | null)[]> {
    const { source, ambiguousCells, strayTexts, haveValues, isHeaderData } =
      await inferCsv(
        path,
        file.header,
        file.rows,
        file.delimiter,
        file.isEscaped,
      );
    const kinds = columnNames(file.header).map((name, index) => {
      if (this.options.columnTypes.has(name) || !haveValues[index]) return null;
      const stray = strayTexts[index], { type } = source.values[index];
      if (stray?.isOnlyOne) {
        this.#found.push("send numbers as text");
        this.#note(
          `warning: column ${name} has only numbers, except ${stray.first}; correct that cell, remove a row of totals or units, or declare the column with --column-type`,
        );
      } else if (stray !== null) {
        this.#note(
          `note: column ${name} stays text, because not all its cells are plain numbers (first: ${stray.first})`,
        );
      }
      if (ambiguousCells[index] === null) {
        return isNumber(type)
          ? "number"
          : type.kind === "BOOLEAN"
          ? "boolean"
          : "text";
      }
      this.#note(
        `note: column ${name} stays text, because its point may separate thousands (first: ${
          ambiguousCells[index]
        })`,
      );
      return "text";
    });
    this.#checkHeader(
      file,
      path,
      isHeaderData,
      kinds.every((kind, index) =>
        (kind ?? "text") === "text" || MISSING.test(file.header[index].trim())
      ),
    );
    return kinds;
  }

  /** @param isUnproven If so, no column distinguishes the header from a row. */
  #checkHeader(
    { header }: CsvFile,
    path: string,
    isHeaderData: boolean,
    isUnproven: boolean,
  ): void {
    const { options } = this;
    if (options.columnNames !== undefined) return;
    // A flag that names a column shows that the user expects a header.
    const isExpected = options.columnTypes.size > 0 ||
      (options["key-field"] ?? options["timestamp-field"]) !== undefined;
    const names = columnNames(header), firstNames = this.#firstNames ??= names;
    // `split` leaves the header in the first part only.
    const isLaterPart = names.length === firstNames.length &&
      !names.some((name) => firstNames.includes(name));
    if (
      isHeaderData || isUnproven && (isLaterPart ||
          !isExpected && header.some((cell) => VALUE_LIKE.test(cell.trim())))
    ) {
      this.#found.push("take a row for the header");
      this.#note(
        `warning: ${path}: the first line names the fields, but looks like a row; if it is one, name the fields with --columns`,
      );
    } else if (isUnproven && !isExpected && this.#owesHeaderNote) {
      this.#owesHeaderNote = false;
      this.#note(
        `note: ${path}: the first line names the fields (${
          nameList(names)
        }); for a file without a header, use --columns`,
      );
    }
  }

  #note(line: string): void {
    this.context.note(printable(line));
  }
}
