// The error for an invalid statement, with its position.

/** A statement that cannot be parsed or executed. */
export class SqlError extends Error {
  override readonly name = "SqlError";

  /** @param at Index into the text of the statement; `null` if the error has no single position. */
  constructor(message: string, readonly at: number | null = null) {
    super(message);
  }

  /** The message with line and column, both from 1. */
  placedIn(text: string): string {
    if (this.at === null) return this.message;
    const before = text.slice(0, this.at).split("\n");
    const column = before[before.length - 1].length + 1;
    return `line ${before.length}:${column}: ${this.message}`;
  }
}

/** Text from a user inside a message: short, on one line, with its quotes. */
export function shown(text: string): string {
  return JSON.stringify(text.length > 60 ? `${text.slice(0, 57)}…` : text);
}
