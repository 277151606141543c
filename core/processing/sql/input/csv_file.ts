// A CSV file as people save it: finds its separator and its header, below any title.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  sampleRows,
  SEPARATORS,
  tableHeight,
} from "../../../platform/base/csv_separator.ts";
import type { ReadChunk } from "../../../platform/base/read_chunk.ts";
import { MIB } from "../../../platform/base/units.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { RecordError } from "../formats/format.ts";
import { cellsOf } from "../formats/delimited.ts";
import { CsvCells } from "./csv_cells.ts";
import {
  csvRowEnd,
  firstLines,
  lineEnd,
  type RowLimit,
  type Runs,
  SAMPLE_BYTES_MAX,
  textRows,
} from "./text_rows.ts";

export interface CsvFile {
  readonly delimiter: string;
  readonly header: readonly string[];
  /** See `CsvOptions`. */
  readonly isEscaped: boolean;
  /** Whether there is a header line, and each of its names is in quotes. */
  readonly isHeaderQuoted: boolean;
  /** The rows below the header. @param read The file from its start, in place of `open`. */
  rows(runs?: Runs, read?: ReadChunk): AsyncGenerator<TopicRecord[]>;
  /** Messages for standard error. */
  readonly notes: readonly string[];
}

/** How a file reads with one separator. */
interface Reading {
  readonly delimiter: string;
  readonly titleCount: number;
  /** The header, and the rows of the sample below it. */
  readonly rows: readonly (readonly string[] | null)[];
  /** See `tableHeight`. */
  readonly height: number;
}

const SAMPLE_LINE_COUNT = 200;
const TITLE_COUNT_MAX = 9;

export interface CsvOptions {
  /** The separator, if the user has named it. */
  readonly delimiter: string | undefined;
  /** Whether the file's name or format promises tabs. */
  readonly isTsv: boolean;
  /** The columns of a file without a header line. */
  readonly names?: readonly string[];
  /** Whether the file is in PostgreSQL's text format, which has escapes and no quoting. */
  readonly isEscaped?: boolean;
  readonly rowLimit?: RowLimit;
}

/** A file has no header line, because it has no lines. */
export class EmptyFileError extends RecordError {}

/** The first lines of a file. */
interface Sample {
  readonly lines: readonly string[];
  readonly isWhole: boolean;
}

/**
 * @param open Opens the file at its start.
 * @throws {RecordError} If the file is empty, or can be read in two ways.
 */
export async function openCsv(
  open: () => ReadChunk,
  path: string,
  { delimiter: given, isTsv, names, isEscaped = false, rowLimit }: CsvOptions,
): Promise<CsvFile> {
  const sample = await firstLines(open(), path, SAMPLE_LINE_COUNT, rowLimit);
  const { lines } = sample;
  // Excel's line that names the separator.
  const declared = /^"?sep=([\t -~])"?$/i.exec(lines[0] ?? "")?.[1];
  if (declared !== undefined) lines.shift();
  if (lines.length === 0 && names === undefined) {
    throw new EmptyFileError(
      `${path} is empty; its first line must name the columns`,
    );
  }
  const named = given ?? declared;
  const reading = names !== undefined
    ? null
    : named !== undefined
    ? readingOf(sample, named, true)
    : isTsv
    ? tabReading(sample, path)
    : detect(sample, path);
  if (reading !== null) checkNoTitle(reading, path);
  const delimiter = reading?.delimiter ?? named ??
    (isTsv ? "\t" : separatorFor(names!.length, sample, path));
  const titleCount = reading?.titleCount ?? 0;
  const aboveCount = titleCount + Number(declared !== undefined);
  const rowEnd = isEscaped ? lineEnd : csvRowEnd(delimiter);
  const rows = (skippedCount: number, runs?: Runs, read = open()) =>
    textRows(read, path, rowEnd, skippedCount, runs, rowLimit);
  const line: Uint8Array | null = names === undefined
    ? (await rows(aboveCount).next()).value[0].value
    : null;
  if (line !== null && line.length > SAMPLE_BYTES_MAX) {
    throw new RecordError(
      `${path}: the header is longer than the limit of ${
        SAMPLE_BYTES_MAX / MIB
      } MiB; check that the file is CSV, and has line breaks`,
    );
  }
  const header = names ?? cellsOf(decodeUtf8(line!), delimiter);
  const cells = new CsvCells(delimiter, header);
  if (line !== null) cells.split(line);
  return {
    delimiter,
    header,
    isEscaped,
    isHeaderQuoted: header.every((name, at) =>
      name === "" || cells.areQuoted[at] === 1
    ),
    rows: (runs, read) => rows(aboveCount + Number(line !== null), runs, read),
    notes: titleCount === 0
      ? []
      : [`${path}: skipped ${titleCount} line(s) above the header`],
  };
}

/** The separator of a file without a header. If none gives that many cells, the first row's error says so. */
function separatorFor(cellCount: number, sample: Sample, path: string): string {
  const [best, second] = SEPARATORS.map((delimiter) => {
    const rows = sampleRows(sample.lines, delimiter);
    const fits = cellCount > 1 && rows[0]?.length === cellCount;
    return { delimiter, height: fits ? tableHeight(rows) : 0 };
  }).sort((a, b) => b.height - a.height);
  if (second.height === 0 || second.height < best.height) return best.delimiter;
  throw twoSeparatorsError(path, best.delimiter, second.delimiter);
}

function twoSeparatorsError(
  path: string,
  ...separators: string[]
): RecordError {
  const [a, b] = separators.map((each) => `'${each.replace("\t", "\\t")}'`);
  return new RecordError(
    `${path}: its cells may be separated by ${a} or by ${b}; name the separator, as in --delimiter ${b}`,
  );
}

/** The separator that keeps the header's number of cells for the most rows. */
function detect(sample: Sample, path: string): Reading {
  const { lines } = sample;
  const all = SEPARATORS.map((each) => readingOf(sample, each, false));
  const tables = all.filter(({ height, rows }) =>
    height >= Math.min(2, rows.length)
  );
  // A line is a title only if no separator makes it a header.
  const titleCount = Math.min(...tables.map((each) => each.titleCount));
  const [best, second] =
    (tables.length === 0
      ? all
      : tables.filter((each) => each.titleCount === titleCount)).toSorted((
        a,
        b,
      ) => b.height - a.height);
  if (best.height === 0) {
    // One column, whose numbers may have decimal commas.
    const hasCommas = lines.some((line) => /^-?\d+,\d+$/.test(line));
    return all[hasCommas && !lines[0].includes(",") ? 1 : 0];
  }
  const isWhole = ({ height, rows }: Reading) => height === rows.length;
  if (second === undefined || second.height < 2 && best.height >= 2) {
    return best;
  }
  if (second.height === 0 || isWhole(best) && !isWhole(second)) return best;
  throw twoSeparatorsError(path, best.delimiter, second.delimiter);
}

/** A table with another separator would pass as a single column. */
function tabReading(sample: Sample, path: string): Reading {
  const reading = readingOf(sample, "\t", true);
  const other = reading.height === 0 &&
    SEPARATORS.find((each) =>
      startsTable(readingOf(sample, each, false).rows, false)
    );
  if (!other) return reading;
  throw new RecordError(
    `${path}: its header has no tab, and its cells may be separated by '${other}'; name the separator, as in --delimiter '${other}', or '\\t' for one column`,
  );
}

function readingOf(
  { lines, isWhole }: Sample,
  delimiter: string,
  isNamed: boolean,
): Reading {
  const rowsBelow = (count: number) => {
    const rows = sampleRows(lines.slice(count), delimiter);
    // The sample may end inside a quoted cell.
    return !isWhole && rows.length > 1 ? rows.slice(0, -1) : rows;
  };
  let titleCount = lines.slice(0, TITLE_COUNT_MAX + 1).findIndex((line) =>
    !isTitle(sampleRows([line], delimiter)[0])
  );
  if (titleCount < 0 || !startsTable(rowsBelow(titleCount), isNamed)) {
    titleCount = 0;
  }
  const rows = rowsBelow(titleCount);
  return { delimiter, titleCount, rows, height: tableHeight(rows) };
}

/** A title has one cell at most. A spreadsheet pads it with empty cells. */
function isTitle(cells: readonly string[] | null): boolean {
  return cells !== null && cells.slice(1).every((cell) => cell === "");
}

/** Whether rows below a title begin with a header. `Lee, Ann` is more likely a cell of a single column. */
function startsTable(rows: Reading["rows"], isNamed: boolean): boolean {
  return tableHeight(rows) >= 2 &&
    rows[0]!.every((cell) =>
      /\p{L}/u.test(cell) && (isNamed || !cell.startsWith(" "))
    );
}

/** A padded title that was not skipped, or a row of group names, would become the header, and the header a row. */
function checkNoTitle(
  { rows: [header, ...below] }: Reading,
  path: string,
): void {
  if (header === null) return;
  if (header.length > 1 && isTitle(header) && !below.every(isTitle)) {
    throw new RecordError(
      `${path}: the first line has only one name, so it may be a title; remove it, or name each column`,
    );
  }
  if (header.includes("", 1) && startsTable(below, true)) {
    throw new RecordError(
      `${path}: the header lacks names that the next row has, so it may span two rows; keep one row that names each column`,
    );
  }
}
