// Group offsets as CSV, in the two formats of Kafka's own tool:
//
//   topic,partition,offset             of one group
//   group,topic,partition,offset       of several
//
// A header line with these names defines the column order and may name other columns.
// Empty lines are skipped.

import { isFormula, splitCsvLine } from "../../platform/base/csv.ts";
import {
  sampleRows,
  SEPARATORS,
  tableHeight,
} from "../../platform/base/csv_separator.ts";
import { type Int64, toInt64 } from "../../platform/base/int64.ts";
import type { Output } from "../cli/output.ts";
import { csvLine } from "../cli/formats/rows.ts";
import { isTopicName } from "../cli/expressions/topic_spec.ts";
import { UsageError } from "../cli/usage_error.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import { CONTROLS } from "../cli/formats/terminal_escapes.ts";
import { nameList } from "../cli/item_errors.ts";

export interface GroupOffset extends TopicPartition {
  readonly group: string;
  readonly offset: Int64;
}

/** A line of a file. */
export interface ImportedOffset extends GroupOffset {
  /** The metadata to commit. Without it, only an unchanged offset keeps its metadata. */
  readonly newMetadata?: string;
  /** The line has the column `metadata` of `kq offset list`, which is escaped for display, and so not imported. */
  readonly hasListedMetadata?: true;
}

/** Metadata may contain line breaks, so its column is encoded. */
const METADATA = "metadata-base64";

/** One group's offsets with their metadata, without a final line break. */
export function exactOffsetCsv(
  offsets:
    readonly (Omit<GroupOffset, "group"> & { readonly metadata: string })[],
  withEmptyMetadata: boolean = false,
): string {
  const lines = offsets.map(({ topic, partition, offset }) =>
    `${topic},${partition},${offset}`
  );
  if (!withEmptyMetadata && offsets.every(({ metadata }) => !metadata)) {
    return lines.join("\n");
  }
  return [
    `topic,partition,offset,${METADATA}`,
    ...lines.map((line, index) =>
      `${line},${encodeUtf8(offsets[index].metadata).toBase64()}`
    ),
  ].join("\n");
}

/** Prints offsets; the group is included if there are several, or on request. */
export async function offsetCsv(
  out: Output,
  offsets: readonly (GroupOffset & { readonly metadata?: string })[],
  options: { readonly namesGroup?: boolean; readonly withMetadata?: boolean } =
    {},
): Promise<void> {
  out.controls = CONTROLS;
  const groups = new Set(offsets.map(({ group }) => group));
  const namesGroup = options.namesGroup ?? groups.size > 1;
  const columns = [
    ...(namesGroup ? [{ field: "group" }] : []),
    { field: "topic" },
    { field: "partition" },
    { field: "offset" },
    ...(options.withMetadata ? [{ field: METADATA }] : []),
  ];
  // A file that starts with a zero byte would be taken for UTF-16.
  if (options.withMetadata || namesGroup && offsets[0]?.group.includes("\0")) {
    await out.line(columns.map(({ field }) => field).join(","));
  }
  for (const { group, topic, partition, offset, metadata } of offsets) {
    const encoded = metadata ? encodeUtf8(metadata).toBase64() : null;
    await out.line(
      csvLine(
        { group, topic, partition, offset, [METADATA]: encoded },
        columns,
        (text) =>
          isFormula(text.replace(/^'+/, ""))
            ? out.formulas.mark(text, "kq offset import removes it")
            : text,
      ),
    );
  }
}

/** For these groups' offsets in a CSV file without the metadata column. */
export function omittedMetadataWarning(
  offsets: readonly { readonly group: string }[],
): string {
  const groups = nameList([...new Set(offsets.map(({ group }) => group))]);
  return `warning: ${groups}: this CSV format does not restore the offsets' metadata, without which a stream application can repeat results; use kq offset export --with-metadata`;
}

/** How PostgreSQL and MySQL write an empty cell. */
const DATABASE_NULL = "\\N";

/** The leading columns of a line, by its number of fields. */
const FIELDS: { readonly [count: number]: readonly string[] } = {
  3: ["topic", "partition", "offset"],
  4: ["group", "topic", "partition", "offset"],
};

/**
 * Reads offsets in either form.
 *
 * @param groups The groups to use for lines that name none.
 * @throws {UsageError} With the invalid line.
 */
export function parseOffsetCsv(
  text: string,
  path: string,
  groups: readonly string[],
): ImportedOffset[] {
  const offsets = new Map<string, ImportedOffset>();
  // Drop Excel's separator line: the separator is detected from the data lines.
  const lines = rowsOf(text.replace(/^sep=.(?=[\r\n])/, ""));
  const first = lines.findIndex((line) => line.trim() !== "");
  const separator = separatorOf(lines[first] ?? "");
  const header = headerOf(splitLine(lines[first] ?? "", separator));
  /** In a spreadsheet, an empty cell often stands for the one above it. */
  let groupAbove: string | null = null;
  lines.forEach((line, index) => {
    const cells = splitLine(line, separator);
    if (cells.every((cell) => cell === "")) return;
    if (header !== null && index === first) return;
    const wrong = (why: string) =>
      new UsageError(
        `${path}:${index + 1} ${why}, got ${JSON.stringify(line)}`,
      );
    const names = header ?? FIELDS[cells.length];
    if (names?.length !== cells.length) {
      throw wrong(
        header === null
          ? "expected [GROUP,]TOPIC,PARTITION,OFFSET"
          : `expected ${header.length} fields, as in the first line`,
      );
    }
    const cell = (name: string) =>
      withoutApostrophe(cells[names.indexOf(name)]);
    const [topic, partition, offset] = FIELDS[3].map(cell);
    if (!/^\d{1,9}$/.test(partition) || !/^\d{1,19}$/.test(offset)) {
      throw wrong("expected integers for partition and offset");
    }
    if (BigInt(offset) >= 2n ** 63n) {
      throw wrong("expected an offset of at most 9223372036854775807");
    }
    if (!isTopicName(topic)) throw wrong("expected a topic name");
    // Kafka allows a group without a name, and an export quotes only that cell.
    const isUnfilled = cell("group") === DATABASE_NULL ||
      cell("group") === "" && !/^"",[^"]/.test(line);
    const named = isUnfilled ? null : cell("group") ?? null;
    if (isUnfilled && groupAbove !== null && !groups.includes(groupAbove)) {
      throw wrong(
        `has no group: if it belongs to ${groupAbove}, fill in the cell`,
      );
    }
    groupAbove = named ?? groupAbove;
    if (named === null && groups.length !== 1) {
      throw wrong(
        groups.length === 0
          ? "has no group: specify one"
          : "has no group, and several are specified",
      );
    }
    const metadata = cell(METADATA) ?? "";
    if (metadata.length % 4 !== 0 || !/^[A-Za-z\d+/]*={0,2}$/.test(metadata)) {
      throw wrong("expected the metadata in base64");
    }
    const group = named ?? groups[0];
    const place = { topic, partition: Number(partition) };
    offsets.set(`${group} ${partitionKey(place)}`, {
      group,
      ...place,
      offset: toInt64(BigInt(offset)),
      ...cell("metadata") && !names.includes(METADATA) &&
        { hasListedMetadata: true as const },
      ...names.includes(METADATA) &&
        { newMetadata: decodeUtf8Lossy(Uint8Array.fromBase64(metadata)) },
    });
  });
  return [...offsets.values()];
}

/**
 * Splits at line breaks outside quotes. A row of several lines is followed by empty rows, so that
 * indexes remain line numbers.
 */
function rowsOf(text: string): string[] {
  const rows = text.split(/\r\n|\r|\n/);
  if (!text.includes('"')) return rows;
  const breaks = text.match(/\r\n|\r|\n/g) ?? [];
  let openAt = -1;
  for (const [index, line] of rows.entries()) {
    const hasOddQuotes = line.split('"').length % 2 === 0;
    if (!hasOddQuotes) continue;
    if (openAt < 0 || !/^[^"]*(""[^"]*)*" *([,;\t]|$)/.test(line)) {
      openAt = /(^|[,;\t]) *"/.test(line) ? index : -1;
      continue;
    }
    for (let next = openAt + 1; next <= index; next++) {
      rows[openAt] += breaks[next - 1] + rows[next];
      rows[next] = "";
    }
    openAt = -1;
  }
  return rows;
}

/** Reverses the escape of a formula. */
function withoutApostrophe(cell: string): string {
  return cell?.startsWith("'") && isFormula(cell.replace(/^'+/, ""))
    ? cell.slice(1)
    : cell;
}

/** Names of columns, in any order and with others between them; `null` for a line of offsets. */
function headerOf(cells: readonly string[]): string[] | null {
  const names = cells.map((cell) => cell.toLowerCase());
  return FIELDS[3].every((name) => names.includes(name)) ? names : null;
}

/** The separator of a spreadsheet depends on its locale. Kafka's own, the comma, is tried first. */
function separatorOf(line: string): string {
  return SEPARATORS.find((each) =>
    tableHeight(sampleRows([line], each), 3) > 0
  ) ?? ",";
}

function splitLine(line: string, separator: string): string[] {
  return splitCsvLine(line, separator, { isLenient: true });
}
