// The definition of one setting: its type, default, limits and meaning.
//
// Source: Kafka documentation, "Configuration".

import type { Secret } from "./secret.ts";

/** Kafka's own types of configuration values. */
export type ConfigType =
  | "boolean"
  | "string"
  | "int"
  | "short"
  | "long"
  | "double"
  | "list"
  | "class"
  | "password";

/** A value after parsing; `null` if a setting is not set and has no default. */
export type ConfigValue =
  | boolean
  | number
  | string
  | readonly string[]
  | Secret
  | null;

/** The largest `long`, as the double next to it; printed back as 9223372036854775807. */
export const LONG_MAX = 2 ** 63;

/** The largest `int`. */
export const INT_MAX = 2 ** 31 - 1;

/**
 * Whether a setting can change on a running broker: not at all, per broker, or
 * cluster-wide (which includes per broker).
 */
export type Dynamic = "no" | "per-broker" | "cluster-wide";

/** One setting. Limits are inclusive. */
export interface ConfigRow {
  readonly type: ConfigType;
  /** `null`: not set. Absent: the setting is required. */
  readonly default?: boolean | number | string | readonly string[] | null;
  readonly min?: number;
  readonly max?: number;
  /** A number that is allowed although it lies outside `min` and `max`. */
  readonly orElse?: number;
  /** The only texts allowed; for a list, the only items. */
  readonly oneOf?: readonly string[];
  /** The part of a text that `oneOf` compares, if not all of it. */
  readonly compared?: (text: string) => string;
  /** `oneOf` compares without regard to case. */
  readonly ignoreCase?: boolean;
  /** Rejects an empty text. */
  readonly nonEmpty?: boolean;
  readonly importance?: "high" | "medium" | "low";
  readonly dynamic?: Dynamic;
  /** Other settings that mean the same, in order of precedence. */
  readonly synonyms?: readonly string[];
  /**
   * Marks a topic setting that can reject records which the topic accepted earlier, and names
   * the value that turns the check off. A restore uses that value while it produces records.
   */
  readonly rejectsRecordsUnless?: string;
  /** One line on what it does. */
  readonly doc: string;
  /** `none`: accepted, so that Kafka's files load, but nothing reads it. */
  readonly effect?: "used" | "none";
}

/** Rows by key. */
export type ConfigRows = { readonly [key: string]: ConfigRow };
