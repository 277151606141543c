// Lists the topics and files that a query reads, at any depth.

import type { Query, SourceName } from "../text/syntax.ts";

/** @param defined The names of the WITH entries in scope. */
export function sourcesIn(
  node: unknown,
  defined: ReadonlySet<string> = new Set(),
): SourceName[] {
  if (typeof node !== "object" || node === null) return [];
  if (Object.hasOwn(node, "with")) {
    const { with: tables, ...rest } = node as Query;
    const visible = new Set(defined);
    const inner = tables.flatMap(({ name, query }) => {
      const sources = sourcesIn(query, visible);
      visible.add(name);
      return sources;
    });
    return [...inner, ...sourcesIn(rest, visible)];
  }
  const source = node as SourceName;
  if ("isFile" in node && source.query === null && source.rows === null) {
    return source.isFile || !defined.has(source.name) ? [source] : [];
  }
  return (node instanceof Map ? [...node.values()] : Object.values(node))
    .flatMap((child) => sourcesIn(child, defined));
}
