// The operations that clients need from a schema registry, and the JSON form of schemas.
//
// Source: Confluent's documentation, "Schema Registry API Reference".

import type { SchemaKind } from "../store.ts";

export const SCHEMAS_TOPIC = "_schemas";

export const REGISTRY_TYPE = "application/vnd.schemaregistry.v1+json";

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** An error of Confluent's API. The code begins with the HTTP status. */
export class RegistryError extends Error {
  override readonly name = "RegistryError";
  constructor(readonly code: number, message: string) {
    super(message);
  }
}

export function isReferenceList(list: unknown): list is SchemaReference[] {
  return Array.isArray(list) &&
    list.every((each) =>
      typeof each?.name === "string" && typeof each.subject === "string" &&
      Number.isInteger(each.version)
    );
}

export interface SchemaJson {
  readonly schema: string;
  /** Left out for AVRO. */
  readonly schemaType?: SchemaKind;
  readonly references?: readonly SchemaReference[];
  /** Stored and returned, but not interpreted. */
  readonly metadata?: unknown;
  readonly ruleSet?: unknown;
}

export interface SchemaVersion extends SchemaJson {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
}

/** A lookup returns `null` for what the registry does not have. */
export interface Registry {
  /** @param subject The subject that the id is expected in, which selects the context. */
  byId(id: number, subject?: string): Promise<SchemaJson | null>;
  version(
    subject: string,
    version: number | "latest",
  ): Promise<SchemaVersion | null>;
  /** The ids of its versions, oldest first. */
  ids(subject: string): Promise<number[]>;
  /** The subjects that have this schema as a version that is not deleted. */
  subjects(id: number): Promise<string[]>;
  /** @returns Its id. */
  register(subject: string, schema: SchemaJson): Promise<number>;
  /** Its schemas are still found by their ids. */
  remove(subject: string): Promise<unknown>;
}
