// Reads one record of `_schemas`, as Confluent's registry, Karapace or kq wrote it.

import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import {
  isJsonMap,
  jsonDepth,
  type JsonMap,
  jsonObject,
} from "../exact_json.ts";
import { SCHEMA_DEPTH_MAX } from "../limits.ts";
import { isReferenceList, type SchemaVersion } from "./registry.ts";

export interface StoredVersion extends SchemaVersion {
  readonly deleted: boolean;
  /** Only if another registry has stored one. */
  readonly guid?: string;
}

/**
 * The members of a key or value, without those that are null, and the names of those that were
 * dropped because they are nested too deeply. `null` if the bytes are not a JSON object.
 */
export function membersOf(
  bytes: Uint8Array,
): { readonly members: JsonMap; readonly dropped: string[] } | null {
  const text = decodeUtf8Lossy(bytes);
  const json = jsonObject(text);
  if (!isJsonMap(json)) return null;
  const dropped = jsonDepth(text) > SCHEMA_DEPTH_MAX
    ? Object.keys(json).filter((name) => isTooDeep(json[name]))
    : [];
  const members = Object.fromEntries(
    Object.entries(json).filter(([name, value]) =>
      value !== null && !dropped.includes(name)
    ),
  );
  return { members, dropped };
}

/** Whether a value exceeds the nesting limit of schemas. The recursion ends at that limit. */
export function isTooDeep(value: unknown, depth = 1): boolean {
  if (typeof value !== "object" || value === null) return false;
  return depth > SCHEMA_DEPTH_MAX ||
    Object.values(value).some((inner) => isTooDeep(inner, depth + 1));
}

export function isStoredVersion(
  value: JsonMap,
): value is JsonMap & StoredVersion {
  return typeof value.schema === "string" && Number.isInteger(value.id) &&
    Number.isInteger(value.version) && isReferenceList(value.references ?? []);
}
