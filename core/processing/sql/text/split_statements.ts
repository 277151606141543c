// Splits a script into statements. Each is read only after the earlier ones have set
// their variables: `${name}` is replaced by a value, and `$${name}` is the literal
// text.

import { SqlError } from "../sql_error.ts";
import type { StatementOf } from "./syntax.ts";

/** A doubled quote ends one piece and begins the next; an unterminated one is one piece. */
const PIECE =
  /'[^']*'?|"[^"]*"?|`[^`]*`?|--[^\n]*|\/\*[^]*?(?:\*\/|$)|;|[^;'"`\/-]+|[^]/g;
const COMMENT = /^--|^\/\*[^]*\*\/$/;

interface StatementText {
  readonly text: string;
  /** Its position in the script. */
  readonly at: number;
}

/** Splits at the semicolons outside of quotes and comments. */
export function* splitStatements(script: string): Iterable<StatementText> {
  let start = 0;
  let hasWords = false;
  for (const { 0: piece, index } of script.matchAll(PIECE)) {
    if (piece === ";") {
      if (hasWords) yield { text: script.slice(start, index), at: start };
      start = index + 1;
      hasWords = false;
    } else if (!COMMENT.test(piece)) {
      hasWords ||= piece.trim() !== "";
    }
  }
  if (hasWords) yield { text: script.slice(start), at: start };
}

/**
 * Substitutes values for variables. They are text: SQL syntax in a value cannot close the
 * quotes around it.
 *
 * @throws {SqlError} For a variable that has no value.
 */
export function fillVariables(
  text: string,
  variables: ReadonlyMap<string, string>,
): string {
  if (!text.includes("${")) return text;
  return text.replaceAll(
    PIECE,
    (piece, start: number) =>
      COMMENT.test(piece) ? piece : piece.replaceAll(
        /(\$?)\$\{(\w+)\}/g,
        (all, escape: string, name: string, at: number) =>
          escape === ""
            ? valueIn(piece[0], name, variables, start + at)
            : all.slice(1),
      ),
  );
}

/** @param first The first character of the enclosing piece. */
function valueIn(
  first: string,
  name: string,
  variables: ReadonlyMap<string, string>,
  at: number,
): string {
  const value = variables.get(name.toUpperCase());
  if (value === undefined) {
    throw new SqlError(`\${${name}} has no value: DEFINE ${name} = '…'`, at);
  }
  if ("'\"`".includes(first)) return value.replaceAll(first, first + first);
  // Outside of quotes a value is a name or a literal, never more; two minus signs would begin a comment.
  if (/^(('[^']*')+|(`[^`]*`)+|[+-]?[\w.]+([+-][\w.]+)*)$/.test(value)) {
    return value.replace(/^-/, " -");
  }
  throw new SqlError(
    `\${${name}} is ${
      JSON.stringify(value)
    }, which is no single name, number or text in quotes`,
    at,
  );
}

/** DEFINE and UNDEFINE. */
export function changeVariable(
  variables: Map<string, string>,
  { name, value }: StatementOf<"define">,
): void {
  if (value === null) variables.delete(name);
  else variables.set(name, value);
}
