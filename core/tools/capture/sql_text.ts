// Names, texts and WAL positions in PostgreSQL's SQL.

import type { Lsn, TableName } from "../../platform/host/postgres.ts";
import { UsageError } from "../cli/usage_error.ts";

const TWO_32 = 2 ** 32;
const IDENTIFIER = /"(?:[^"]|"")+"|[^".\s,]+/.source;
const TABLE_NAME = new RegExp(`^(?:(${IDENTIFIER})\\.)?(${IDENTIFIER})$`);

export function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

export function quoteText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** A table in a statement or a message. After a dot, a keyword needs no quotes. */
export function tableSql({ schema, name }: TableName): string {
  return `${schema === "public" ? schema : quoteName(schema)}.${
    /^[a-z_][a-z0-9_]*$/.test(name) ? name : quoteName(name)
  }`;
}

export function isSameTable(a: TableName, b: TableName): boolean {
  return a.schema === b.schema && a.name === b.name;
}

/** Reads `TABLE` or `SCHEMA.TABLE`. As in SQL, a name without quotes is in lowercase. */
export function parseTableName(text: string): TableName {
  const [, schema = "public", name] = TABLE_NAME.exec(text) ?? [];
  if (name === undefined || text.includes("://")) {
    throw new UsageError(
      `--table: expected TABLE or SCHEMA.TABLE, with quotes as in '"Order items"' for special characters; repeat the flag for each table`,
    );
  }
  const plain = (part: string): string =>
    part.startsWith('"')
      ? part.slice(1, -1).replaceAll('""', '"')
      : part.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  return { schema: plain(schema), name: plain(name) };
}

/** As in `0/16B3748`. */
export function formatLsn(lsn: Lsn): string {
  return `${Math.floor(lsn / TWO_32).toString(16)}/${
    (lsn % TWO_32).toString(16)
  }`.toUpperCase();
}

export function parseLsn(text: string): Lsn {
  const [high, low] = text.split("/").map((part) => parseInt(part, 16));
  return high * TWO_32 + low;
}
