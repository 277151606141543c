// What an expression may refer to, and what it compiles to: a type and a function of a
// row.

import type { CallContext, FunctionTable } from "../functions/table.ts";
import { SqlError } from "../sql_error.ts";
import type { Expression, TypeName } from "../text/syntax.ts";
import type { Row, SqlType, Value } from "../../values/sql_type.ts";
import type { LookupCounts } from "../../streams/operators/lookup_by_time.ts";

export type Evaluate = (row: Row) => Value;

export interface Compiled {
  /** `null` is that of the literal NULL, which fits anywhere. */
  readonly type: SqlType | null;
  readonly f: Evaluate;
  /** Set if the value is the same for every row. */
  readonly isConstant: boolean;
}

/** An expression that is not the bare NULL. */
export interface Typed extends Compiled {
  readonly type: SqlType;
}

/** Failures during the evaluation of rows; the value was NULL instead. */
export interface Faults {
  count: number;
  /** The last one's text. */
  last: string | null;
  /** How many of them are divisions by zero in standard SQL, which have no value to lose. */
  zeroDivisionCount?: number;
}

/** Numbers of dropped rows, by reason. */
export type Drops = Map<string, number>;

/** The reasons for which queries drop rows. A late row counts for each window. */
export const DROP_REASONS = {
  nullKey: "NULL in a join key or a table's key",
  nullGroupKey: "NULL in a GROUP BY key",
  nullValue: "tombstone",
  late: "late, after the grace period of a window",
} as const;

/** Counts one dropped row. */
export function countDrop(
  { drops }: Pick<Scope, "drops">,
  reason: string,
): void {
  drops?.set(reason, (drops.get(reason) ?? 0) + 1);
}

export interface Scope {
  readonly types: ReadonlyMap<string, SqlType>;
  readonly functions: FunctionTable;
  /** Names of aggregate and window functions, for suggestions. */
  readonly otherFunctions?: readonly string[];
  readonly faults: Faults;
  /** Records that do not match their columns, and are skipped. */
  readonly misfits: Faults;
  /** Whether the first of them fails the query. */
  readonly isStrict: boolean;
  /** Standard SQL semantics (three-valued logic, checked arithmetic, widening) instead of ksqlDB's. */
  readonly isStandard?: boolean;
  /** Counts the rows that ksqlDB's semantics drop. */
  readonly drops?: Drops;
  /** The outcomes of joins with tables, by table name. */
  readonly lookups?: Map<string, LookupCounts>;
  readonly world: CallContext;
  /** The row that is being worked on, for lambdas that read its columns. */
  readonly row: { current: Row };
  /** Parameters of the lambdas around the expression. */
  readonly parameters?: ReadonlyMap<string, Typed>;
}

/** Type names of other databases. CREATE TYPE may redefine them. */
const COMMON_NAMES = new Map(
  Object.entries({
    TEXT: "STRING",
    FLOAT: "DOUBLE",
    REAL: "DOUBLE",
    SMALLINT: "INT",
    BOOL: "BOOLEAN",
    DATETIME: "TIMESTAMP",
    BLOB: "BYTES",
  }).map(([name, kind]) => [name, { kind } as SqlType]),
);

/** Resolves a type name to its type. */
export function resolveType(
  name: TypeName,
  types: ReadonlyMap<string, SqlType>,
): SqlType {
  const inner = (type: TypeName) => resolveType(type, types);
  switch (name.kind) {
    case "simple":
      return name.type;
    case "array":
      return { kind: "ARRAY", item: inner(name.item) };
    case "map":
      return { kind: "MAP", key: inner(name.key), value: inner(name.value) };
    case "struct": {
      const seen = new Set<string>();
      for (const field of name.fields) {
        if (seen.has(field.name)) {
          throw new SqlError(
            `the STRUCT has two fields ${field.name}`,
            name.at,
          );
        }
        seen.add(field.name);
      }
      return {
        kind: "STRUCT",
        fields: name.fields.map((field) => ({
          name: field.name,
          type: inner(field.type),
        })),
      };
    }
    case "alias": {
      const type = types.get(name.name) ?? COMMON_NAMES.get(name.name);
      if (type === undefined) {
        throw new SqlError(
          `there is no type ${name.name}; SHOW TYPES lists those made by CREATE TYPE`,
          name.at,
        );
      }
      return type;
    }
  }
}

/** A value that is the same for each row. */
export function constant(type: SqlType | null, value: Value): Compiled {
  return { type, f: () => value, isConstant: true };
}

/** Requires a type, in places where the NULL literal is not allowed. */
export function typed(compiled: Compiled, { at }: Expression): Typed {
  if (compiled.type === null) {
    throw new SqlError(
      "NULL has no type here; CAST(NULL AS STRING) gives it one",
      at,
    );
  }
  return compiled as Typed;
}
