// The syntax tree as the parser returns it, with no names resolved and no types
// inferred. `at` is the position in the text, for errors.

import type { DecimalType, SqlType, Value } from "../../values/sql_type.ts";

export type BinaryOperator =
  | "+"
  | "-"
  | "*"
  | "/"
  | "%"
  | "="
  | "<>"
  | "<"
  | "<="
  | ">"
  | ">="
  | "DISTINCT"
  | "AND"
  | "OR";

interface At {
  readonly at: number;
}

export type Expression =
  & At
  & (
    | {
      readonly kind: "literal";
      readonly type: SqlType;
      readonly value: Value;
      /** The text of a TIMESTAMP that has more decimal places than its value keeps. */
      readonly preciseText?: string;
    }
    | { readonly kind: "null" }
    | {
      readonly kind: "name";
      readonly source: string | null;
      readonly name: string;
    }
    /** A resolved name: a value of a row. */
    | {
      readonly kind: "column";
      readonly index: number;
      readonly name: string;
      readonly type: SqlType;
    }
    | { readonly kind: "field"; readonly of: Expression; readonly name: string }
    /** `e->*`, in projections only. */
    | { readonly kind: "fields"; readonly of: Expression }
    | {
      readonly kind: "item";
      readonly of: Expression;
      readonly index: Expression;
    }
    | {
      readonly kind: "call";
      readonly name: string;
      readonly args: readonly Expression[];
    }
    /** A call with DISTINCT, ORDER BY, FILTER or OVER. */
    | {
      readonly kind: "analytic";
      readonly call: Call;
      readonly isDistinct: boolean;
      readonly orderBy: readonly SortKey[];
      readonly filter: Expression | null;
      readonly over: WindowSpec | null;
    }
    /** `(SELECT …)`, `EXISTS (SELECT …)`, or `of IN (SELECT …)`. */
    | {
      readonly kind: "subquery";
      readonly form: "scalar" | "exists" | "in";
      readonly of: Expression | null;
      readonly query: Query;
    }
    | { readonly kind: "not" | "negative"; readonly of: Expression }
    | {
      readonly kind: "binary";
      readonly operator: BinaryOperator;
      /** Written as `||`, which standard SQL applies to values of any type. */
      readonly isConcat?: true;
      readonly left: Expression;
      readonly right: Expression;
    }
    | {
      readonly kind: "between";
      readonly of: Expression;
      readonly low: Expression;
      readonly high: Expression;
    }
    | {
      readonly kind: "like";
      readonly of: Expression;
      readonly pattern: Expression;
      readonly escape: string | null;
    }
    | {
      readonly kind: "in";
      readonly of: Expression;
      readonly list: readonly Expression[];
    }
    | { readonly kind: "isNull"; readonly of: Expression }
    | {
      readonly kind: "cast";
      readonly of: Expression;
      readonly to: TypeName;
      /** TRY_CAST: a value that cannot be converted is NULL, and not a failure. */
      readonly isTry?: true;
    }
    | {
      readonly kind: "case";
      readonly whens: readonly {
        readonly when: Expression;
        readonly then: Expression;
      }[];
      readonly otherwise: Expression | null;
    }
    | { readonly kind: "array"; readonly items: readonly Expression[] }
    | {
      readonly kind: "map";
      readonly entries: readonly (readonly [Expression, Expression])[];
    }
    | {
      readonly kind: "struct";
      /** Written as `(a, b)`. */
      readonly isRow?: true;
      readonly fields: readonly (readonly [string, Expression])[];
    }
    | {
      readonly kind: "lambda";
      readonly names: readonly string[];
      readonly body: Expression;
    }
  );

interface Call extends At {
  readonly kind: "call";
  readonly name: string;
  readonly args: readonly Expression[];
}

export interface SortKey {
  readonly of: Expression;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** One end of a window frame; without an offset it is unbounded. */
export interface FrameBound {
  readonly side: "PRECEDING" | "FOLLOWING" | "CURRENT ROW";
  readonly offset: Expression | null;
}

/** What follows OVER. */
export interface WindowSpec {
  /** The named window that it extends. */
  readonly base: string | null;
  readonly partitionBy: readonly Expression[];
  readonly orderBy: readonly SortKey[];
  readonly frame: {
    readonly unit: "ROWS" | "RANGE" | "GROUPS";
    readonly start: FrameBound;
    readonly end: FrameBound;
  } | null;
}

export type ExpressionOf<K extends Expression["kind"]> = Extract<
  Expression,
  { readonly kind: K }
>;

/** A type as written: `alias` is for the catalog to look up. */
export type TypeName =
  & At
  & (
    | { readonly kind: "simple"; readonly type: SqlType }
    | { readonly kind: "alias"; readonly name: string }
    | { readonly kind: "array"; readonly item: TypeName }
    | {
      readonly kind: "map";
      readonly key: TypeName;
      readonly value: TypeName;
    }
    | {
      readonly kind: "struct";
      readonly fields: readonly {
        readonly name: string;
        readonly type: TypeName;
      }[];
    }
  );

export type { DecimalType };

export type SelectItem =
  & At
  & (
    | {
      readonly kind: "all";
      readonly source: string | null;
      /** The columns of `EXCLUDE (…)`. */
      readonly excluded?: readonly string[];
    }
    | {
      readonly kind: "expression";
      readonly expression: Expression;
      readonly alias: string | null;
    }
  );

export interface SetOperation {
  readonly kind: "set";
  readonly operator: "UNION" | "INTERSECT" | "EXCEPT";
  readonly isAll: boolean;
  readonly left: Query;
  readonly right: Query;
}

/** A VALUES list. A SELECT without FROM reads one empty row. */
export interface ValuesList {
  readonly kind: "values";
  readonly rows: readonly (readonly Expression[])[];
}

/** `UNNEST(array)` in FROM. The array may read the sources before it. */
export interface Unnest {
  readonly kind: "unnest";
  readonly array: Expression;
}

/** One entry of WITH. */
export interface CommonTable {
  readonly name: string;
  readonly columnNames: readonly string[];
  readonly query: Query;
}

export interface SourceName extends At {
  readonly name: string;
  /** A path in quotes, in one-shot queries. */
  readonly isFile: boolean;
  /** A query in brackets, whose text is the name. */
  readonly query: Query | null;
  /** `AS OF`: the time before which records count. */
  readonly asOf: string | null;
  readonly alias: string;
  /** New names for the first columns: `AS t(a, b)`. */
  readonly columnNames: readonly string[];
  /** Rows that the statement itself defines. */
  readonly rows: SetOperation | ValuesList | Unnest | null;
}

export interface Join extends At {
  readonly kind: "INNER" | "LEFT" | "RIGHT" | "FULL";
  readonly source: SourceName;
  readonly within:
    | {
      readonly beforeMs: number;
      readonly afterMs: number;
      readonly graceMs: number | null;
    }
    | null;
  /** TRUE for a cross join, and with USING. */
  readonly on: Expression;
  readonly using: readonly string[];
}

export interface WindowClause extends At {
  readonly kind: "TUMBLING" | "HOPPING" | "SESSION";
  readonly sizeMs: number;
  readonly advanceMs: number;
  readonly retentionMs: number | null;
  readonly graceMs: number | null;
}

export interface Query extends At {
  readonly with: readonly CommonTable[];
  readonly isDistinct: boolean;
  /** The keys of `DISTINCT ON (…)`. */
  readonly distinctOn: readonly Expression[];
  readonly items: readonly SelectItem[];
  readonly from: SourceName;
  readonly joins: readonly Join[];
  readonly window: WindowClause | null;
  readonly where: Expression | null;
  readonly groupBy: readonly Expression[] | null;
  readonly having: Expression | null;
  readonly partitionBy: readonly Expression[] | null;
  /** `WINDOW name AS (…)` */
  readonly windows: ReadonlyMap<string, WindowSpec>;
  readonly qualify: Expression | null;
  readonly orderBy: readonly SortKey[] | null;
  readonly emit: "CHANGES" | "FINAL" | null;
  readonly limit: number | null;
  readonly offset: number;
}

export type SourceKind = "STREAM" | "TABLE";

export interface ColumnDefinition extends At {
  readonly name: string;
  readonly type: TypeName;
  readonly role: "value" | "key" | "primary key" | "headers" | "header";
  /** The header that a `header` column holds. */
  readonly header: string | null;
}

/** `WITH (…)`, by names in upper case. */
export type Properties = ReadonlyMap<string, string | number | boolean>;

export type Statement =
  & At
  & (
    | {
      readonly kind: "create";
      readonly what: SourceKind;
      readonly name: string;
      readonly orReplace: boolean;
      readonly ifNotExists: boolean;
      readonly isReadOnly: boolean;
      readonly columns: readonly ColumnDefinition[];
      readonly properties: Properties;
    }
    | {
      readonly kind: "createAs";
      readonly what: SourceKind;
      readonly name: string;
      readonly orReplace: boolean;
      readonly ifNotExists: boolean;
      readonly properties: Properties;
      readonly query: Query;
    }
    | { readonly kind: "select"; readonly query: Query }
    | {
      readonly kind: "insertValues";
      readonly into: string;
      readonly columns: readonly string[] | null;
      readonly values: readonly Expression[];
    }
    | {
      readonly kind: "insertSelect";
      readonly into: string;
      readonly properties: Properties;
      readonly query: Query;
    }
    | {
      readonly kind: "drop";
      readonly what: SourceKind;
      readonly name: string;
      readonly ifExists: boolean;
      readonly deleteTopic: boolean;
    }
    | {
      readonly kind: "createType";
      readonly name: string;
      readonly ifNotExists: boolean;
      readonly type: TypeName;
    }
    | {
      readonly kind: "dropType";
      readonly name: string;
      readonly ifExists: boolean;
    }
    | {
      readonly kind: "alter";
      readonly what: SourceKind;
      readonly name: string;
      readonly columns: readonly ColumnDefinition[];
    }
    | {
      readonly kind: "set";
      readonly name: string;
      /** `null` if it is unset. */
      readonly value: string | null;
    }
    | {
      readonly kind: "define";
      readonly name: string;
      readonly value: string | null;
    }
    | { readonly kind: "explain"; readonly statement: Statement | string }
    | {
      readonly kind: "describe";
      readonly what: "source" | "function";
      readonly name: string;
      readonly extended: boolean;
    }
    | {
      readonly kind: "show";
      readonly what: string;
      readonly extended: boolean;
      /** Includes the servers' internal topics. */
      readonly all: boolean;
    }
    | { readonly kind: "runScript"; readonly path: string }
    /** Of one query, or of ALL. */
    | { readonly kind: "terminate"; readonly id: string }
    | {
      readonly kind: "pause";
      readonly id: string;
      readonly isPaused: boolean;
    }
    /** `null` is OFF. */
    | { readonly kind: "spool"; readonly path: string | null }
    | {
      readonly kind: "print";
      readonly topic: string;
      readonly fromBeginning: boolean;
      readonly interval: number;
      readonly limit: number | null;
    }
    | {
      readonly kind: "assertTopic";
      readonly topic: string;
      readonly properties: Properties;
      readonly exists: boolean;
      readonly timeoutMs: number | null;
    }
    | {
      readonly kind: "assertSchema";
      readonly subject: string | null;
      readonly id: number | null;
      readonly exists: boolean;
      readonly timeoutMs: number | null;
    }
    | {
      readonly kind: "assertValues";
      readonly source: string;
      readonly columns: readonly string[] | null;
      readonly values: readonly Expression[];
      /** `ASSERT NULL VALUES`: a tombstone. */
      readonly isTombstone: boolean;
    }
    | {
      readonly kind: "assertSource";
      readonly what: SourceKind;
      readonly name: string;
      readonly columns: readonly ColumnDefinition[];
      readonly properties: Properties;
    }
  );

export type StatementOf<K extends Statement["kind"]> = Extract<
  Statement,
  { readonly kind: K }
>;
