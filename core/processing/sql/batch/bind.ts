// Binds the expressions of one SELECT: names become columns, and so do aggregates, window
// functions, table functions and subqueries, which the operators of the plan compute.

import { condition } from "../plan/compile.ts";
import { unifyAll } from "../plan/standard.ts";
import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import { stringLiteral } from "../text/literals.ts";
import type {
  Expression,
  ExpressionOf,
  Query,
  SortKey,
  WindowSpec,
} from "../text/syntax.ts";
import { childrenOf, columnsRead, withChildren } from "../text/walk.ts";
import {
  BOOLEAN,
  isScalar,
  type SqlType,
  STRING,
  typeText,
} from "../../values/sql_type.ts";
import {
  DISTINCT_COUNTS,
  resolveAggregate,
  WINDOW_FUNCTIONS,
} from "./aggregates.ts";
import {
  findColumn,
  named,
  type NamedColumn,
  type Names,
  unknownColumn,
} from "./names.ts";
import {
  type AggregateCall,
  operandsOf,
  type Output,
  type Sort,
  type WindowCall,
} from "./plan.ts";
import { fingerprint, type Planner, type Relation } from "./planner.ts";
import { resolveFrame, resolveWindowFunction } from "./windows.ts";

const UNIT = /^(MILLISECOND|SECOND|MINUTE|HOUR|DAY|WEEK|MONTH|QUARTER|YEAR)S?$/;
const TAKES_UNIT_WORD = /^(TIMESTAMP|DATE|TIME)(ADD|SUB)$/;
const TAKES_UNIT_TEXT = /^DATE_?(TRUNC|PART|DIFF|ADD)$/;

/** Warns about a call that is valid, but means something else in other databases. */
function dialectWarning(
  name: string,
  [first, second, third]: readonly Expression[],
): string | null {
  if (
    name.startsWith("REGEXP_EXTRACT") && second?.kind === "literal" &&
    columnsRead([first]).size > 0
  ) {
    return `${name} takes the pattern first and the text second, as in ksqlDB; these arguments look swapped`;
  }
  return name === "REGEXP_REPLACE" && third?.kind === "literal" &&
      /\\\d/.test(`${third.value}`)
    ? "in REGEXP_REPLACE, $1 inserts a group, as in ksqlDB; \\1 inserts the digit"
    : null;
}

export class Binder {
  readonly aggregates: AggregateCall[] = [];
  readonly windows: WindowCall[] = [];
  /** Each `expression` is an array, and `column` is its item. */
  readonly explodes: Output[] = [];
  /** The select list so far. A name refers to it if no column has that name. */
  aliases: readonly NamedColumn[] = [];
  /** Aliases that win over columns, except in the arguments of aggregates. */
  preferredAliases: readonly NamedColumn[] = [];
  #parameters: ReadonlySet<string> = new Set();

  constructor(
    readonly planner: Planner,
    readonly names: Names,
    readonly planSubquery: (query: Query, outer: Names) => Relation,
    readonly namedWindows: ReadonlyMap<string, WindowSpec> = new Map(),
  ) {}

  /** Binds an expression of a clause that is evaluated before grouping. */
  rowExpression(expression: Expression, clause: string): Expression {
    const bound = this.bind(expression);
    this.reject([bound], [
      ...this.aggregates,
      ...this.windows,
      ...this.explodes,
    ], clause);
    return bound;
  }

  /** @throws {SqlError} If the expressions read the result of one of the calls. */
  reject(
    expressions: readonly Expression[],
    calls: readonly Pick<Output, "column">[],
    clause: string,
  ): void {
    const read = columnsRead(expressions);
    const found = calls.find(({ column }) => read.has(column.index));
    if (found === undefined) return;
    const { name, at } = found.column;
    throw new SqlError(`${name} is not allowed in ${clause}`, at);
  }

  checked(bound: Expression): Expression {
    condition(bound, this.planner.scope);
    return bound;
  }

  sortKey(key: SortKey, of: Expression = this.bind(key.of)): Sort {
    const type = this.planner.typeOf(of);
    if (type === null || isScalar(type)) return { ...key, of };
    throw new SqlError(
      `cannot sort by ${expressionText(of)}, which is ${typeText(type)}`,
      key.of.at,
    );
  }

  bind(expression: Expression): Expression {
    switch (expression.kind) {
      case "name":
        return this.#name(expression);
      case "field":
        return this.#field(this.bind(expression.of), expression);
      case "item":
        return this.#item(expression);
      case "subquery":
        return this.#subquery(expression);
      case "analytic":
        return this.#analytic(expression);
      case "call":
        return this.#call(expression);
      case "lambda": {
        const outer = this.#parameters;
        this.#parameters = new Set([...outer, ...expression.names]);
        const body = this.bind(expression.body);
        this.#parameters = outer;
        return { ...expression, body };
      }
      default:
        return withChildren(
          expression,
          childrenOf(expression).map((child) => this.bind(child)),
        );
    }
  }

  #name(expression: ExpressionOf<"name">): Expression {
    const { source, name, at } = expression;
    const found = this.#lookUp(expression);
    if (found !== null) return found;
    const struct = source === null
      ? null
      : this.#lookUp({ ...expression, source: null, name: source });
    if (struct !== null) return this.#field(struct, expression);
    if (source === null && /^CURRENT_(DATE|TIMESTAMP)$/.test(name)) {
      return { kind: "call", name, args: [], at };
    }
    throw unknownColumn(this.names, expression);
  }

  #lookUp(expression: ExpressionOf<"name">): Expression | null {
    const { source, name, at } = expression;
    if (source === null && this.#parameters.has(name)) return expression;
    const alias = (aliases: readonly NamedColumn[]) =>
      source === null ? named(aliases, name).at(0) : undefined;
    const found = alias(this.preferredAliases) ??
      findColumn(this.names, expression) ?? alias(this.aliases) ??
      findColumn(this.names, expression, true);
    if (found === null) return null;
    return { ...found.expression, at };
  }

  /** `of['key']` also reads a field of a STRUCT, or of JSON in a STRING. */
  #item(item: ExpressionOf<"item">): Expression {
    const [of, index] = [this.bind(item.of), this.bind(item.index)];
    const { at } = item;
    const key = index.kind === "literal" ? index.value : null;
    const kind = typeof key === "string" && this.#parameters.size === 0 &&
      this.planner.typeOf(of)?.kind;
    if (kind === "STRUCT") return this.#field(of, { name: `${key}`, at });
    if (kind !== "STRING") return { ...item, of, index };
    const path = /^\$[.[]/.test(`${key}`) ? `${key}` : `$['${key}']`;
    const args = [of, stringLiteral(path, at)];
    return { kind: "call", name: "EXTRACTJSONFIELD", args, at };
  }

  /** A field of a STRUCT, or the entry of a MAP with that key in any letter case. */
  #field(
    of: Expression,
    { name, at }: { name: string; at: number },
  ): Expression {
    const type = this.#parameters.size > 0 ? null : this.planner.typeOf(of);
    if (type?.kind === "MAP" && type.key.kind === "STRING") {
      return this.planner.call(
        type.value,
        [of],
        (map: Map<string, null> | null) => {
          const key = map?.has(name)
            ? name
            : map?.keys().find((key) =>
              key.toUpperCase() === name.toUpperCase()
            );
          return key === undefined ? null : map!.get(key)!;
        },
      );
    }
    if (type?.kind === "STRING") {
      throw new SqlError(
        `${expressionText(of)} is STRING and has no field ${name}; ` +
          "if it holds JSON, use EXTRACTJSONFIELD",
        at,
      );
    }
    const field = type?.kind === "STRUCT" ? named(type.fields, name)[0] : null;
    return { kind: "field", of, name: field?.name ?? name, at };
  }

  #call(call: ExpressionOf<"call">): Expression {
    const { scope } = this.planner;
    const { name, at } = call;
    const rows = scope.functions.get(name);
    if (rows === undefined && scope.otherFunctions!.includes(name)) {
      const plain = {
        isDistinct: false,
        orderBy: [],
        filter: null,
        over: null,
      };
      return this.#analytic({ kind: "analytic", call, ...plain, at });
    }
    const args = call.args.map((arg, index): Expression => {
      if (index > 0 || arg.kind !== "name" || !UNIT.test(arg.name)) {
        return this.bind(arg);
      }
      if (TAKES_UNIT_WORD.test(name)) return arg;
      return TAKES_UNIT_TEXT.test(name)
        ? stringLiteral(arg.name, at)
        : this.bind(arg);
    });
    const warning = dialectWarning(name, args);
    if (warning !== null) this.planner.notes.add(warning);
    const bound = { ...call, args };
    if (!rows?.[0].makesRows) return bound;
    this.reject(args, this.explodes, `the argument of ${name}`);
    const { item } = this.planner.typeOf(bound) as { item: SqlType };
    const column = this.planner.newColumn(expressionText(bound), item, at);
    this.explodes.push({ column, expression: bound });
    return column;
  }

  #subquery({ form, of, query, at }: ExpressionOf<"subquery">): Expression {
    const { planner } = this;
    let { plan, results } = this.planSubquery(query, this.names);
    if (form !== "exists" && results.length !== 1) {
      throw new SqlError(
        `the subquery must return one column, not ${results.length}`,
        at,
      );
    }
    let result = results[0].expression;
    let operand = of && this.bind(of);
    if (operand !== null) {
      const types = [operand, result].map((side) => planner.typeOf(side));
      const type = unifyAll(types, "the two sides of IN", at) ?? STRING;
      operand = planner.cast(operand, type);
      [plan, [result]] = planner.materialize(plan, [
        planner.cast(result, type),
      ]);
    }
    const type = form === "scalar" ? planner.typeOf(result) ?? STRING : BOOLEAN;
    const column = planner.newColumn("(SELECT …)", type, at);
    planner.subqueries.set(column.index, { form, plan, result, of: operand });
    return column;
  }

  #analytic(expression: ExpressionOf<"analytic">): Expression {
    const { planner } = this;
    const { over, at } = expression;
    const given = expression.call.name;
    if (!planner.scope.otherFunctions!.includes(given)) {
      // An unknown name gets its own error.
      if (!planner.scope.functions.has(given)) planner.typeOf(expression.call);
      throw new SqlError(`${given} is not an aggregate or window function`, at);
    }
    const preferred = this.preferredAliases;
    if (over === null) this.preferredAliases = [];
    let args = expression.call.args.map((arg) => this.bind(arg));
    let orderBy = expression.orderBy.map((key) => this.sortKey(key));
    const filter = expression.filter &&
      this.checked(this.bind(expression.filter));
    this.preferredAliases = preferred;
    if (given.startsWith("PERCENTILE_") && orderBy.length === 1) {
      if (orderBy[0].descending) {
        throw new SqlError(`${given} needs ascending order`, at);
      }
      [args, orderBy] = [[orderBy[0].of, ...args], []];
    }
    const countsDistinct = DISTINCT_COUNTS.includes(given);
    const call = {
      ...expression.call,
      name: countsDistinct ? "COUNT" : given,
      args,
    };
    const isDistinct = expression.isDistinct || countsDistinct;
    const text = expressionText({ ...expression, call, isDistinct });
    if (over !== null) {
      if (orderBy.length > 0) {
        throw new SqlError(
          `with OVER, put the ORDER BY of ${given} inside OVER (…)`,
          at,
        );
      }
      return this.#window(call, over, { isDistinct, filter }, text);
    }
    if (WINDOW_FUNCTIONS.has(given)) {
      throw new SqlError(`${given} needs OVER (…)`, at);
    }
    const resolved = resolveAggregate(
      call,
      planner.scope,
      planner.options.aggregates,
    );
    const options = { isDistinct, filter, orderBy };
    const key = fingerprint([call, options]);
    const known = this.#aggregateKeys.get(key);
    if (known !== undefined) return known;
    const column = planner.newColumn(text, resolved.aggregate.type, at);
    const made = { column, ...resolved, ...options };
    this.reject(operandsOf(made), [
      ...this.aggregates,
      ...this.windows,
      ...this.explodes,
    ], "the argument of an aggregate");
    this.aggregates.push(made);
    this.#aggregateKeys.set(key, column);
    return column;
  }

  readonly #aggregateKeys = new Map<string, Expression>();

  #window(
    call: ExpressionOf<"call">,
    over: WindowSpec,
    options: Pick<WindowCall, "isDistinct" | "filter">,
    text: string,
  ): Expression {
    const { planner } = this;
    const spec = this.#expanded(over, call.at);
    const orderBy = spec.orderBy.map((key) => this.sortKey(key));
    const resolved = WINDOW_FUNCTIONS.has(call.name)
      ? resolveWindowFunction(planner, call)
      : resolveAggregate(call, planner.scope, planner.options.aggregates);
    const [own, type] = "aggregate" in resolved
      ? [resolved.aggregate, resolved.aggregate.type]
      : [call.name, resolved.type];
    if (typeof own === "string" && (options.isDistinct || options.filter)) {
      throw new SqlError(`${own} takes no DISTINCT or FILTER`, call.at);
    }
    const made: WindowCall = {
      column: planner.newColumn(text, type, call.at),
      function: own,
      args: resolved.args,
      ...options,
      partitionBy: spec.partitionBy.map((key) => this.bind(key)),
      orderBy,
      frame: spec.frame && resolveFrame(planner, spec.frame, orderBy, call.at),
    };
    this.reject(
      operandsOf(made),
      [...this.windows, ...this.explodes],
      "a window function",
    );
    this.windows.push(made);
    return made.column;
  }

  #expanded(spec: WindowSpec, at: number, depth = 0): WindowSpec {
    if (spec.base === null) return spec;
    const defined = this.namedWindows.get(spec.base);
    if (defined === undefined || depth > this.namedWindows.size) {
      throw new SqlError(`there is no window ${spec.base}`, at);
    }
    const base = this.#expanded(defined, at, depth + 1);
    return {
      base: null,
      partitionBy: [...base.partitionBy, ...spec.partitionBy],
      orderBy: [...base.orderBy, ...spec.orderBy],
      frame: spec.frame ?? base.frame,
    };
  }
}
