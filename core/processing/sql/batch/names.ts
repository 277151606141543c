// Resolves column names in a bounded query.

import { likelyName } from "../likely_name.ts";
import { SqlError } from "../sql_error.ts";
import { shortName } from "../text/format.ts";
import type { Expression } from "../text/syntax.ts";
import { withSlashes } from "../../../platform/host/paths.ts";

export interface NamedColumn {
  readonly name: string;
  readonly expression: Expression;
}

export interface SourceColumn extends NamedColumn {
  /** The alias of its source; empty for a column that USING has merged. */
  readonly source: string;
  /**
   * `listed` columns are those of `*`. A `hidden` one must be named, a `qualified` one
   * needs its source, and a `fallback` applies only if no field has its name.
   */
  readonly role: "listed" | "hidden" | "qualified" | "fallback";
}

/** The columns of one FROM clause, inside those of the enclosing queries. */
export interface Names {
  readonly columns: readonly SourceColumn[];

  readonly outer: Names | null;
}

/** The entries with this name; if there are none, those that differ only in letter case. */
export function named<T extends { readonly name: string }>(
  all: readonly T[],
  name: string,
): T[] {
  const exact = all.filter((each) => each.name === name);
  return exact.length > 0
    ? exact
    : all.filter((each) => each.name.toUpperCase() === name.toUpperCase());
}

/** @throws {SqlError} If one of the excluded names is not among the columns. */
export function withoutColumns<T extends { readonly name: string }>(
  all: readonly T[],
  excluded: readonly string[],
  at: number,
): T[] {
  const found = excluded.flatMap((name) => {
    const columns = named(all, name);
    if (columns.length > 0) return columns;
    throw new SqlError(`there is no column ${name} to exclude`, at);
  });
  return all.filter((column) => !found.includes(column));
}

/**
 * Looks a name up from the innermost query outward.
 *
 * @throws {SqlError} If it is ambiguous.
 */
export function findColumn(
  names: Names | null,
  { source, name, at }: { source: string | null; name: string; at: number },
  isFallback = false,
): SourceColumn | null {
  for (let level = names; level !== null; level = level.outer) {
    const candidates = level.columns.filter((column) =>
      (column.role === "fallback") === isFallback &&
      (source === null
        ? column.role !== "qualified"
        : isAlias(column.source, source))
    );
    const found = named(candidates, name);
    if (found.length === 1) return found[0];
    if (found.length > 1) {
      const choices = found.map((column) =>
        `${shortName(column.source)}.${shortName(column.name)}`
      );
      throw new SqlError(
        `column ${name} is ambiguous: write ${choices.join(" or ")}`,
        at,
      );
    }
    if (source !== null && candidates.length > 0) break;
  }
  return null;
}

/** A file without an alias can also be named by its base name: `orders` for 'data/orders.csv'. */
export function isAlias(alias: string, name: string): boolean {
  const base = /([^/.]+)\.[^/]*$/.exec(withSlashes(alias))?.[1] ?? alias;
  return alias === name ||
    !alias.startsWith("(") && base.toUpperCase() === name.toUpperCase();
}

export function unknownColumn(
  { columns }: Names,
  { source, name, at }: { source: string | null; name: string; at: number },
): SqlError {
  const own = columns.filter((column) =>
    source === null || isAlias(column.source, source)
  );
  if (source !== null && own.length === 0) {
    return new SqlError(`there is no source or column ${source}`, at);
  }
  const listed = own.filter(({ role }) => role === "listed").map((column) =>
    shortName(column.name)
  );
  // Only a quoted name keeps lower-case letters.
  const hint = likelyName(name, listed) ||
    (source === null && name !== name.toUpperCase()
        ? "; strings take single quotes"
        : "") +
      (listed.length === 0
        ? ""
        : `; the columns are ${listed.slice(0, 12).join(", ")}${
          listed.length > 12 ? ", …" : ""
        }`);
  return new SqlError(
    `there is no column ${source === null ? "" : `${source}.`}${name}${hint}`,
    at,
  );
}
