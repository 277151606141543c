// Functions that hide a text's characters: upper-case letters become X, lower-case
// letters x, digits n, all others -; a class whose mask is NULL is left unchanged.

import type { FunctionRow } from "./table.ts";

type Masks = readonly (string | null | undefined)[];

const DEFAULTS = ["X", "x", "n", "-"];

function masker(masks: Masks): (character: string) => string {
  const chosen = DEFAULTS.map((mask, index) =>
    masks[index] === undefined ? mask : masks[index]
  );
  return (character) => {
    const kind = /\p{Lu}/u.test(character)
      ? 0
      : /\p{Ll}/u.test(character)
      ? 1
      : /\p{Nd}/u.test(character)
      ? 2
      : 3;
    return chosen[kind] ?? character;
  };
}

const maskAll = (text: string, masks: Masks) =>
  [...text].map(masker(masks)).join("");

/** Masks the text on one side of a position. */
function partly(
  name: string,
  does: string,
  place: (length: number, count: number) => number,
  isFirst: boolean,
): FunctionRow {
  return {
    signature:
      `${name}(STRING, INT, STRING?, STRING?, STRING?, STRING?) STRING`,
    does,
    takesNull: true,
    f: (
      text: string | null,
      count: number | null,
      ...masks: (string | null)[]
    ) => {
      if (text === null || count === null) return null;
      if (count < 0) {
        throw new Error("a number of characters is not below zero");
      }
      const characters = [...text];
      const { length } = characters;
      const at =
        characters.slice(0, place(length, Math.min(count, length))).join("")
          .length;
      const [first, second] = [text.slice(0, at), text.slice(at)];
      return isFirst
        ? maskAll(first, masks) + second
        : first + maskAll(second, masks);
    },
  };
}

const fromStart = (_length: number, count: number) => count;
const fromEnd = (length: number, count: number) => length - count;

export const maskFunctions: readonly FunctionRow[] = [
  {
    signature: "MASK(STRING, STRING?, STRING?, STRING?, STRING?) STRING",
    does:
      "Masks upper case as X, lower case as x, digits as n and the rest as -, or with given characters",
    takesNull: true,
    f: (text: string | null, ...masks: (string | null)[]) =>
      text === null ? null : maskAll(text, masks),
  },
  partly("MASK_LEFT", "Masks the first n characters", fromStart, true),
  partly("MASK_RIGHT", "Masks the last n characters", fromEnd, false),
  partly(
    "MASK_KEEP_LEFT",
    "Masks all but the first n characters",
    fromStart,
    false,
  ),
  partly(
    "MASK_KEEP_RIGHT",
    "Masks all but the last n characters",
    fromEnd,
    true,
  ),
];
