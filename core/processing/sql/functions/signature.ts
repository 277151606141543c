// Signatures of functions, as the tables write them and the documentation prints them:
//
//   SUBSTRING(STRING, INT, INT?) STRING     `?` may be left out
//   CONCAT(STRING...) STRING                any number
//   LEAST(INT!, INT!...) INT                `!` takes no narrower type
//   FILTER(ARRAY<T>, (T) => BOOLEAN) ARRAY<T>
//
// UNIT is a word such as DAYS. DECIMAL is a decimal of any size, the same throughout a
// signature. Other names that are not types are type variables, and each ANY is a
// separate one.

import type { SqlType } from "../../values/sql_type.ts";

export type Pattern =
  | {
    readonly kind: "type";
    readonly type: SqlType;
    /** Narrower types do not widen to it. */
    readonly isExact: boolean;
  }
  | { readonly kind: "any"; readonly name: string }
  | { readonly kind: "array"; readonly item: Pattern }
  | { readonly kind: "map"; readonly key: Pattern; readonly value: Pattern }
  | {
    readonly kind: "struct";
    readonly fields: readonly {
      readonly name: string;
      readonly type: Pattern;
    }[];
  }
  | {
    readonly kind: "lambda";
    readonly takes: readonly Pattern[];
    readonly gives: Pattern;
  };

export interface Parameter {
  readonly type: Pattern;
  readonly isOptional: boolean;
  /** Any number of them. */
  readonly isMany: boolean;
}

export interface Signature {
  readonly name: string;
  readonly parameters: readonly Parameter[];
  readonly result: Pattern;
}

const SIMPLE = new Set(
  "BOOLEAN INT BIGINT DOUBLE STRING BYTES DATE TIME TIMESTAMP".split(" "),
);

export function parseSignature(text: string): Signature {
  const tokens = text.match(/\w+|=>|\.\.\.|[()<>,?!]/g)!;
  let at = 0;
  const take = (token: string) => tokens[at] === token && ++at > 0;
  const pattern = (): Pattern => {
    if (take("(")) {
      const takes = [pattern()];
      while (take(",")) takes.push(pattern());
      take(")");
      take("=>");
      return { kind: "lambda", takes, gives: pattern() };
    }
    const name = tokens[at++];
    if (!take("<")) {
      const isExact = take("!");
      return SIMPLE.has(name)
        ? { kind: "type", type: { kind: name } as SqlType, isExact }
        : { kind: "any", name };
    }
    if (name === "STRUCT") {
      const fields = [];
      while (!take(">")) {
        fields.push({ name: tokens[at++], type: pattern() });
        take(",");
      }
      return { kind: "struct", fields };
    }
    const first = pattern();
    const second = take(",") ? pattern() : first;
    take(">");
    return name === "ARRAY"
      ? { kind: "array", item: first }
      : { kind: "map", key: first, value: second };
  };
  const name = tokens[at++];
  take("(");
  const parameters: Parameter[] = [];
  while (!take(")")) {
    const type = pattern();
    parameters.push({ type, isOptional: take("?"), isMany: take("...") });
    take(",");
  }
  return { name, parameters, result: pattern() };
}
