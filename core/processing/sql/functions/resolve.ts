// Overload resolution: an exact signature first, then the one that needs the least
// widening.

import { widerDecimal } from "../../values/decimal.ts";
import { commonType, widenTo } from "../../values/cast.ts";
import { sameType, type SqlType } from "../../values/sql_type.ts";
import type { Parameter, Pattern, Signature } from "./signature.ts";

/** An argument: its type, `null` for the bare NULL, or a lambda's number of parameters. */
export type Argument = SqlType | null | { readonly lambda: number };

/** The type of keywords such as DAYS, and of nothing else. */
export const UNIT: SqlType = { kind: "STRUCT", fields: [] };

/** What the names in a signature stand for. */
type Bindings = Map<string, SqlType>;

export interface Match {
  readonly bindings: Bindings;
  /** How much had to be widened. */
  readonly cost: number;
  /** The parameter that each argument goes to. */
  readonly parameters: readonly Pattern[];
}

/** `null` if the arguments do not fit. */
export function matchSignature(
  { parameters }: Signature,
  args: readonly Argument[],
): Match | null {
  const patterns = spread(parameters, args.length);
  if (patterns === null) return null;
  const bindings: Bindings = new Map();
  let cost = parameters.some(({ isMany }) => isMany) ? 1 : 0;
  for (const [index, pattern] of patterns.entries()) {
    const arg = args[index];
    if (arg === null) {
      if (pattern.kind === "lambda") return null;
      continue;
    }
    if ("lambda" in arg) {
      const isFit = pattern.kind === "lambda" &&
        pattern.takes.length === arg.lambda;
      if (!isFit) return null;
      continue;
    }
    const own = fit(pattern, arg, bindings);
    if (own === null) return null;
    cost += own;
  }
  return { bindings, cost, parameters: patterns };
}

/** One pattern per argument; `null` if there are too few or too many. */
export function spread(
  parameters: readonly Parameter[],
  count: number,
): Pattern[] | null {
  const many = parameters.findIndex(({ isMany }) => isMany);
  if (many >= 0) {
    const after = parameters.length - many - 1;
    const manyCount = count - many - after;
    if (manyCount < 0) return null;
    return [
      ...parameters.slice(0, many),
      ...Array<Parameter>(manyCount).fill(parameters[many]),
      ...parameters.slice(many + 1),
    ].map(({ type }) => type);
  }
  const needed = parameters.filter(({ isOptional }) => !isOptional).length;
  if (count < needed || count > parameters.length) return null;
  return parameters.slice(0, count).map(({ type }) => type);
}

/** The cost of matching a type to a pattern; `null` if it does not match. */
function fit(
  pattern: Pattern,
  type: SqlType,
  bindings: Bindings,
): number | null {
  switch (pattern.kind) {
    case "type":
      if (sameType(pattern.type, type)) return 0;
      return pattern.isExact || widenTo(type, pattern.type) === null
        ? null
        : 2 + distance(type, pattern.type);
    case "any": {
      if (pattern.name === "ANY") return 1;
      if (pattern.name === "UNIT") return type === UNIT ? 0 : null;
      if (pattern.name === "DECIMAL" && type.kind !== "DECIMAL") return null;
      const bound = bindings.get(pattern.name);
      if (bound === undefined) {
        bindings.set(pattern.name, type);
        return 1;
      }
      if (sameType(bound, type)) {
        bindings.set(pattern.name, commonType(bound, type)!);
        return 1;
      }
      if (bound.kind !== "DECIMAL" || type.kind !== "DECIMAL") return null;
      // Sizes of decimals may differ within one call.
      bindings.set(pattern.name, widerDecimal(bound, type));
      return 1;
    }
    case "array":
      return type.kind === "ARRAY"
        ? fit(pattern.item, type.item, bindings)
        : null;
    case "map": {
      if (type.kind !== "MAP") return null;
      const key = fit(pattern.key, type.key, bindings);
      const value = fit(pattern.value, type.value, bindings);
      return key === null || value === null ? null : key + value;
    }
    case "struct":
    case "lambda":
      return null;
  }
}

const ORDER = ["INT", "BIGINT", "DECIMAL", "DOUBLE"];

function distance(from: SqlType, to: SqlType): number {
  return Math.max(0, ORDER.indexOf(to.kind) - ORDER.indexOf(from.kind));
}

/** The type that a pattern resolves to; `null` if a name in it is unbound. */
export function typeOf(pattern: Pattern, bindings: Bindings): SqlType | null {
  switch (pattern.kind) {
    case "type":
      return pattern.type;
    case "any":
      return bindings.get(pattern.name) ?? null;
    case "array": {
      const item = typeOf(pattern.item, bindings);
      return item && { kind: "ARRAY", item };
    }
    case "map": {
      const key = typeOf(pattern.key, bindings);
      const value = typeOf(pattern.value, bindings);
      return key && value && { kind: "MAP", key, value };
    }
    case "struct": {
      const fields = pattern.fields.map(({ name, type }) => ({
        name,
        type: typeOf(type, bindings),
      }));
      return fields.some(({ type }) => type === null) ? null : {
        kind: "STRUCT",
        fields: fields as { name: string; type: SqlType }[],
      };
    }
    case "lambda":
      return null;
  }
}
