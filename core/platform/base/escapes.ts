// Shows characters by their codes.

/** Characters that move the cursor or change the text direction. */
export const UNSEEN: RegExp = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

/**
 * Writes each match as `\uXXXX`, so that JSON and `.properties` files keep their meaning.
 *
 * @param characters A global pattern that matches one UTF-16 code unit.
 */
export function escapeMatches(text: string, characters: RegExp): string {
  return text.replaceAll(
    characters,
    (character) =>
      `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
