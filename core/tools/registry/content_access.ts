// What `TopicContents` shares with its lookups, its encoders and its callers.

import type { Registry } from "../../processing/schemas/registry/registry.ts";
import type {
  SchemaKind,
  ValidatorOptions,
} from "../../processing/schemas/schema.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import type { CommandContext, WaitContext } from "../cli/command.ts";
import type {
  ContentType,
  PlainType,
  Side,
} from "../cli/formats/content_types.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";

export interface ContentFlags {
  readonly "key-type"?: ContentType;
  readonly "value-type"?: ContentType;
  /** `value`, `key` or `both` declare a schema, `none` declares bytes, and `auto` nothing. */
  readonly decode?: string;
  /** As `decode`, for a command that writes. */
  readonly encode?: string;
  /** A file to use in place of the registry: for the values, unless another flag names the side. */
  readonly schema?: string;
  readonly "schema-type"?: SchemaKind;
  /** As `schema`, for a registered schema to write with. */
  readonly "schema-id"?: number;
  /** The Protobuf message to write values as. */
  readonly message?: string;
  readonly "schema-registry"?: string;
  readonly timeout?: number;
}

/** How a command reaches the schema registry, once it needs it. */
export interface SchemaAccess {
  readonly context: CommandContext;
  readonly config: ReadonlyMap<string, string>;
  readonly patience: RegistryPatience;
}

/** As `SchemaAccess`, for a server that keeps its registry open, and encodes the values of untrusted users. */
export interface ServerSchemaAccess {
  readonly context: WaitContext;
  readonly patience: RegistryPatience;
  withRegistry<T>(use: (registry: Registry) => Promise<T>): Promise<T>;
  readonly compilePattern: ValidatorOptions["compilePattern"];
}

/** How long the command waits for a registry that is unavailable. */
export interface RegistryPatience {
  readonly limitMs: number;
  /** Replaces `limitMs` once the registry has responded. */
  readonly laterLimitMs?: number;
  /** A command with an end fails at once if its first lookup finds no registry, as with a wrong URL. */
  readonly hasEnd: boolean;
}

/** What the keys or the values of a topic are. `schema` is the one that a writer uses. */
export type Content =
  | { readonly type: "schema"; readonly schema: RegisteredSchema }
  | { readonly type: PlainType };

/** Converts keys or values from the form that users write. Its functions throw an `Error` with the reason. */
export interface ContentEncoder {
  readonly content: Content;
  /** Takes what `decode` returns: JSON for a schema, digits for a number or `hex`, and otherwise the bytes. */
  encode(input: Uint8Array): Uint8Array;
  /** As `encode`, but a schema also takes a string without quotes, as in `--key ada`. */
  encodeText(input: Uint8Array): Uint8Array;
  /** Registers the schema of `--schema`. Until then, records can be checked but not sent. */
  register(): Promise<void>;
}

/** Such as `cannot decode the key of orders:0 at offset 7: REASON`. */
export function decodeFailure(
  { topic, partition, offset }: PrintedRecord,
  side: Side,
  reason: string,
): string {
  return `cannot decode the ${side} of ${topic}:${partition} at offset ${offset}: ${reason}`;
}
