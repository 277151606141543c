// A stream or table: a topic with columns, and how its records are read and written.

import type { Format, FormatOptions } from "../formats/format.ts";
import type { SourceKind, WindowClause } from "../text/syntax.ts";
import type { Field, SqlType } from "../../values/sql_type.ts";

/** A format with the settings of one side of one topic. */
export interface SideFormat extends FormatOptions {
  readonly format: Format;
}

export interface HeaderColumn extends Field {
  /** The header that it holds, the last of this name; `null` holds them all. */
  readonly header: string | null;
}

/** Where the time of a record comes from, if not from the record itself. */
export interface TimeColumn {
  readonly column: string;
  /** Java's pattern, for a STRING. */
  readonly pattern: string | null;
  /** Whether a record without a valid timestamp fails the query; otherwise it is skipped. */
  readonly isStrict: boolean;
}

/** The window that keys carry besides their columns. */
export interface KeyWindow {
  readonly kind: WindowClause["kind"];
  /** `null` for sessions. */
  readonly sizeMs: number | null;
}

/** The settings of a topic that is created for a source; `null` is the default. */
export interface NewTopic {
  readonly partitions: number | null;
  readonly replicas: number | null;
  readonly retentionMs: number | null;
}

export const NEW_TOPIC: NewTopic = {
  partitions: null,
  replicas: null,
  retentionMs: null,
};

export interface Source {
  readonly name: string;
  readonly what: SourceKind;
  readonly topic: string;
  readonly keys: readonly Field[];
  readonly values: readonly Field[];
  readonly headers: readonly HeaderColumn[];
  readonly key: SideFormat;
  readonly value: SideFormat;
  readonly time: TimeColumn | null;
  readonly window: KeyWindow | null;
  /** Created by `CREATE SOURCE …`: read and never written. */
  readonly isReadOnly: boolean;
  /** Created by a query, whose result it is. */
  readonly isQueried: boolean;
  readonly newTopic: NewTopic;
  /** A file or a subquery, for which `topic` is only a name. */
  readonly hasNoTopic?: true;
}

/** Columns that every record has. */
export const PSEUDO: readonly Field[] = [
  { name: "ROWTIME", type: { kind: "BIGINT" } },
  { name: "ROWPARTITION", type: { kind: "INT" } },
  { name: "ROWOFFSET", type: { kind: "BIGINT" } },
];

export const WINDOW_BOUNDS: readonly Field[] = [
  { name: "WINDOWSTART", type: { kind: "BIGINT" } },
  { name: "WINDOWEND", type: { kind: "BIGINT" } },
];

export const RESERVED_COLUMNS: ReadonlySet<string> = new Set(
  [...PSEUDO, ...WINDOW_BOUNDS].map(({ name }) => name),
);

export const HEADERS_TYPE: SqlType = {
  kind: "ARRAY",
  item: {
    kind: "STRUCT",
    fields: [
      { name: "KEY", type: { kind: "STRING" } },
      { name: "VALUE", type: { kind: "BYTES" } },
    ],
  },
};

/** The columns that `*` stands for, in order. */
export function ownColumns(source: Source): readonly Field[] {
  return [...source.keys, ...source.values, ...source.headers];
}

/** How records are stored in a source's topic, apart from its columns, in human-readable form. */
export const TOPIC_TRAITS: Readonly<
  Record<string, (source: Source) => string>
> = {
  "its topic": ({ topic }) => topic,
  "the format of keys": ({ key }) => key.format.name,
  "the format of values": ({ value }) => value.format.name,
  "the wrapping of values": ({ value }) => value.isBare ? "none" : "an object",
  "the column of time": ({ time }) =>
    time === null ? "none" : `${time.column} ${time.pattern ?? ""}`.trim(),
  "the window of keys": ({ window }) =>
    window === null ? "none" : `${window.kind} ${window.sizeMs ?? ""}`.trim(),
};
