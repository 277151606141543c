// The schemas available to plans and formats: those fetched from a registry or, in tests
// without one, all schemas.

import type { SchemaKind } from "./schema.ts";

export type { SchemaKind };

export interface RegisteredSchema {
  readonly id: number;
  readonly kind: SchemaKind;
  readonly text: string;
  /** The schemas that it imports, by import name. */
  readonly references: ReadonlyMap<string, string>;
}

export const NO_REFERENCES: ReadonlyMap<string, string> = new Map();

export function isSameSource(
  a: RegisteredSchema,
  b: RegisteredSchema,
): boolean {
  return a.kind === b.kind && a.text === b.text &&
    a.references.size === b.references.size &&
    [...a.references].every(([name, text]) => b.references.get(name) === text);
}

export class SchemaStore {
  readonly #byId = new Map<number, RegisteredSchema>();
  readonly #bySubject = new Map<string, Map<number, RegisteredSchema>>();
  readonly #latest = new Map<string, RegisteredSchema>();

  /** The schema of a record. It may differ by subject, because each context has its own ids. */
  ofRecord(id: number, subject: string): RegisteredSchema | null {
    return this.#bySubject.get(subject)?.get(id) ?? this.byId(id);
  }

  /** @param schema `null` if the registry no longer has the id. */
  setOfRecord(
    id: number,
    subject: string,
    schema: RegisteredSchema | null,
  ): void {
    const known = this.ofRecord(id, subject);
    if (known && schema && isSameSource(known, schema)) return;
    const schemas = this.#bySubject.get(subject) ?? new Map();
    if (schema === null) schemas.delete(id);
    else this.#bySubject.set(subject, schemas.set(id, schema));
  }

  byId(id: number): RegisteredSchema | null {
    return this.#byId.get(id) ?? null;
  }

  latest(subject: string): RegisteredSchema | null {
    return this.#latest.get(subject) ?? null;
  }

  /**
   * Adds a schema, as the latest version of the subject if one is named; a `null` schema
   * means that the subject has none.
   */
  add(subject: string | null, schema: RegisteredSchema | null): void {
    if (schema !== null) this.#byId.set(schema.id, schema);
    if (subject === null) return;
    if (schema === null) this.#latest.delete(subject);
    else this.#latest.set(subject, schema);
  }

  /** Without a registry: returns the id of an identical schema, or else a new id. */
  register(
    subject: string,
    kind: SchemaKind,
    text: string,
    references = NO_REFERENCES,
  ): number {
    const schema =
      this.#byId.values().find((own) =>
        own.kind === kind && own.text === text
      ) ??
        { id: Math.max(0, ...this.#byId.keys()) + 1, kind, text, references };
    this.add(subject, schema);
    return schema.id;
  }
}
