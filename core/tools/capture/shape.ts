// Decides when a table has to be copied again. Schema changes alter rows without any change in the
// stream, so the capture compares the catalog with what it was at the last copy.

import type {
  Column,
  Inspection,
  Leaf,
  Server,
  Table,
  TableColumn,
} from "../../platform/host/postgres.ts";

/** The first release that can publish generated columns. */
export const GENERATED_COLUMNS_VERSION = 180_000;

export interface Shape {
  readonly id: number;
  /** As `columnsText` writes them. */
  readonly columns: string;
  readonly columnNumbers: string;
  readonly columnsVersion: string;
  readonly key: readonly string[];
  readonly publicationVersion: string;
  readonly leaves: readonly Pick<Leaf, "id" | "attachment" | "file">[];
}

/** The columns that the stream has. */
export function capturedColumns(
  { columns }: Table,
  { version }: Server,
): TableColumn[] {
  return columns.filter(({ generated }) =>
    generated === null ||
    generated === "stored" && version >= GENERATED_COLUMNS_VERSION
  );
}

export function columnsText(columns: readonly Column[]): string {
  return columns.map(({ name, typeId, modifier }) =>
    `${name}:${typeId}:${modifier}`
  ).join();
}

export function shapeOf(
  table: Table,
  { server, publication }: Inspection,
): Shape {
  const { id, columnNumbers, columnsVersion, key } = table;
  return {
    id,
    columns: columnsText(capturedColumns(table, server)),
    columnNumbers,
    columnsVersion,
    key,
    publicationVersion: publication!.version,
    leaves: table.leaves.map(({ id, attachment, file }) => ({
      id,
      attachment,
      file,
    })),
  };
}

/**
 * Why the topic may differ from the table; `null` if only new partitions can have changed it.
 *
 * @param isTable Whether the topic has to equal the table. Otherwise only missed changes count.
 */
export function reasonToCopy(
  old: Shape,
  now: Shape,
  isTable: boolean,
): string | null {
  if (old.id !== now.id) return "it was replaced by another table";
  if (old.publicationVersion !== now.publicationVersion) {
    return "its publication was altered";
  }
  if (!isTable) return null;
  if (old.columns !== now.columns || old.columnNumbers !== now.columnNumbers) {
    return "its columns have changed";
  }
  if (old.key.join() !== now.key.join()) return "its primary key has changed";
  const leaves = new Map(now.leaves.map((leaf) => [leaf.id, leaf]));
  for (const { id, attachment, file } of old.leaves) {
    const leaf = leaves.get(id);
    if (leaf?.attachment !== attachment) {
      return "a partition was detached or dropped";
    }
    if (leaf.file === file) continue;
    // The stream has the TRUNCATE of a whole table, but not that of one partition.
    if (id !== now.id) return "a partition was truncated or rewritten";
    if (old.columnsVersion !== now.columnsVersion) return "it was rewritten";
  }
  // A table's first file is named after its id.
  return addedLeafIds(old, now).some((id) => leaves.get(id)!.file !== `${id}`)
    ? "a new partition was truncated or rewritten"
    : null;
}

/** The partitions that may have been attached with rows in them. */
export function addedLeafIds(old: Shape, now: Shape): number[] {
  const known = new Set(old.leaves.map(({ id }) => id));
  return now.leaves.map(({ id }) => id).filter((id) => !known.has(id));
}
