// The tables of kq top: their columns, the order of their rows, and their lines.

import { formatBytes } from "../cli/expressions/rate_expression.ts";
import { cellText, printable, type Row } from "../cli/formats/rows.ts";
import { sumOf } from "../groups/groups.ts";
import type { Activity } from "./rates.ts";

export const TABLES = ["brokers", "topics", "groups", "requests"] as const;
type Table = typeof TABLES[number];

export const SORTS = ["rate", "in", "out", "lag", "p99", "name"] as const;
type Sort = typeof SORTS[number];

/** What is shown, and in which order. */
export interface Choice {
  readonly view: Table | "all";
  readonly sort: Sort;
  /** A substring of topic and group names; in a single-table view, of that table's names. */
  readonly filter: string;
  readonly internal: boolean;
}

type Column = readonly [
  field: string,
  title: string,
  text: (value: number) => string,
  sort?: Sort,
];

const FLOW: readonly Column[] = [
  ["recordsPerSecond", "RECORDS/S", amount, "rate"],
  ["bytesInPerSecond", "IN/S", formatBytes, "in"],
  ["bytesOutPerSecond", "OUT/S", formatBytes, "out"],
];

/** The name comes after these, so that long names do not shift a column. */
export const COLUMNS: Readonly<Record<Table, readonly Column[]>> = {
  brokers: [
    ...FLOW,
    ["loopBusyShare", "BUSY", (share) => `${Math.round(100 * share)}%`],
    ["residentBytes", "MEMORY", formatBytes],
    ["leaderCount", "LEADS", String],
    ["broker", "ID", String],
  ],
  topics: [...FLOW, ["partitionCount", "PARTITIONS", String]],
  groups: [
    ["recordsPerSecond", "RECORDS/S", amount, "rate"],
    ["lag", "LAG", amount, "lag"],
    ["lagPerSecond", "LAG/S", (rate) => (rate > 0 ? "+" : "") + amount(rate)],
    ["memberCount", "MEMBERS", String],
    ["state", "STATE", String],
  ],
  requests: [
    ["requestsPerSecond", "CALLS/S", amount, "rate"],
    ["p50Ms", "P50 MS", amount],
    ["p99Ms", "P99 MS", amount, "p99"],
    ["localP99Ms", "LOCAL P99", amount],
  ],
};

/** So that the first columns stay where they are while their numbers change. */
const WIDTHS_MIN = [9, 7, 7];

export function tablesOf({ view }: Choice): readonly Table[] {
  return view === "all" ? TABLES : [view];
}

/** Highest first; a table that lacks the column is sorted by its rate. */
export function rowsOf(
  activity: Activity,
  table: Table,
  choice: Choice,
): Row[] {
  const { view, sort, internal } = choice;
  const isFiltered = view !== "all" || table === "topics" || table === "groups";
  const part = isFiltered ? choice.filter.toLowerCase() : "";
  const [field] = COLUMNS[table].find((column) => column[3] === sort) ??
    COLUMNS[table][0];
  const size = (row: Row) => sort === "name" ? 0 : Number(row[field] ?? -1);
  const rows: readonly (Row & { name: string })[] = activity[table];
  return rows.filter(({ name, isInternal }) =>
    (internal || !isInternal) && name.toLowerCase().includes(part)
  ).sort((a, b) => size(b) - size(a) || (a.name < b.name ? -1 : 1));
}

/** The heading, then one line per row. */
export function tableLines(table: Table, rows: readonly Row[]): string[] {
  const columns = COLUMNS[table].map(([field, title, text], index) => {
    const cells = rows.map(({ [field]: cell }) =>
      typeof cell === "number" ? text(cell) : printable(cellText(cell))
    );
    const width = cells.reduce(
      (most, { length }) => Math.max(most, length),
      Math.max(title.length, WIDTHS_MIN[index] ?? 0),
    );
    return [title, ...cells].map((cell) => cell.padStart(width));
  });
  const names = rows.map(({ name }) => printable(cellText(name)));
  return [table.slice(0, -1).toUpperCase(), ...names].map((name, line) =>
    [...columns.map((cells) => cells[line]), name].join("  ")
  );
}

/** A one-line summary, then the problems. */
export function summaryLines(activity: Activity): string[] {
  const { time, brokers, groups, unavailableCount, underReplicatedCount } =
    activity;
  const total = (values: (number | null)[]) => {
    const sum = sumOf(values);
    return sum === null ? "-" : amount(sum);
  };
  const troubles = unavailableCount + underReplicatedCount === 0 ? [] : [
    `partitions: ${unavailableCount} without a leader, ` +
    `${underReplicatedCount} under-replicated (kq doctor)`,
  ];
  return [
    `${time.slice(11, 19)} UTC   brokers ${brokers.length}   ` +
    `partitions ${activity.partitionCount}   ` +
    `records/s ${total(brokers.map((each) => each.recordsPerSecond))}   ` +
    `lag ${total(groups.map(({ lag }) => lag))}`,
    ...[
      ...activity.offlineBrokers.map((id) => `broker ${id} is offline`),
      ...troubles,
      ...activity.problems,
    ].map((text) => `! ${printable(text)}`),
  ];
}

const UNITS = [[1e9, 1e9, "G"], [1e6, 1e6, "M"], [1e4, 1e3, "k"]] as const;

/** Such as `0.25`, `1234` and `56.7k`. */
function amount(value: number): string {
  const [, size, unit] = UNITS.find(([from]) => Math.abs(value) >= from) ??
    [0, 1, ""];
  const scaled = Math.abs(value / size);
  const decimals = scaled >= 100 ? 0 : scaled >= 1 ? 1 : 2;
  return Number((value / size).toFixed(decimals)) + unit;
}
