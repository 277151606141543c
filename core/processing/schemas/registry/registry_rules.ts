// The registry's decisions that depend only on its state: validation, lookup and compatibility.
// Parsing a large schema takes seconds, so they yield to the event loop before each stored version.

import { type Clock, giveWay } from "../../../platform/host/host.ts";
import { SchemaError } from "../errors.ts";
import { exactJsonText } from "../exact_json.ts";
import { REFERENCES_MAX } from "../limits.ts";
import { parseSchema } from "../parse_schema.ts";
import type { Schema } from "../schema.ts";
import type { SchemaJson } from "./registry.ts";
import {
  guidOf,
  type RegistryState,
  type StoredVersion,
} from "./registry_state.ts";

/** An error of Confluent's API. The code begins with the HTTP status. */
export class RegistryError extends Error {
  override readonly name = "RegistryError";
  constructor(readonly code: number, message: string) {
    super(message);
  }
}

export const LEVELS: readonly string[] = [
  "NONE",
  ...["BACKWARD", "FORWARD", "FULL"].flatMap((
    level,
  ) => [level, `${level}_TRANSITIVE`]),
];

/** @throws {RegistryError} If the schema is invalid, or a reference does not exist. */
export function parseWithReferences(
  state: RegistryState,
  json: SchemaJson,
  isStrict: boolean,
): Schema {
  const references = new Map<string, string>();
  const open = [...json.references ?? []];
  try {
    for (const { name, subject, version } of open) {
      if (references.has(name)) continue;
      const other = state.version(subject, version);
      if (other === null) {
        throw new SchemaError(
          `reference ${name}: subject ${subject} has no version ${version}`,
        );
      }
      if (references.set(name, other.schema).size > REFERENCES_MAX) {
        throw new SchemaError(
          `the schema has more than ${REFERENCES_MAX} references`,
        );
      }
      open.push(...other.references ?? []);
    }
    return parseSchema({
      kind: json.schemaType ?? "AVRO",
      text: json.schema,
      references,
    }, { isStrict });
  } catch (error) {
    throw error instanceof SchemaError
      ? new RegistryError(42201, error.message)
      : error;
  }
}

/** The latest of `versions` that holds this schema. */
export async function findSame(
  state: RegistryState,
  versions: readonly StoredVersion[],
  json: SchemaJson,
  normalizes: boolean,
  clock: Clock,
): Promise<StoredVersion | undefined> {
  const same = versions.findLast((each) => guidOf(each) === guidOf(json));
  if (same !== undefined || !normalizes) return same;
  const normalForm = (each: SchemaJson) => {
    try {
      return exactJsonText([
        parseWithReferences(state, each, false).normalForm(),
        each.references,
        each.metadata,
        each.ruleSet,
      ], true);
    } catch (error) {
      if (error instanceof RegistryError || error instanceof SchemaError) {
        return guidOf(each);
      }
      throw error;
    }
  };
  const wanted = normalForm(json);
  for (const each of versions.toReversed()) {
    if (each.schemaType !== json.schemaType) continue;
    await giveWay(clock);
    if (normalForm(each) === wanted) return each;
  }
}

/** Why a new schema may not follow `versions` at a compatibility level; empty if it may. */
export async function compatibilityMessages(
  state: RegistryState,
  schema: Schema,
  versions: readonly StoredVersion[],
  level: string,
  clock: Clock,
): Promise<string[]> {
  if (level === "NONE") return [];
  const messages: string[] = [];
  const compared = level.endsWith("_TRANSITIVE")
    ? versions
    : versions.slice(-1);
  for (const stored of compared) {
    await giveWay(clock);
    messages.push(...compareWithVersion(state, schema, stored, level));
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
