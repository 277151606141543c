// A table with click-to-sort, a filter, and paging for long lists.

import { type ComponentChildren, Fragment } from "preact";
import { useEffect, useState } from "preact/hooks";
import { count, type Figure, visible } from "../format.ts";

export interface Column<T> {
  readonly title: string;
  /** The value for sorting and filtering; also displayed unless there is a `cell`. */
  readonly value: (row: T) => string | Figure;
  readonly cell?: (row: T) => ComponentChildren;
  readonly kind?: "figure" | "rest";
}

/** A column for a row's field, or for a value derived from the row. */
export function column<T>(
  title: string,
  value: Column<T>["value"],
  cell?: Column<T>["cell"],
): Column<T> {
  return { title, value, cell };
}

export function figure<T>(
  title: string,
  value: (row: T) => Figure,
  text = count,
): Column<T> {
  return { title, value, cell: (row) => text(value(row)), kind: "figure" };
}

interface TableProps<T> {
  readonly rows: readonly T[];
  readonly columns: readonly Column<T>[];
  /** The text to show if there are no rows. */
  readonly empty: string;
  /** By default, long lists have a filter. */
  readonly hasFilter?: boolean;
  /** How many rows are shown at first. */
  readonly partRows?: number;
  /** Called with the filter's text when the user pauses typing. */
  readonly onFilter?: (filter: string) => void;
  /** The content that expands below a row on click. */
  readonly detail?: (row: T) => ComponentChildren;
}

interface Order {
  readonly index: number;
  readonly sign: number;
}

const PART_ROWS = 100;
const LONG_ROWS = 15;
const TYPING_MS = 400;
const BY_NAME = new Intl.Collator("en", { numeric: true });

export function Table<T>(
  { rows, columns, empty, hasFilter, partRows, onFilter, detail }: TableProps<
    T
  >,
) {
  const [filter, setFilter] = useState("");
  const [order, setOrder] = useState<Order | null>(null);
  const [partCount, setPartCount] = useState(1);
  const shownMax = partCount * (partRows ?? PART_ROWS);
  useEffect(() => {
    const timer = setTimeout(() => onFilter?.(filter), TYPING_MS);
    return () => clearTimeout(timer);
  }, [filter]);
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  const found = sorted(filtered(rows, columns, filter), columns, order);
  return (
    <>
      {(filter !== "" || (hasFilter ?? rows.length > LONG_ROWS)) && (
        <div class="filter">
          <input
            type="search"
            placeholder="Filter"
            aria-label="Filter"
            value={filter}
            onInput={(event) => setFilter(event.currentTarget.value)}
          />
          {count(found.length)} of {count(rows.length)}
        </div>
      )}
      <div class="scrolls">
        <table>
          <Head columns={columns} order={order} setOrder={setOrder} />
          <Body
            columns={columns}
            rows={found.slice(0, shownMax)}
            detail={detail}
            keepsOpen={filter === ""}
          />
        </table>
      </div>
      {found.length > shownMax && (
        <p class="empty">
          Showing {count(shownMax)} of {count(found.length)}.{" "}
          <button type="button" onClick={() => setPartCount(partCount * 3)}>
            Show more
          </button>
        </p>
      )}
    </>
  );
}

/** The rows that have each word of the filter in some text column. */
export function filtered<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  filter: string,
): readonly T[] {
  const words = filter.toLowerCase().match(/\S+/g) ?? [];
  const has = (value: string | Figure, word: string) =>
    typeof value === "string" && value.toLowerCase().includes(word);
  return rows.filter((row) =>
    words.every((word) => columns.some(({ value }) => has(value(row), word)))
  );
}

function sorted<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  order: Order | null,
): readonly T[] {
  if (order === null) return rows;
  const { value } = columns[order.index];
  return rows.toSorted((a, b) => order.sign * compare(value(a), value(b)));
}

function compare(a: string | Figure, b: string | Figure): number {
  return typeof a === "string" || typeof b === "string"
    ? BY_NAME.compare(`${a ?? ""}`, `${b ?? ""}`)
    : (a ?? -1) - (b ?? -1);
}

function Head<T>(
  { columns, order, setOrder }: {
    columns: readonly Column<T>[];
    order: Order | null;
    setOrder(order: Order): void;
  },
) {
  const cells = columns.map(({ title, kind }, index) => {
    const now = order?.index === index ? order.sign : 0;
    const sign = -now || (kind === "figure" ? -1 : 1);
    return (
      <th
        key={title}
        class={kind}
        aria-sort={now === 0 ? "none" : now > 0 ? "ascending" : "descending"}
      >
        <button type="button" onClick={() => setOrder({ index, sign })}>
          {title}
        </button>
      </th>
    );
  });
  return (
    <thead>
      <tr>{cells}</tr>
    </thead>
  );
}

const KEYS = new WeakMap<object, number>();
let keyCount = 0;

function keyOf(row: object): number {
  if (!KEYS.has(row)) KEYS.set(row, keyCount++);
  return KEYS.get(row)!;
}

function Body<T>(
  { rows, columns, detail, keepsOpen }:
    & Pick<TableProps<T>, "rows" | "columns" | "detail">
    & { keepsOpen: boolean },
) {
  const [open, setOpen] = useState<T | null>(null);
  const opening = (row: T) => {
    const toggle = () => setOpen(open === row ? null : row);
    return {
      tabIndex: 0,
      "aria-expanded": open === row,
      onClick: toggle,
      onKeyDown: (event: KeyboardEvent) => event.key === "Enter" && toggle(),
    };
  };
  // In a live view, the open row keeps its state while rows arrive, and stays when it is old.
  const all = open === null || rows.includes(open) || !keepsOpen
    ? rows
    : [...rows, open];
  return (
    <tbody>
      {all.map((row, index) => (
        <Fragment key={detail ? keyOf(row as object) : index}>
          <tr {...detail && opening(row)}>
            {columns.map(({ title, value, cell, kind }) => (
              <td key={title} class={kind} data-title={title}>
                {cell ? cell(row) : visible(`${value(row) ?? "–"}`)}
              </td>
            ))}
          </tr>
          {open === row && (
            <tr class="detail">
              <td colSpan={columns.length}>{detail?.(row)}</td>
            </tr>
          )}
        </Fragment>
      ))}
    </tbody>
  );
}
