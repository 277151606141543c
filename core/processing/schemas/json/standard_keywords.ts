// Corrects the places where ajv rejects what the JSON Schema specification allows.

import type { Ajv } from "ajv";
import { isJsonMap } from "../exact_json.ts";
import type { BoundedWork } from "./bounded_work.ts";

/** Their values are data, not schemas. */
const DATA_KEYWORDS = new Set(["const", "enum", "default", "examples"]);
/** The keys of their values are names, not keywords. */
const NAMING_KEYWORDS = new Set([
  ...["properties", "patternProperties", "definitions", "$defs"],
  ...["dependencies", "dependentSchemas"],
]);

/** Replaces ajv's `multipleOf`, which divides doubles: to it, 19.99 is no multiple of 0.01. */
export function useDecimalMultipleOf(ajv: Ajv, work?: BoundedWork): void {
  ajv.removeKeyword("multipleOf").addKeyword({
    keyword: "multipleOf",
    type: "number",
    errors: false,
    error: { message: ({ schema }) => `must be a multiple of ${schema}` },
    validate: (divisor: number, value: number) =>
      isMultipleOf(value, divisor, work),
  });
}

export function isMultipleOf(
  value: number,
  divisor: number,
  work?: BoundedWork,
): boolean {
  if (![divisor, value].every(Number.isFinite) || divisor === 0) {
    return false;
  }
  const [a, b] = [value, divisor].map(decimalOf);
  const shift = a.exponent - b.exponent;
  work?.spend(1 + Math.abs(shift));
  const scale = 10n ** BigInt(Math.abs(shift));
  return (shift >= 0
    ? a.digits * scale % b.digits
    : a.digits % (b.digits * scale)) === 0n;
}

function decimalOf(value: number): { digits: bigint; exponent: number } {
  const [mantissa, exponent] = value.toExponential().split("e");
  const [whole, fraction = ""] = mantissa.split(".");
  return {
    digits: BigInt(whole + fraction),
    exponent: Number(exponent) - fraction.length,
  };
}

/** Removes OpenAPI's `nullable` from subschemas without a `type`. It has no effect there. */
export function withoutIdleNullable(json: unknown, hasNames = false): unknown {
  if (Array.isArray(json)) return json.map((each) => withoutIdleNullable(each));
  if (!isJsonMap(json)) return json;
  return Object.fromEntries(
    Object.entries(json).flatMap(([key, value]) => {
      if (hasNames) return [[key, withoutIdleNullable(value)]];
      if (key === "nullable" && json.type === undefined) return [];
      if (DATA_KEYWORDS.has(key)) return [[key, value]];
      return [[key, withoutIdleNullable(value, NAMING_KEYWORDS.has(key))]];
    }),
  );
}

/** A `$ref` is resolved against the `$id` of its file, but a reference's name is often relative. */
export function aliasReferences(
  ajv: Ajv,
  names: readonly string[],
  files: readonly unknown[],
): void {
  for (const file of files) {
    const base = isJsonMap(file) ? file[ajv.opts.schemaId] : undefined;
    if (typeof base !== "string") continue;
    for (const name of names) {
      const uri = ajv.opts.uriResolver.resolve(base, name);
      if (uri !== base && !(uri in ajv.schemas)) ajv.refs[uri] ??= name;
    }
  }
}
