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

/** Puts an apostrophe before text that a spreadsheet would run as a formula. */
export function withoutFormula(text: string): string {
  return /^\s*[=+@-]/.test(text) && !/^-\d+(\.\d+)?$/.test(text)
    ? `'${text}`
    : text;
}
