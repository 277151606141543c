// Cells of text as the lines of a table that fits a terminal.

const CELL_MIN = 4;
const PLAIN = /^[ -~]*$/;
const WIDE =
  /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff01-\uff60\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/u;

/** How many of a terminal's columns a text takes. */
export function widthOf(text: string): number {
  if (PLAIN.test(text)) return text.length;
  return [...text].reduce(
    (sum, sign) =>
      sum + (/\p{Mn}|\p{Cf}/u.test(sign) ? 0 : WIDE.test(sign) ? 2 : 1),
    0,
  );
}

/** Widths that fit the available space: narrow columns keep theirs, and the others share the rest. */
export function fitted(widths: readonly number[], freeSpace: number): number[] {
  const rising = widths.toSorted((a, b) => a - b);
  for (const [index, width] of rising.entries()) {
    const share = Math.max(
      CELL_MIN,
      Math.floor(freeSpace / (rising.length - index)),
    );
    if (width > share) return widths.map((own) => Math.min(own, share));
    freeSpace -= width;
  }
  return [...widths];
}

/** A row as the cells of each of its lines, all padded to their widths. */
export function rowLines(
  cells: readonly string[],
  widths: readonly number[],
  { wraps, isRight = [] }: {
    readonly wraps: boolean;
    readonly isRight?: readonly boolean[];
  },
): string[][] {
  if (cells.every((cell, index) => isPlainWithin(cell, widths[index]))) {
    return [
      cells.map((cell, index) =>
        isRight[index]
          ? cell.padStart(widths[index])
          : cell.padEnd(widths[index])
      ),
    ];
  }
  const parts = cells.map((cell, index) => {
    const width = widths[index];
    return widthOf(cell) <= width
      ? [cell]
      : wraps
      ? wrapped(cell, width)
      : [`${wrapped(cell, width - 1)[0]}…`];
  });
  return Array.from(
    { length: Math.max(...parts.map(({ length }) => length)) },
    (_, line) =>
      parts.map(({ [line]: text = "" }, index) => {
        const blanks = " ".repeat(Math.max(0, widths[index] - widthOf(text)));
        return isRight[index] ? blanks + text : text + blanks;
      }),
  );
}

function isPlainWithin(text: string, width: number): boolean {
  return text.length <= width && PLAIN.test(text);
}

/** Breaks a text at the width, also inside a word. */
export function wrapped(text: string, width: number): string[] {
  const lines = [""];
  let used = 0;
  for (const sign of text) {
    used += widthOf(sign);
    if (used > width) {
      lines.push("");
      used = widthOf(sign);
    }
    lines[lines.length - 1] += sign;
  }
  return lines;
}
