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

/** `null` is what it does not have. */
export interface Registry {
  byId(id: number): Promise<SchemaJson | null>;
  version(
    subject: string,
    version: number | "latest",
  ): Promise<SchemaVersion | null>;
  /** Of all versions. */
  ids(subject: string): Promise<number[]>;
  /** The subjects that have this schema as a version that is not deleted. */
  subjects(id: number): Promise<string[]>;
  /** @returns Its id. */
  register(subject: string, schema: SchemaJson): Promise<number>;
  /** Its schemas are still found by their ids. */
  remove(subject: string): Promise<unknown>;
}
