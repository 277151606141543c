// LIKE: `%` is any text, `_` one character, an escaped one itself.
//
// The pieces between the `%` are matched from left to right, each at its first possible
// position, so that the time is bounded by text length times piece length.

/** Characters; `null` stands for any one. */
type Piece = readonly (string | null)[];

/** @param escape The character that makes the next one literal. */
export function likeTest(
  escape: string | null,
): (text: string, pattern: string) => boolean {
  let lastPattern: string | null = null;
  let pieces: readonly Piece[] = [];
  return (text, pattern) => {
    // Patterns are nearly always the same for each row.
    if (pattern !== lastPattern) {
      pieces = split(pattern, escape);
      lastPattern = pattern;
    }
    return matches(text, pieces);
  };
}

function split(pattern: string, escape: string | null): Piece[] {
  const pieces: (string | null)[][] = [[]];
  let isEscaped = false;
  for (const character of pattern) {
    if (!isEscaped && character === escape) {
      isEscaped = true;
      continue;
    }
    if (!isEscaped && character === "%") pieces.push([]);
    else {
      const isAny = !isEscaped && character === "_";
      pieces.at(-1)!.push(isAny ? null : character);
    }
    isEscaped = false;
  }
  return pieces;
}

function matches(text: string, pieces: readonly Piece[]): boolean {
  const characters = [...text];
  const first = pieces[0];
  if (!fits(characters, 0, first)) return false;
  if (pieces.length === 1) return characters.length === first.length;
  const last = pieces[pieces.length - 1];
  const end = characters.length - last.length;
  let at = first.length;
  for (const piece of pieces.slice(1, -1)) {
    while (at + piece.length <= end && !fits(characters, at, piece)) at++;
    if (at + piece.length > end) return false;
    at += piece.length;
  }
  return at <= end && fits(characters, end, last);
}

function fits(characters: readonly string[], at: number, piece: Piece) {
  return at + piece.length <= characters.length &&
    piece.every((wanted, index) =>
      wanted === null || wanted === characters[at + index]
    );
}
