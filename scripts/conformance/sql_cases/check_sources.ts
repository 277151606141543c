// What a case expects of the streams and tables after its statements: their kinds,
// columns and formats.

import type { Catalog } from "../../../core/processing/sql/engine/catalog.ts";
import { resolveType } from "../../../core/processing/sql/plan/scope.ts";
import type { Source } from "../../../core/processing/sql/plan/source.ts";
import { parseStatements } from "../../../core/processing/sql/text/statements.ts";
import { typeText } from "../../../core/processing/values/sql_type.ts";
import type { Case } from "./case_file.ts";

interface Expected {
  readonly name: string;
  readonly type: string;
  readonly schema?: string;
  readonly keyFormat?: string | { readonly format: string };
  readonly valueFormat?: string;
}

/** @returns The difference; `null` if there is none. */
export function checkSources({ post }: Case, catalog: Catalog): string | null {
  const sources = (post?.sources ?? []) as unknown as readonly Expected[];
  for (const expected of sources) {
    const source = catalog.sources.get(expected.name);
    if (source === undefined) return `there is no ${expected.name}`;
    if (source.what !== expected.type.toUpperCase()) {
      return `${source.name} is a ${source.what}, not a ${expected.type}`;
    }
    const { keyFormat, valueFormat, schema } = expected;
    const keyName = typeof keyFormat === "object"
      ? keyFormat.format
      : keyFormat;
    if (keyName !== undefined && keyName !== source.key.format.name) {
      return `${source.name} has keys in ${source.key.format.name}, not ${keyName}`;
    }
    if (valueFormat !== undefined && valueFormat !== source.value.format.name) {
      return `${source.name} has values in ${source.value.format.name}, not ${valueFormat}`;
    }
    if (schema === undefined) continue;
    const [own, wanted] = [columnsOf(source), columnsIn(schema, catalog)];
    if (own !== wanted) return `${source.name} is (${own}), not (${wanted})`;
  }
  return null;
}

function columnsOf(source: Source): string {
  return [
    ...source.keys.map(({ name, type }) => `${name} ${typeText(type)} KEY`),
    ...[...source.values, ...source.headers].map(({ name, type }) =>
      `${name} ${typeText(type)}`
    ),
  ].join(", ");
}

/** The same from a column list in statement syntax. */
function columnsIn(schema: string, catalog: Catalog): string {
  const [{ statement }] = parseStatements(`CREATE STREAM x (${schema});`);
  if (statement.kind !== "create") return "";
  const texts = statement.columns.map(({ name, type, role }) => ({
    text: `${name} ${typeText(resolveType(type, catalog.types))}`,
    isKey: role.endsWith("key"),
  }));
  return [
    ...texts.filter(({ isKey }) => isKey).map(({ text }) => `${text} KEY`),
    ...texts.filter(({ isKey }) => !isKey).map(({ text }) => text),
  ].join(", ");
}

/** The same for topics that must exist, and those that must not. */
export function checkTopics(
  { post }: Case,
  names: readonly string[],
): string | null {
  const { topics = [], blacklist } = (post?.topics ?? {}) as {
    topics?: { name: string }[];
    blacklist?: string;
  };
  const missing = topics.find(({ name }) => !names.includes(name));
  if (missing !== undefined) return `there is no topic ${missing.name}`;
  const unwanted = blacklist &&
    names.find((name) => new RegExp(`^(${blacklist})$`).test(name));
  return unwanted ? `there is a topic ${unwanted}` : null;
}
