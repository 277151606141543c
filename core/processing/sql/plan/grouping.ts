// GROUP BY: which expressions are grouping keys, and which must be aggregated over a
// group's rows.

import { SqlError } from "../sql_error.ts";
import type { AggregateTable } from "../functions/aggregates/all.ts";
import { type Argument, matchSignature, typeOf } from "../functions/resolve.ts";
import { parseSignature } from "../functions/signature.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, ExpressionOf, WindowClause } from "../text/syntax.ts";
import { childrenOf, everyExpression, withChildren } from "../text/walk.ts";
import type { Field, SqlType, Value } from "../../values/sql_type.ts";
import { ROUNDED, sameType, typeText } from "../../values/sql_type.ts";
import { compile, compileTyped } from "./compile.ts";
import type { AggregateCall } from "./group_plan.ts";
import type { Scope } from "./scope.ts";
import { WINDOW_BOUNDS } from "./source.ts";

/** Whether an expression has an aggregate anywhere in it. */
export function hasAggregate(
  expression: Expression,
  table: AggregateTable,
): boolean {
  return [...everyExpression(expression)].some((inner) =>
    inner.kind === "call" && table.has(inner.name)
  );
}

/** Rewrites expressions of rows to those of groups, and collects the aggregates. */
export class Grouping {
  readonly aggregates: AggregateCall[] = [];
  readonly by: readonly Expression[];
  readonly keys: readonly Field[];
  readonly #texts: readonly string[];
  readonly #scope: Scope;
  readonly #table: AggregateTable;
  readonly #window: WindowClause | null;
  readonly #isTable: boolean;
  readonly #limitOf: (name: string) => number;

  constructor(
    by: readonly Expression[],
    keyNames: readonly string[],
    options: {
      readonly scope: Scope;
      readonly table: AggregateTable;
      readonly window: WindowClause | null;
      /** Whether the rows are a table's, whose updates retract earlier rows. */
      readonly isTable: boolean;
      readonly limitOf: (name: string) => number;
    },
  ) {
    this.by = by;
    this.keys = by.map((expression, index) => ({
      name: keyNames[index],
      type: compileTyped(expression, options.scope).type,
    }));
    this.#texts = by.map(expressionText);
    this.#scope = options.scope;
    this.#table = options.table;
    this.#window = options.window;
    this.#isTable = options.isTable;
    this.#limitOf = options.limitOf;
  }

  /**
   * An expression over the rows of groups.
   *
   * @throws {SqlError} For a column that may differ within a group.
   */
  rewrite(expression: Expression): Expression {
    const { at } = expression;
    const text = expressionText(expression);
    const key = this.#texts.indexOf(text);
    if (key >= 0) {
      const { type } = this.keys[key];
      return { kind: "column", index: key, name: text, type, at };
    }
    if (expression.kind === "call" && this.#table.has(expression.name)) {
      return this.#aggregate(expression, text);
    }
    if (expression.kind === "column") {
      const bound = WINDOW_BOUNDS.findIndex(({ name }) =>
        text === name || text.endsWith(`.${name}`)
      );
      if (bound >= 0 && this.#window !== null) {
        const index = this.keys.length + bound;
        return { ...expression, index };
      }
      throw new SqlError(
        `${text} may differ within a group: GROUP BY it, or take one value, ` +
          `such as LATEST_BY_OFFSET(${text})`,
        at,
      );
    }
    return withChildren(
      expression,
      childrenOf(expression).map((child) => this.rewrite(child)),
    );
  }

  #aggregate(call: ExpressionOf<"call">, text: string): Expression {
    const { at } = call;
    let place = this.aggregates.findIndex(({ name }) => name === text);
    if (place < 0) {
      place = this.aggregates.length;
      this.aggregates.push(this.#resolve(call, text));
    }
    const index = this.keys.length + WINDOW_BOUNDS.length + place;
    const { type } = this.aggregates[place];
    return { kind: "column", index, name: text, type, at };
  }

  #resolve(call: ExpressionOf<"call">, text: string): AggregateCall {
    const { name, args, at } = call;
    const bound = args.flatMap((arg) => [...everyExpression(arg)]).find((
      inner,
    ) => this.#window !== null && isBound(inner));
    if (bound !== undefined) {
      throw new SqlError(
        `${expressionText(bound)} is of the window, not of the rows in it`,
        at,
      );
    }
    const nested = args.find((arg) => hasAggregate(arg, this.#table));
    if (nested !== undefined) {
      throw new SqlError(
        `${
          expressionText(nested)
        } stands inside ${name}; one aggregate cannot hold another`,
        at,
      );
    }
    const compiled = args.map((arg) => compile(arg, this.#scope));
    const types = compiled.map(({ type }): Argument => type);
    const rows = this.#table.get(name)!;
    const fitting = rows.flatMap((row) => {
      const signature = parseSignature(row.signature);
      const match = matchSignature(signature, types);
      return match === null ? [] : [{ row, signature, match }];
    }).sort((a, b) => a.match.cost - b.match.cost);
    for (const { row, signature, match } of fitting) {
      const own = compiled.map(({ type }, index) =>
        typeOf(match.parameters[index], match.bindings) ?? type
      );
      const plain = own.map((type): SqlType => type ?? { kind: "STRING" });
      const result = row.gives?.(plain) ??
        typeOf(signature.result, match.bindings);
      if (result === null) break;
      const constantCount = Math.min(
        row.constants ?? 0,
        Math.max(0, args.length - 1),
      );
      const varying = args.length - constantCount;
      const constants = compiled.slice(varying).map((arg, index): Value => {
        if (arg.isConstant) return arg.f([]);
        throw new SqlError(
          `${name}: ${
            expressionText(args[varying + index])
          } has to be the same for all rows`,
          at,
        );
      });
      const made = row.make(
        plain,
        result,
        constants,
        this.#limitOf(name),
      );
      if (this.#isTable && made.undo === null) {
        throw new SqlError(
          `${name} cannot take back a row that a table replaces; it is for streams`,
          at,
        );
      }
      return {
        name: text,
        type: result,
        function: row,
        aggregator: made,
        args: args.slice(0, varying).map((arg, index) =>
          castIfNeeded(arg, compiled[index].type, plain[index])
        ),
      };
    }
    const given = compiled.map(({ type }) =>
      type === null ? "NULL" : typeText(type)
    );
    const forms = rows.map(({ signature }) => signature).join("; ");
    throw new SqlError(
      `${name} does not take (${given.join(", ")}), but: ${forms}`,
      at,
    );
  }
}

function isBound(expression: Expression): boolean {
  return expression.kind === "column" &&
    WINDOW_BOUNDS.some(({ name }) => expression.name === name);
}

function castIfNeeded(
  of: Expression,
  from: SqlType | null,
  type: SqlType,
): Expression {
  if (from === null || from !== ROUNDED && sameType(from, type)) return of;
  return {
    kind: "cast",
    of,
    to: { kind: "simple", type, at: of.at },
    at: of.at,
  };
}
