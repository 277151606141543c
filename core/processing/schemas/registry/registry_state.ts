// The state of a registry, rebuilt from the records of `_schemas` in Confluent's format.
//
// Several processes may write to the topic. If two records claim the same id or the same version
// for different schemas, the first one in the log wins, on every reader.

import { encodeHex, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { hash } from "../../../platform/base/hash.ts";
import { exactJsonText, type JsonMap } from "../exact_json.ts";
import { withoutComments } from "../protobuf/proto_files.ts";
import { parseSchemaJson } from "../schema.ts";
import type { SchemaJson, SchemaVersion } from "./registry.ts";

export interface StoredVersion extends SchemaVersion {
  readonly deleted: boolean;
}

const guids = new WeakMap<SchemaJson, string>();

/** A hash that ignores white space, comments, and the order of an Avro schema's attributes. */
export function guidOf(json: SchemaJson): string {
  if (!guids.has(json)) {
    const { schemaType = "AVRO", references = [], metadata, ruleSet } = json;
    const identity = exactJsonText([
      schemaType,
      compactText(json),
      references,
      metadata,
      ruleSet,
    ], true);
    const hex = encodeHex(hash("SHA-256", encodeUtf8(identity))).slice(0, 32);
    guids.set(json, hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"));
  }
  return guids.get(json)!;
}

function compactText({ schema, schemaType = "AVRO" }: SchemaJson): string {
  if (schemaType === "PROTOBUF") {
    return withoutComments(schema).match(
      /"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|[\w.]+|\S/g,
    )?.join(" ") ?? "";
  }
  try {
    return exactJsonText(parseSchemaJson(schema), schemaType === "AVRO");
  } catch {
    // Earlier versions of kq stored texts that are not schemas.
    return schema;
  }
}

export class RegistryState {
  /** By subject; `null` is the global one. */
  readonly configs = new Map<string | null, JsonMap>();
  readonly modes = new Map<string | null, string>();
  /** The highest id in the log, including those of permanently deleted schemas. */
  lastId = 0;
  readonly #subjects = new Map<string, Map<number, StoredVersion>>();
  readonly #byId = new Map<number, StoredVersion>();

  /** Forgets everything, for a log that starts again. */
  clear(): void {
    this.configs.clear();
    this.modes.clear();
    this.lastId = 0;
    this.#subjects.clear();
    this.#byId.clear();
  }

  byId(id: number): StoredVersion | null {
    return this.#byId.get(id) ?? null;
  }

  version(subject: string, version: number): StoredVersion | null {
    return this.#subjects.get(subject)?.get(version) ?? null;
  }

  /** The versions of one subject in order, or those of all subjects. */
  versions(subject: string | null, includesDeleted = false): StoredVersion[] {
    return (subject === null ? [...this.#subjects.keys()].sort() : [subject])
      .flatMap((name) =>
        [...this.#subjects.get(name)?.values() ?? []]
          .filter(({ deleted }) => includesDeleted || !deleted)
          .sort((a, b) => a.version - b.version)
      );
  }

  apply(key: JsonMap | null, value: JsonMap | null): void {
    const subject = typeof key?.subject === "string" ? key.subject : null;
    switch (key?.keytype) {
      case "SCHEMA":
        if (value === null) this.#purge(String(subject), Number(key.version));
        else this.#add(String(subject), value as unknown as StoredVersion);
        return;
      case "DELETE_SUBJECT":
        for (const stored of this.versions(String(subject))) {
          if (stored.version <= Number(value?.version)) {
            this.#add(String(subject), { ...stored, deleted: true });
          }
        }
        return;
      case "CONFIG":
        if (value === null) this.configs.delete(subject);
        else this.configs.set(subject, value);
        return;
      case "MODE":
        if (value === null) this.modes.delete(subject);
        else this.modes.set(subject, String(value.mode));
        return;
      case "NOOP":
        if (Number.isInteger(value?.id)) {
          this.lastId = Math.max(this.lastId, Number(value!.id));
        }
    }
  }

  #add(subject: string, stored: StoredVersion): void {
    const { id, version, schema } = stored;
    if (typeof schema !== "string" || ![id, version].every(Number.isInteger)) {
      return;
    }
    const hasLost = [this.byId(id), this.version(subject, version)].some((
      first,
    ) =>
      first !== null && (first.id !== id || guidOf(first) !== guidOf(stored))
    );
    if (hasLost) return;
    this.lastId = Math.max(this.lastId, id);
    this.#byId.set(id, stored);
    this.#subjects.set(
      subject,
      (this.#subjects.get(subject) ?? new Map()).set(version, stored),
    );
  }

  #purge(subject: string, version: number): void {
    const purged = this.version(subject, version);
    if (purged === null) return;
    this.#subjects.get(subject)!.delete(version);
    if (!this.versions(null, true).some(({ id }) => id === purged.id)) {
      this.#byId.delete(purged.id);
    }
  }
}
