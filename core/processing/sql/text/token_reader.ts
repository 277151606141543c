// Walks over tokens; what every part of the parser needs.

import { shown, SqlError } from "../sql_error.ts";
import { RESERVED } from "./reserved.ts";
import { type Token, tokenize } from "./tokens.ts";

/** The maximum depth of nested or chained brackets, functions and operators. */
const DEPTH_MAX = 1000;

export class TokenReader {
  readonly text: string;
  readonly #tokens: readonly Token[];
  #index = 0;
  #depth = 0;

  constructor(text: string) {
    this.text = text;
    this.#tokens = tokenize(text);
  }

  get token(): Token {
    return this.#tokens[this.#index];
  }

  /** The one `ahead` of the current token. */
  peek(ahead: number): Token {
    return this
      .#tokens[Math.min(this.#index + ahead, this.#tokens.length - 1)];
  }

  next(): Token {
    const token = this.token;
    if (token.kind !== "end") this.#index++;
    return token;
  }

  get isAtEnd(): boolean {
    return this.token.kind === "end";
  }

  /** Whether these words or symbols come next. */
  is(...words: readonly string[]): boolean {
    return words.every((word, ahead) => {
      const { kind, upper } = this.peek(ahead);
      return (kind === "word" || kind === "symbol") && upper === word;
    });
  }

  /** Consumes these words or symbols if they come next. */
  take(...words: readonly string[]): boolean {
    if (!this.is(...words)) return false;
    this.#index += words.length;
    return true;
  }

  expect(...words: readonly string[]): void {
    for (const word of words) {
      if (!this.take(word)) throw this.unexpected(word);
    }
  }

  /** An error that names the current token and what was expected. */
  unexpected(wanted: string): SqlError {
    const { kind, text, at } = this.token;
    const found = kind === "end" ? "the end of the statement" : shown(text);
    return new SqlError(`expected ${wanted}, got ${found}`, at);
  }

  get isName(): boolean {
    const { kind, upper } = this.token;
    return kind === "quoted" || kind === "word" && !RESERVED.has(upper);
  }

  /** A name: unquoted ones become upper case, quoted ones stay as they are. */
  name(what = "a name"): string {
    const token = this.token;
    if (!this.isName) {
      if (token.kind === "word") {
        throw new SqlError(
          `expected ${what}, got the keyword ${token.upper}; ` +
            `to use it as a name, quote it: \`${token.upper}\``,
          token.at,
        );
      }
      throw this.unexpected(what);
    }
    this.#index++;
    return token.upper;
  }

  /** A name after `.` or `->`, where keywords need no quotes. */
  member(what: string): string {
    return this.token.kind === "word" ? this.next().upper : this.name(what);
  }

  /** A name outside of SQL, such as a topic's: as it is typed, in any quotes or none. */
  spelt(what: string): string {
    const { kind, at } = this.token;
    if (kind === "string" || kind === "quoted") return this.next().text;
    if (kind !== "word" && kind !== "number") throw this.unexpected(what);
    let { end } = this.next();
    while (this.token.at === end && /^[\w.-]+$/.test(this.token.text)) {
      end = this.next().end;
    }
    return this.text.slice(at, end);
  }

  string(what: string): string {
    if (this.token.kind !== "string") throw this.unexpected(what);
    return this.next().text;
  }

  whole(what: string): number {
    const { kind, text, at } = this.token;
    if (kind !== "number" || !/^\d+$/.test(text)) throw this.unexpected(what);
    if (!Number.isSafeInteger(Number(text))) {
      throw new SqlError(`${text} is too large`, at);
    }
    this.#index++;
    return Number(text);
  }

  /** `item, item, …` */
  list<T>(item: () => T): T[] {
    const items = [item()];
    while (this.take(",")) items.push(item());
    return items;
  }

  /** Parses a construct that may nest, up to a bounded depth. */
  nested<T>(read: () => T): T {
    const before = this.#depth;
    this.deeper();
    const value = read();
    this.#depth = before;
    return value;
  }

  /** Counts one more level, until the enclosing `nested` call ends. */
  deeper(): void {
    if (++this.#depth <= DEPTH_MAX) return;
    throw new SqlError(
      `nested more than ${DEPTH_MAX} deep; IN (…) or several statements take less`,
      this.token.at,
    );
  }
}
