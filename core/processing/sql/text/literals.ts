// String and number literals, with their types.

import { SqlError } from "../sql_error.ts";
import { BIGINT, DOUBLE, INT, STRING } from "../../values/sql_type.ts";
import type { Expression } from "./syntax.ts";

export function stringLiteral(value: string, at: number): Expression {
  return { kind: "literal", type: STRING, value, at };
}

/** `5` is an INT or a BIGINT, `1.50` a DECIMAL, `1e0` a DOUBLE. */
export function numberLiteral(
  text: string,
  at: number,
  isNegative: boolean,
): Expression {
  const signed = isNegative ? `-${text}` : text;
  if (/[eE]/.test(text)) {
    const value = Number(signed);
    if (!Number.isFinite(value)) {
      throw new SqlError(`${text} is beyond what a DOUBLE holds`, at);
    }
    return { kind: "literal", type: DOUBLE, value, at };
  }
  const [whole, fraction] = text.split(".");
  if (fraction !== undefined) {
    const scale = fraction.length;
    const digits = BigInt(whole + fraction);
    const precision = Math.max(String(digits).length, scale + 1);
    const value = isNegative ? -digits : digits;
    return {
      kind: "literal",
      type: { kind: "DECIMAL", precision, scale },
      value,
      at,
    };
  }
  const value = BigInt(signed);
  if (BigInt.asIntN(64, value) !== value) {
    throw new SqlError(`${signed} is beyond what a BIGINT holds`, at);
  }
  return BigInt.asIntN(32, value) === value
    ? { kind: "literal", type: INT, value: Number(value), at }
    : { kind: "literal", type: BIGINT, value, at };
}
