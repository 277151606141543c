// What a schema language provides to SQL: conversion between columns and schemas, and
// between its encoded values and JSON, through which all formats share their column
// rules.

import type { Field } from "../../values/sql_type.ts";
import type { RegisteredSchema, SchemaKind } from "../store.ts";
import type { Column } from "../schema.ts";

/** A schema that is ready to be used. */
export interface Codec {
  /** The JSON of a value. */
  toJson(bytes: Uint8Array): string;
  /** The bytes of a value, from its JSON; fields are found in any case. */
  fromJson(json: Uint8Array): Uint8Array;
}

export interface SchemaOptions {
  /** A single column without a record around it. */
  readonly isBare: boolean;
  /** The name that the schema's record, or message, gets or has. */
  readonly fullName: string | null;
  /** Whether registry clients read the bytes: PROTOBUF then includes the message indexes. */
  readonly isFramed: boolean;
  /** How PROTOBUF represents NULL: not at all, by `optional`, or by a wrapper. */
  readonly nullable: "NONE" | "OPTIONAL" | "WRAPPER";
  /** Whether columns get types that hold all values unchanged, in place of ksqlDB's. */
  readonly isExact?: boolean;
  /** The type that decoded values are read as. */
  readonly column?: Column;
}

export const PLAIN_SCHEMA: SchemaOptions = {
  isBare: false,
  isFramed: false,
  fullName: null,
  nullable: "NONE",
};

export interface SchemaLanguage {
  readonly kind: SchemaKind;
  /** The schema of columns, as text. */
  schemaOf(columns: readonly Field[], options: SchemaOptions): string;
  /**
   * The columns that a schema describes.
   *
   * @throws {Error} If the text is not a schema, or has no columns.
   */
  columnsOf(
    schema: Pick<RegisteredSchema, "text" | "references">,
    options: SchemaOptions,
  ): Field[];
  /** Why the readers of `schema` would misread values written with `text`, a result of `schemaOf`. */
  conflict?(
    schema: Pick<RegisteredSchema, "text" | "references">,
    text: string,
    options: SchemaOptions,
  ): string | null;
  codecOf(
    schema: Pick<RegisteredSchema, "text" | "references">,
    options: SchemaOptions,
    /** A later version, whose defaults and aliases apply to decoded values. */
    reader?: Pick<RegisteredSchema, "text" | "references"> | null,
  ): Codec;
}
