// Whether a result is what a case expects.

import { digitsOf, exactText, type Json, NumberText } from "./numbers.ts";

export interface Comparing {
  /** Compares numbers by their digits; otherwise by value, to a millionth. */
  readonly isExact: boolean;
}

type Fields = { readonly [name: string]: Json };

/** @returns The difference; `null` if there is none. */
export function differs(
  actual: Json,
  expected: Json,
  comparing: Comparing,
  path = "",
): string | null {
  const misfit = () =>
    `${path || "it"} is ${exactText(actual)}, not ${exactText(expected)}`;
  if (expected instanceof NumberText || actual instanceof NumberText) {
    return sameNumber(actual, expected, comparing) ? null : misfit();
  }
  if (
    expected === null || actual === null || typeof expected !== "object" ||
    typeof actual !== "object"
  ) {
    return expected === actual ? null : misfit();
  }
  if (Array.isArray(expected) || Array.isArray(actual)) {
    if (!Array.isArray(expected) || !Array.isArray(actual)) return misfit();
    if (expected.length !== actual.length) return misfit();
    for (const [index, item] of expected.entries()) {
      const reason = differs(
        actual[index],
        item,
        comparing,
        `${path}[${index}]`,
      );
      if (reason !== null) return reason;
    }
    return null;
  }
  return differentFields(actual as Fields, expected as Fields, comparing, path);
}

/** Fields are looked up as spelled, or else in upper case. */
function differentFields(
  actual: Fields,
  expected: Fields,
  comparing: Comparing,
  path: string,
): string | null {
  const names = new Set(Object.keys(actual));
  for (const [name, item] of Object.entries(expected)) {
    const own = [name, name.toUpperCase()].find((spelt) => names.has(spelt));
    const place = path === "" ? name : `${path}.${name}`;
    if (own === undefined) {
      if (item === null) continue;
      return `${place} is missing`;
    }
    names.delete(own);
    const reason = differs(actual[own], item, comparing, place);
    if (reason !== null) return reason;
  }
  const [extra] = names;
  return extra === undefined || actual[extra] === null
    ? null
    : `there is ${path === "" ? "" : `${path}.`}${extra}, too`;
}

function sameNumber(
  actual: Json,
  expected: Json,
  { isExact }: Comparing,
): boolean {
  const textOf = (value: Json) =>
    value instanceof NumberText
      ? value.text
      : typeof value === "string"
      ? value
      : null;
  const [a, b] = [textOf(actual), textOf(expected)];
  if (a === null || b === null) return false;
  if (actual instanceof NumberText !== expected instanceof NumberText) {
    // A DECIMAL may be expected as text.
    if (Number.isNaN(Number(a)) || Number.isNaN(Number(b))) return a === b;
    return Number(a) === Number(b);
  }
  return isExact
    ? digitsOf(a) === digitsOf(b)
    : Math.abs(Number(a) - Number(b)) <=
      1e-6 * Math.max(1, Math.abs(Number(b)));
}
