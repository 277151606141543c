// The ranges of INT and BIGINT.

import type { SqlType } from "./sql_type.ts";

/** A whole number as an INT; `null` if it overflows. */
export function fitInt(value: number): number | null {
  const int = value | 0;
  return int === value ? int : null;
}

/** `null` if the value overflows BIGINT. */
export function fitBigint(value: bigint): bigint | null {
  return BigInt.asIntN(64, value) === value ? value : null;
}

/** The end of a message, with the remedy. */
export function overflowText({ kind }: SqlType): string {
  return `overflows ${kind}; cast to ${
    kind === "INT" ? "BIGINT" : "DECIMAL(38, 0) or DOUBLE"
  } first`;
}
