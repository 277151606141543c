// Configuration as a table: one row per setting gives its type, default, limits and
// meaning. The typed object, the parser, the errors, the DescribeConfigs responses and
// the tables in the documentation all derive from the rows.
//
// Source: Kafka documentation, "Configuration"; types and defaults compared
// with testdata/config/.

import { ConfigError, type ConfigPosition } from "./config_error.ts";
import { Secret } from "./secret.ts";
import { parseValue } from "./value.ts";
import { ConfigRow, ConfigRows, ConfigValue } from "./row.ts";

interface TypeValues {
  boolean: boolean;
  string: string;
  int: number;
  short: number;
  long: number;
  double: number;
  list: readonly string[];
  class: string;
  password: Secret;
}

/** The values of a table's rows by Kafka's own setting names. */
export type RowValues<T extends ConfigRows> = {
  readonly [K in keyof T]:
    | TypeValues[T[K]["type"]]
    | (T[K] extends { readonly default: null } ? null : never);
};

/** A table of settings. */
export interface ConfigTable<T extends ConfigRows> {
  readonly rows: T;
  /** Setting names in alphabetical order. */
  readonly keys: readonly string[];
  row(key: string): ConfigRow | undefined;
}

/** The typed configuration object of a table: `Values<typeof topicConfig>`. */
export type Values<C> = C extends ConfigTable<infer T> ? RowValues<T> : never;

/** Creates a table from its rows; the rows keep their exact types. */
export function configTable<const T extends ConfigRows>(
  rows: T,
): ConfigTable<T> {
  const byKey = new Map<string, ConfigRow>(Object.entries(rows));
  return {
    rows,
    keys: [...byKey.keys()].sort(),
    row: (key) => byKey.get(key),
  };
}

/** A setting's default value. */
export function defaultValue(row: ConfigRow): ConfigValue {
  const value = row.default;
  if (value === undefined) return null;
  if (row.type === "password" && typeof value === "string") {
    return new Secret(value);
  }
  return value;
}

/** The configuration with every setting at its default. */
export function defaults<T extends ConfigRows>(
  table: ConfigTable<T>,
): RowValues<T> {
  return readConfig(table, new Map());
}

export interface ReadOptions {
  /** Where each setting was written, for errors. */
  readonly positions?: ReadonlyMap<string, ConfigPosition>;
}

/**
 * Reads texts into the typed object; unknown settings are left to `unknownKeys` and
 * ignored here.
 *
 * @throws {ConfigError} If a value is invalid, or a setting without a default is missing.
 */
export function readConfig<T extends ConfigRows>(
  table: ConfigTable<T>,
  texts: ReadonlyMap<string, string>,
  options: ReadOptions = {},
): RowValues<T> {
  const values: Record<string, ConfigValue> = {};
  for (const [key, row] of Object.entries(table.rows)) {
    const text = texts.get(key);
    if (text === undefined) {
      if (row.default === undefined) {
        throw new ConfigError(
          `${key}: expected a value, got none: this key has no default`,
          { key },
        );
      }
      values[key] = defaultValue(row);
      continue;
    }
    values[key] = parseAt(row, key, text, options.positions?.get(key));
  }
  return values as RowValues<T>;
}

function parseAt(
  row: ConfigRow,
  key: string,
  text: string,
  position: ConfigPosition | undefined,
): ConfigValue {
  try {
    return parseValue(row, key, text);
  } catch (error) {
    if (position === undefined || !(error instanceof ConfigError)) throw error;
    throw error.at(position);
  }
}
