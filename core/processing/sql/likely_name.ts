// Suggests the name that the user probably meant, ignoring case.

import { nearestName } from "../../platform/config/did_you_mean.ts";

/** `, did you mean …?`, or nothing if no name is similar. */
export function likelyName(name: string, names: Iterable<string>): string {
  const byLower = new Map([...names].map((each) => [each.toLowerCase(), each]));
  const near = nearestName(name, byLower.keys());
  return near === null ? "" : `, did you mean ${byLower.get(near)}?`;
}

/** Suggests a function only for an evident typo, because similar names often do unrelated things. */
export function likelyFunction(name: string, names: readonly string[]): string {
  const letters = (text: string) =>
    [...text.replaceAll("_", "")].sort().join("");
  const lacksOne = (short: string, long: string) =>
    short.length > 3 &&
    [...long].some((_, at) => long.slice(0, at) + long.slice(at + 1) === short);
  const near = names.find((other) =>
    other !== name && other[0] === name[0] &&
    (letters(other) === letters(name) || lacksOne(name, other) ||
      lacksOne(other, name))
  );
  return near === undefined
    ? "; SHOW FUNCTIONS lists them"
    : `, did you mean ${near}?`;
}
