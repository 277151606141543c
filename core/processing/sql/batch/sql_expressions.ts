// Translates expressions and aggregate calls to SQLite's SQL.
//
// Only what means exactly the same in SQLite is translated: logic, comparisons of equal
// types, and a few aggregates. Everything else calls back into kq's compiled expressions.

import { unrounded } from "../../values/rounded.ts";
import { HostError } from "../../../platform/host/host.ts";
import type {
  Cell,
  ScratchDatabase,
} from "../../../platform/host/scratch_database.ts";
import type { Accumulator } from "../functions/standard/aggregates.ts";
import { compile } from "../plan/compile.ts";
import type { Expression, ExpressionOf } from "../text/syntax.ts";
import { everyExpression } from "../text/walk.ts";
import {
  DATE_TEXT,
  isTimeText,
  type Row,
  sameType,
  type SqlType,
  STRING,
  type Value,
} from "../../values/sql_type.ts";
import type { Aggregate } from "./aggregates.ts";
import { cellCodec, packed, unpacked } from "./cells.ts";
import type {
  AggregateCall,
  Column,
  FrameEnd,
  Sort,
  Subquery,
  WindowCall,
} from "./plan.ts";
import type { Planner } from "./planner.ts";
import { hasTimeText, withTimeKeys } from "../../values/time_keys.ts";
import { comparesAsTimes, needsTimeKeys } from "../plan/comparisons.ts";

const OPERATORS: Readonly<Record<string, string>> = {
  "=": "=",
  "<>": "<>",
  "<": "<",
  "<=": "<=",
  ">": ">",
  ">=": ">=",
  DISTINCT: "IS NOT",
};

/** The heap is checked after this many aggregate steps. */
const CHECK_STEPS = 2048;

export function columnName({ index }: Column): string {
  return `c${index}`;
}

export class SqlExpressions {
  #functionCount = 0;

  constructor(
    readonly planner: Planner,
    readonly db: Pick<ScratchDatabase, "defineFunction" | "defineAggregate">,
    readonly subquery: (subquery: Subquery) => string,
    readonly checkHeap: () => void,
  ) {}

  #define(body: (...cells: Cell[]) => Cell): string {
    const name = `f${this.#functionCount++}`;
    this.db.defineFunction(name, body);
    return name;
  }

  sql(expression: Expression): string {
    return this.#native(expression) ?? this.#callback(expression);
  }

  #native(expression: Expression): string | null {
    switch (expression.kind) {
      case "null":
        return "NULL";
      case "literal":
        return literalSql(expression);
      case "column": {
        const subquery = this.planner.subqueries.get(expression.index);
        return subquery === undefined
          ? columnName(expression)
          : this.#subquery(subquery);
      }
      case "isNull":
        return `(${this.sql(expression.of)} IS NULL)`;
      case "not":
        return `(NOT ${this.sql(expression.of)})`;
      case "cast": {
        const { of } = expression;
        const isWidening = of.kind === "literal" && of.type.kind === "INT" &&
          this.planner.typeOf(expression)!.kind === "BIGINT";
        return isWidening ? this.sql(of) : null;
      }
      case "binary":
        return this.#binary(expression);
      case "case": {
        const type = this.planner.typeOf(expression) ?? STRING;
        const branch = (of: Expression | null) =>
          of === null ? "NULL" : this.sql(this.planner.cast(of, type));
        const whens = expression.whens.map(({ when, then }) =>
          `WHEN ${this.sql(when)} THEN ${branch(then)}`
        );
        return `(CASE ${whens.join(" ")} ELSE ${
          branch(expression.otherwise)
        } END)`;
      }
      default:
        return null;
    }
  }

  #binary({ operator, left, right }: ExpressionOf<"binary">): string | null {
    const infix = (text: string) =>
      `(${this.sql(left)} ${text} ${this.sql(right)})`;
    if (operator === "AND" || operator === "OR") return infix(operator);
    if (!Object.hasOwn(OPERATORS, operator)) return null;
    const [a, b] = [left, right].map((side) => this.planner.typeOf(side));
    if ([a, b].some((type) => isTimeText(type) || type === DATE_TEXT)) {
      const sides = [left, right].map((side) =>
        compile(side, this.planner.scope)
      );
      if (comparesAsTimes(operator, ...sides)) return null;
    }
    if (a === null || b === null) return null;
    // SQLite would find a rounded NaN greater than any integer.
    const [x, y] = [a, b].map(unrounded);
    const isAlike = sameType(x, y) ||
      (operator === "=" ? [a, b] : [x, y]).every(isInteger);
    return isAlike ? infix(OPERATORS[operator]) : null;
  }

  #subquery(subquery: Subquery): string {
    const rows = this.subquery(subquery);
    if (subquery.form === "exists") return `EXISTS (${rows})`;
    if (subquery.of !== null) {
      const sides = [subquery.of, subquery.result];
      const [a, b] = sides.map((side) => this.planner.typeOf(side));
      const [of, item] = sides.map((side) =>
        this.sql(needsTimeKeys(a, b) ? this.planner.timeKeyOf(side) : side)
      );
      return `(${of} IN (SELECT ${item} FROM (${rows})))`;
    }
    const result = this.sql(subquery.result);
    const fail = this.#define(() => {
      throw new HostError(
        "other",
        "a subquery used as a value returned more than one row; use IN, an aggregate or LIMIT 1",
      );
    });
    return `(SELECT CASE WHEN count(*) > 1 THEN ${fail}() ELSE max(v) END FROM ` +
      `(SELECT ${result} AS v FROM (${rows}) LIMIT 2))`;
  }

  /** Evaluates the expression in JavaScript; `encode` turns its value into a cell. */
  #callback(expression: Expression, encode?: (value: Value) => Cell): string {
    const { type, f } = compile(expression, this.planner.scope);
    const columns = [
      ...new Map(
        [...everyExpression(expression)].flatMap((inner) =>
          inner.kind === "column" ? [[inner.index, inner] as const] : []
        ),
      ).values(),
    ];
    const decoders = columns.map(({ type }) => cellCodec(type).decode);
    const toCell = encode ?? cellCodec(type ?? STRING).encode;
    const row: Row = new Array(this.planner.columnCount).fill(null);
    const name = this.#define((...cells) => {
      for (let index = 0; index < cells.length; index++) {
        row[columns[index].index] = decoders[index](cells[index]);
      }
      return toCell(f(row));
    });
    return `${name}(${columns.map((column) => this.sql(column)).join(", ")})`;
  }

  /** A table of an array's items, and the expression that reads one. */
  items(array: Expression, item: SqlType): { table: string; value: string } {
    const json = this.#callback(
      array,
      (items) => JSON.stringify((items as Value[] ?? []).map(packed)),
    );
    const { encode } = cellCodec(item);
    const read = this.#define((cell) => encode(unpacked(cell as string)));
    return {
      table: `json_each(${json}) AS items`,
      value: `${read}(items.value)`,
    };
  }

  /** What SQLite sorts or partitions by. See `Planner.keyOf`. */
  key(of: Expression): string {
    return this.sql(this.planner.keyOf(of));
  }

  orderBy(keys: readonly Sort[]): string {
    if (keys.length === 0) return "";
    const texts = keys.map(({ of, descending, nullsFirst }) =>
      `${this.key(of)} ${descending ? "DESC" : "ASC"} NULLS ${
        nullsFirst ? "FIRST" : "LAST"
      }`
    );
    return ` ORDER BY ${texts.join(", ")}`;
  }

  aggregate(call: AggregateCall): string {
    return this.#aggregate(
      call.aggregate,
      call,
      this.orderBy(call.orderBy),
      "",
      false,
    );
  }

  window(call: WindowCall): string {
    const { partitionBy, frame } = call;
    const bound = ({ side, offset }: FrameEnd) =>
      side === "CURRENT ROW" ? side : `${offset ?? "UNBOUNDED"} ${side}`;
    const over = ` OVER (${
      partitionBy.length === 0
        ? ""
        : `PARTITION BY ${partitionBy.map((key) => this.key(key)).join(", ")}`
    }${this.orderBy(call.orderBy)}${
      frame === null
        ? ""
        : ` ${frame.unit} BETWEEN ${bound(frame.start)} AND ${bound(frame.end)}`
    })`;
    if (typeof call.function === "string") {
      return `${call.function}(${
        call.args.map((arg) => this.sql(arg)).join(", ")
      })${over}`;
    }
    const isSliding = frame !== null &&
      (frame.start.side !== "PRECEDING" || frame.start.offset !== null);
    return this.#aggregate(call.function, call, "", over, isSliding);
  }

  #aggregate(
    aggregate: Aggregate,
    { args, isDistinct, filter }: Pick<
      AggregateCall,
      "args" | "isDistinct" | "filter"
    >,
    order: string,
    over: string,
    isSliding: boolean,
  ): string {
    const { name, type } = aggregate;
    const types = args.map((arg) => this.planner.typeOf(arg) ?? STRING);
    // SQLite has DISTINCT only for one argument, and not in windows. A count needs only the keys.
    const needsSet = isDistinct &&
      (args.length !== 1 || over !== "" ||
        name !== "COUNT" && hasTimeText(types[0]));
    const list = args.map((arg) =>
      isDistinct && !needsSet ? this.key(arg) : this.sql(arg)
    ).join(", ");
    const tail = `(${
      isDistinct && !needsSet ? "DISTINCT " : ""
    }${list}${order})${
      filter === null ? "" : ` FILTER (WHERE ${this.sql(filter)})`
    }${over}`;
    if (!needsSet) {
      if (["COUNT", "MIN", "MAX"].includes(name)) return name + tail;
      if (name === "SUM" && isInteger(unrounded(type))) return name + tail;
      // A sliding sum subtracts, which loses digits and never recovers from infinity.
      if (
        (name === "SUM" || name === "AVG") && type.kind === "DOUBLE" &&
        !isSliding
      ) {
        return `(CASE WHEN max${tail} = 'NaN' THEN 'NaN' WHEN max${tail} IS NOT NULL ` +
          `THEN coalesce(${name}${tail}, 'NaN') END)`;
      }
    }
    const start = needsSet
      ? () => distinct(aggregate.start(), types)
      : aggregate.start;
    return this.#defineAggregate(start, types, type, isSliding) + tail;
  }

  #defineAggregate(
    start: () => Accumulator,
    argumentTypes: readonly SqlType[],
    type: SqlType,
    isSliding: boolean,
  ): string {
    const name = `f${this.#functionCount++}`;
    const decoders = argumentTypes.map((type) => cellCodec(type).decode);
    const { encode } = cellCodec(type);
    let stepCount = 0;
    // A sliding frame keeps its rows, and is aggregated again after one has left.
    this.db.defineAggregate<{ accumulator: Accumulator | null; frame: Row[] }>(
      name,
      {
        start: () => ({ accumulator: start(), frame: [] }),
        step: (state, ...cells) => {
          const values = cells.map((cell, index) => decoders[index](cell));
          state.accumulator?.add(values);
          if (isSliding) state.frame.push(values);
          if (++stepCount % CHECK_STEPS === 0) this.checkHeap();
          return state;
        },
        inverse(state) {
          state.frame.shift();
          state.accumulator = null;
          return state;
        },
        result(state) {
          if (state.accumulator === null) {
            state.accumulator = start();
            for (const values of state.frame) state.accumulator.add(values);
          }
          return encode(state.accumulator.result());
        },
      },
    );
    return name;
  }
}

function distinct(
  accumulator: Accumulator,
  types: readonly SqlType[],
): Accumulator {
  const seen = new Set<string>();
  return {
    add(args) {
      const { size } = seen;
      const key = args.map((arg, index) => withTimeKeys(types[index], arg));
      if (seen.add(packed(key)).size > size) accumulator.add(args);
    },
    result: () => accumulator.result(),
  };
}

function isInteger({ kind }: SqlType): boolean {
  return kind === "INT" || kind === "BIGINT";
}

function literalSql({ type, value }: ExpressionOf<"literal">): string | null {
  // SQLite's parser may round the digits of a DOUBLE differently.
  if (type.kind === "DOUBLE") return null;
  const cell = cellCodec(type).encode(value);
  return typeof cell === "string"
    ? `'${cell.replaceAll("'", "''")}'`
    : `(${cell})`;
}
