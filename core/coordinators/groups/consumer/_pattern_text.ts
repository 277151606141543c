// The shared state of the pattern parser: the text and the current position.

/** Describes what is wrong with a pattern; the message follows "the pattern is bad:". */
export class PatternError extends Error {}

/** Whether a character, by its code, matches. */
export type Test = (code: number) => boolean;

/** Reads a pattern from left to right. */
export class TextReader {
  readonly #text: string;
  #position = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#position >= this.#text.length;
  }

  sees(text: string): boolean {
    return this.#text.startsWith(text, this.#position);
  }

  /** Skips a text if it comes next. */
  take(text: string): boolean {
    if (!this.sees(text)) return false;
    this.#position += text.length;
    return true;
  }

  /** Skips what a sticky expression matches here. */
  match(expression: RegExp): RegExpExecArray | null {
    expression.lastIndex = this.#position;
    const found = expression.exec(this.#text);
    if (found !== null) this.#position += found[0].length;
    return found;
  }

  /** Reads up to a text, which is skipped, or up to the end. */
  until(text: string): string {
    const end = this.#text.indexOf(text, this.#position);
    const found = this.#text.slice(
      this.#position,
      end < 0 ? this.#text.length : end,
    );
    this.#position += found.length + (end < 0 ? 0 : text.length);
    return found;
  }

  /**
   * The next character, whole.
   *
   * @throws {PatternError} At the end.
   */
  next(): string {
    const code = this.#text.codePointAt(this.#position);
    if (code === undefined) throw new PatternError("it ends unexpectedly");
    const char = String.fromCodePoint(code);
    this.#position += char.length;
    return char;
  }
}
