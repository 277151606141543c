// A script's text, statement by statement, each to be read once those before it have
// set their variables: `${name}` stands for a value, `$${name}` for itself.

import { SqlError } from "../sql_error.ts";
import type { StatementOf } from "./syntax.ts";

const PIECE =
  /'(?:[^']|'')*'|"(?:[^"]|"")*"|`(?:[^`]|``)*`|--[^\n]*|\/\*[\s\S]*?\*\/|;|[^;'"`\/-]+|[\s\S]/g;

export interface StatementText {
  readonly text: string;
  /** Its place in the script. */
  readonly at: number;
}

/** Splits at the semicolons that stand outside of quotes and comments. */
export function* splitStatements(script: string): Iterable<StatementText> {
  let start = 0;
  let hasWords = false;
  for (const { 0: piece, index } of script.matchAll(PIECE)) {
    if (piece === ";") {
      if (hasWords) yield { text: script.slice(start, index), at: start };
      start = index + 1;
      hasWords = false;
    } else if (!piece.startsWith("--") && !piece.startsWith("/*")) {
      hasWords ||= piece.trim() !== "";
    }
  }
  if (hasWords) yield { text: script.slice(start), at: start };
}

/**
 * Puts values in the place of variables. They are text: what looks like SQL in one
 * can end no quotes that stand around it.
 *
 * @throws {SqlError} For a variable that has no value.
 */
export function fillVariables(
  text: string,
  variables: ReadonlyMap<string, string>,
): string {
  if (!text.includes("${")) return text;
  const quotes = quoteFinder(text);
  return text.replaceAll(
    /(\$?)\$\{(\w+)\}/g,
    (all, escape: string, name: string, at: number) => {
      if (escape !== "") return all.slice(1);
      const value = variables.get(name.toUpperCase());
      if (value === undefined) {
        throw new SqlError(
          `\${${name}} has no value: DEFINE ${name} = '…'`,
          at,
        );
      }
      const quote = quotes(at);
      if (quote !== null) return value.replaceAll(quote, quote + quote);
      // Outside of quotes a value is a name or a literal, never more.
      if (/^('(?:[^']|'')*'|`(?:[^`]|``)*`|[\w.+-]+)$/.test(value)) {
        return value;
      }
      throw new SqlError(
        `\${${name}} is ${
          JSON.stringify(value)
        }, which is no single name, number or text in quotes`,
        at,
      );
    },
  );
}

/** Tells which quotes are open at a place. */
function quoteFinder(text: string): (at: number) => string | null {
  const spans = [...text.matchAll(PIECE)].filter(([piece]) =>
    /^['"`]./s.test(piece)
  );
  return (at) => {
    const span = spans.find(({ 0: piece, index }) =>
      index < at && at < index + piece.length
    );
    return span === undefined ? null : span[0][0];
  };
}

/** DEFINE and UNDEFINE. */
export function changeVariable(
  variables: Map<string, string>,
  { name, value }: StatementOf<"define">,
): void {
  if (value === null) variables.delete(name);
  else variables.set(name, value);
}
