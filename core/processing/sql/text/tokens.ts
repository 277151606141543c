// Text to tokens: words, quoted names, strings, numbers and symbols.

import { shown, SqlError } from "../sql_error.ts";

type TokenKind =
  | "word"
  | "quoted"
  | "string"
  | "number"
  | "symbol"
  | "end";

export interface Token {
  readonly kind: TokenKind;
  /** Its value: quotes are removed, words are as typed. */
  readonly text: string;
  /** A word in upper case, for comparisons; else as `text`. */
  readonly upper: string;
  readonly at: number;
  readonly end: number;
}

const BLANKS = /(?:\s+|--[^\n]*|\/\*[\s\S]*?\*\/)+/y;
const NUMBER = /(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?(?![\w@])/y;
/** Names may begin with a digit. */
const WORD = /[\p{L}\d_@][\p{L}\d_@]*/uy;
const SYMBOL = /->>|->|=>|:=|<>|!=|!~|<=|>=|\|\||[-+*\/%=<>(),.;:\[\]{}?~]/y;

/**
 * Splits a text into tokens; the last one is the end.
 *
 * @throws {SqlError} For a character that begins no token, or an unterminated quote.
 */
export function tokenize(text: string): Token[] {
  const tokens: Token[] = [];
  let at = 0;
  const add = (kind: TokenKind, value: string, end: number) => {
    const upper = kind === "word" ? value.toUpperCase() : value;
    tokens.push({ kind, text: value, upper, at, end });
    at = end;
  };
  const match = (pattern: RegExp): string | null => {
    pattern.lastIndex = at;
    return pattern.exec(text)?.[0] ?? null;
  };
  while (true) {
    at += match(BLANKS)?.length ?? 0;
    if (at >= text.length) break;
    const first = text[at];
    if (first === "'" || first === '"' || first === "`") {
      const end = endOfQuoted(text, at);
      const inner = text.slice(at + 1, end - 1).replaceAll(
        first + first,
        first,
      );
      if (inner === "" && first !== "'") {
        throw new SqlError("a name cannot be empty", at);
      }
      add(first === "'" ? "string" : "quoted", inner, end);
      continue;
    }
    const number = match(NUMBER);
    if (number !== null) {
      add("number", number, at + number.length);
      continue;
    }
    const word = match(WORD);
    if (word !== null) {
      add("word", word, at + word.length);
      continue;
    }
    if (text.startsWith("/*", at)) {
      throw new SqlError("a comment begins here and never ends: */", at);
    }
    const symbol = match(SYMBOL);
    if (symbol === null) {
      const character = String.fromCodePoint(text.codePointAt(at)!);
      throw new SqlError(`unexpected character ${shown(character)}`, at);
    }
    add("symbol", symbol, at + symbol.length);
  }
  at = text.length;
  add("end", "", at);
  return tokens;
}

/** The index after the closing quote; a doubled quote is one inside. */
function endOfQuoted(text: string, at: number): number {
  const quote = text[at];
  let end = at + 1;
  while (true) {
    end = text.indexOf(quote, end) + 1;
    if (end === 0) {
      throw new SqlError(`a ${quote} begins here and its pair is missing`, at);
    }
    if (text[end] !== quote) return end;
    end++;
  }
}
