// Reads and writes the fields of CSV lines (RFC 4180).

/**
 * Splits a line of a file that people edit. Ignores white space around a field and
 * text after its closing quote, and reads an unclosed quote as ordinary text.
 */
export function splitCsvLine(
  line: string,
  delimiter: string,
  options: { readonly isLenient: true },
): string[];
/** Splits a line into fields. Returns `null` if a quote is not closed. */
export function splitCsvLine(line: string, delimiter: string): string[] | null;
export function splitCsvLine(
  line: string,
  delimiter: string,
  options?: { readonly isLenient: true },
): string[] | null {
  const isLenient = options?.isLenient === true;
  const fields: string[] = [];
  let at = 0;
  while (true) {
    while (isLenient && line[at] === " ") at++;
    let quoted: string | null = null;
    if (line[at] === '"') {
      const end = closingQuote(line, at);
      if (end >= 0) {
        quoted = line.slice(at + 1, end).replaceAll('""', '"');
        at = end + 1;
      } else if (!isLenient) return null;
    }
    const next = line.indexOf(delimiter, at);
    const rest = line.slice(at, next < 0 ? line.length : next);
    fields.push(isLenient ? quoted ?? rest.trim() : (quoted ?? "") + rest);
    if (next < 0) return fields;
    at = next + delimiter.length;
  }
}

/** The index of the quote that closes the one at `start`, or -1. */
function closingQuote(line: string, start: number): number {
  let at = line.indexOf('"', start + 1);
  while (at >= 0 && line[at + 1] === '"') at = line.indexOf('"', at + 2);
  return at;
}

/**
 * Formats one field.
 *
 * @param needsQuotes By default, true for an empty field, for white space at either
 * end, and for a field that contains a comma, a quote or a line break.
 */
export function csvField(
  text: string,
  needsQuotes: boolean = /[",\r\n]|^\s|\s$|^$/.test(text),
): string {
  return needsQuotes ? `"${text.replaceAll('"', '""')}"` : text;
}

/** A number or a phone number. It names no cell and no function. */
const DIGITS = /^\s*[+-]([\d\s().,/-]*|[\d.]+e[+-]?\d+)$/i;

/** Whether a spreadsheet would run a cell. */
export function isFormula(text: string): boolean {
  return /^\s*[=+@-]/.test(text) && !DIGITS.test(text);
}

/** The rule for every CSV that kq writes: a formula gets an apostrophe before it, and the first a note. */
export class FormulaGuard {
  #owesNote = true;

  constructor(private readonly note: (line: string) => void) {}

  /** @param advice Ends the note. */
  escape(text: string, advice = "-o raw-csv leaves them unchanged"): string {
    return isFormula(text) ? this.mark(text, advice) : text;
  }

  /** Adds the apostrophe to any text. */
  mark(text: string, advice: string): string {
    if (this.#owesNote) {
      this.note(
        `note: cells that a spreadsheet would run as formulas begin with an apostrophe; ${advice}`,
      );
    }
    this.#owesNote = false;
    return `'${text}`;
  }
}
