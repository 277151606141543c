// The registry's decisions that depend only on its state: validation, lookup and compatibility.
// Parsing a large schema is slow, so they pause before each stored version.

import { SchemaError } from "../errors.ts";
import type { Schema } from "../schema.ts";
import { RegistryError, type SchemaJson } from "./registry.ts";
import type { RegistryState, StoredVersion } from "./registry_state.ts";
import { parseWithReferences } from "./resolve.ts";
import {
  guidOf,
  hasSameDefinition,
  hasSameMetadata,
  parsedFormOf,
} from "./same_schema.ts";

export { RegistryError };

/** Lets other requests run. The state may have changed afterwards. */
type Pause = () => Promise<void>;

export const LEVELS: readonly string[] = [
  "NONE",
  ...["BACKWARD", "FORWARD", "FULL"].flatMap((
    level,
  ) => [level, `${level}_TRANSITIVE`]),
];

const MESSAGES_PER_VERSION_MAX = 100;

export const MODES: readonly string[] = [
  "READWRITE",
  "READONLY",
  "READONLY_OVERRIDE",
  "IMPORT",
];

/** The latest of `versions` that holds this schema. One without metadata matches any metadata. */
export async function findSame(
  state: RegistryState,
  versions: readonly StoredVersion[],
  json: SchemaJson,
  normalizes: boolean,
  pause: Pause,
): Promise<StoredVersion | undefined> {
  const same = versions.findLast((each) => guidOf(each) === guidOf(json));
  if (same !== undefined) return same;
  // So that no turn parses two schemas.
  if (versions.length > 0) parsedFormOf(state, json);
  const hasMetadata = (json.metadata ?? json.ruleSet) !== undefined;
  for (const each of versions.toReversed()) {
    if (hasMetadata && !hasSameMetadata(json, each)) continue;
    await pause();
    if (hasSameDefinition(state, json, each, normalizes)) return each;
  }
}

/**
 * Parses a schema that is to follow `versions`. A subject whose latest version another registry
 * accepted with invalid names or defaults can still evolve.
 *
 * @throws {RegistryError}
 */
export function parseNewVersion(
  state: RegistryState,
  json: SchemaJson,
  versions: readonly StoredVersion[],
): Schema {
  try {
    return parseWithReferences(state, json, true);
  } catch (error) {
    const latest = versions.at(-1);
    if (
      !latest || !parseProblem(state, latest, true) ||
      parseProblem(state, latest, false)
    ) throw error;
    return parseWithReferences(state, json, false);
  }
}

/** Why a schema cannot be parsed; `null` if it can. */
export function parseProblem(
  state: RegistryState,
  json: SchemaJson,
  isStrict: boolean,
): string | null {
  try {
    parseWithReferences(state, json, isStrict);
    return null;
  } catch (error) {
    if (error instanceof RegistryError) return error.message;
    throw error;
  }
}

/** Why a new schema may not follow `versions` at a compatibility level; empty if it may. */
export async function compatibilityMessages(
  state: RegistryState,
  schema: Schema,
  versions: readonly StoredVersion[],
  level: string,
  pause: Pause,
): Promise<string[]> {
  if (level === "NONE") return [];
  const messages: string[] = [];
  const compared = level.endsWith("_TRANSITIVE")
    ? versions
    : versions.slice(-1);
  for (const stored of compared) {
    await pause();
    messages.push(
      ...compareWithVersion(state, schema, stored, level).slice(
        0,
        MESSAGES_PER_VERSION_MAX,
      ),
    );
  }
  return messages;
}

function compareWithVersion(
  state: RegistryState,
  schema: Schema,
  stored: StoredVersion,
  level: string,
): string[] {
  const name = `version ${stored.version}`;
  try {
    const old = parseWithReferences(state, stored, false);
    if (old.kind !== schema.kind) {
      return [
        `${name} is ${old.kind}, and the new schema is ${schema.kind}`,
      ];
    }
    const check = (reader: Schema, writer: Schema, direction: string) =>
      reader.incompatibilities(writer).map(({ code, path, description }) =>
        `${direction}: ${path && `field ${path}: `}${description} (${code})`
      );
    return [
      ...level.startsWith("FORWARD")
        ? []
        : check(schema, old, `the new schema cannot read ${name}`),
      ...level.startsWith("BACKWARD")
        ? []
        : check(old, schema, `${name} cannot read the new schema`),
    ];
  } catch (error) {
    if (!(error instanceof RegistryError || error instanceof SchemaError)) {
      throw error;
    }
    return [`cannot compare with ${name}: ${error.message}`];
  }
}
