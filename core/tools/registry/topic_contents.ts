// Decides what the keys and values of a topic are, and converts them. Flags decide first, and then
// the subjects TOPIC-key and TOPIC-value. Every command that looks into a record asks here.

import { encodeUtf8Pooled } from "../../platform/base/bytes.ts";
import {
  FRAME_BYTES,
  schemaIdOf,
  undeclaredSchemaId,
} from "../../processing/schemas/framing.ts";
import {
  type ContentType,
  decodePlain,
  type Decoding,
  encodePlain,
  type Side,
  SIDES,
} from "../cli/formats/content_types.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { UsageError } from "../cli/usage_error.ts";
import {
  type Content,
  type ContentEncoder,
  type ContentFlags,
  type SchemaAccess,
  type ServerSchemaAccess,
} from "./content_access.ts";
import type { SchemaLookups } from "./schema_lookups.ts";

export const OFFSETS_TOPIC = "__consumer_offsets";

export class TopicContents {
  /** The types that flags declare. */
  readonly declared: Readonly<Record<Side, ContentType | undefined>>;
  readonly #flags: ContentFlags;
  readonly #access: SchemaAccess | ServerSchemaAccess;
  /** The schema libraries are loaded at the first record that needs them. */
  #lookups: SchemaLookups | null = null;
  #offsetsTopic: typeof import("../groups/offsets_topic_json.ts") | null = null;

  /** @throws {UsageError} If the flags contradict each other. */
  constructor(flags: ContentFlags, access: SchemaAccess | ServerSchemaAccess) {
    this.declared = declaredTypes(flags);
    this.#flags = flags;
    this.#access = "config" in access
      ? { ...access, config: new Map(access.config) }
      : access;
  }

  /** Reads the file of `--schema` now, so that an error in it comes before the first record. */
  async prepare(): Promise<void> {
    if (this.#flags.schema !== undefined) await this.#loadLookups();
  }

  /**
   * @returns `null` if no flag and no subject declares a type.
   * @throws If the registry cannot be read, or a flag declares a schema that does not exist.
   */
  async of(topic: string, side: Side): Promise<Content | null> {
    const type = this.declared[side];
    if (type !== undefined && type !== "schema") return { type };
    const lookups = await this.#loadLookups();
    const schema = type === undefined
      ? await lookups.latest(topic, side)
      : await lookups.declared(topic, side);
    return schema && { type: "schema", schema };
  }

  /** @returns `null` if no flag and no subject declares a type. @throws As `of`. */
  async encoder(topic: string, side: Side): Promise<ContentEncoder | null> {
    const content = await this.of(topic, side);
    if (content === null) return null;
    if (content.type === "schema") {
      const { schemaEncoder } = await import("./schema_encoder.ts");
      return schemaEncoder(
        content.schema,
        {
          messageName: side === "value" ? this.#flags.message : undefined,
          compilePattern: "config" in this.#access
            ? undefined
            : this.#access.compilePattern,
        },
        this.#flags.schema,
        () => this.#lookups!.register(topic, side, content.schema),
      );
    }
    const encode = (input: Uint8Array) => encodePlain(input, content.type);
    return { content, encode, encodeText: encode, register: async () => {} };
  }

  /**
   * Converts a key or value to the form that users read.
   *
   * @returns A promise only if something must be looked up first. It fails only if the registry does.
   */
  decode(record: PrintedRecord, side: Side): Decoding | Promise<Decoding> {
    const bytes = record[side], type = this.declared[side];
    if (bytes === null) return null;
    if (type !== undefined && type !== "schema") {
      return attempt(type, () => decodePlain(bytes, type));
    }
    if (type === "schema" && record.topic === OFFSETS_TOPIC) {
      return this.#decodeGroupRecord(record, side);
    }
    const id = schemaIdOf(bytes);
    // The records of Kafka's internal topics begin with a version, which looks like a schema id.
    if (
      type === undefined &&
      (id === null || id <= 0 || record.topic.startsWith("__"))
    ) return null;
    if (id === null) return { problem: "it does not begin with a schema id" };
    const decoding = this.#lookups === null
      ? this.#loadLookups()
      : type === undefined
      ? this.#decodeUndeclared(this.#lookups, record, side, id)
      : this.#decodeFramed(this.#lookups, record, side, id);
    return decoding instanceof Promise
      ? decoding.then(() => this.decode(record, side))
      : decoding;
  }

  /**
   * Without a subject, a topic may still have schemas: it is a copy, or its subjects are named after
   * the record types. Its bytes then count as encoded if their schema decodes them, except for a key
   * that can be a long. Otherwise they are other binary data, except for a value that cannot be a long.
   */
  #decodeUndeclared(
    lookups: SchemaLookups,
    record: PrintedRecord,
    side: Side,
    id: number,
  ): Decoding | Promise<unknown> {
    const isDoubtful = undeclaredSchemaId(record[side]) === null;
    if (isDoubtful && side === "key") {
      const state = lookups.subjectState(record, side);
      if (state instanceof Promise) return state;
      if (state !== "present") return null;
    }
    const decoding = this.#decodeFramed(lookups, record, side, id);
    if (
      decoding instanceof Promise || decoding!.problem === undefined ||
      side === "value" && !isDoubtful
    ) return decoding;
    const state = lookups.subjectState(record, side);
    if (state instanceof Promise) return state;
    return state === "absent" || state === "hidden" && isDoubtful
      ? null
      : decoding;
  }

  /** @returns A promise if the caller must wait for it, and then try again. */
  #decodeFramed(
    lookups: SchemaLookups,
    record: PrintedRecord,
    side: Side,
    id: number,
  ): Decoding | Promise<unknown> {
    const codec = lookups.codec(record, side, id, this.declared[side]);
    if (codec instanceof Promise) return codec;
    if (typeof codec === "string") return { problem: codec };
    const payload = record[side]!.subarray(FRAME_BYTES);
    try {
      return {
        type: "schema",
        bytes: encodeUtf8Pooled(codec.decode(payload)),
        schema: codec.source,
        omitted: codec.schema.omittedValue &&
          ((path) => codec.schema.omittedValue!(payload, path)),
      };
    } catch (error) {
      return { problem: (error as Error).message };
    }
  }

  #decodeGroupRecord(
    record: PrintedRecord,
    side: Side,
  ): Decoding | Promise<Decoding> {
    if (this.#offsetsTopic === null) {
      return import("../groups/offsets_topic_json.ts").then((module) => {
        this.#offsetsTopic = module;
        return this.#decodeGroupRecord(record, side);
      });
    }
    const { offsetsTopicJson } = this.#offsetsTopic;
    return attempt(
      "schema",
      () => encodeUtf8Pooled(offsetsTopicJson(record.key, side, record[side]!)),
    );
  }

  async #loadLookups(): Promise<SchemaLookups> {
    if (this.#lookups !== null) return this.#lookups;
    const { SchemaLookups } = await import("./schema_lookups.ts");
    const lookups = await SchemaLookups.open(this.#flags, this.#access);
    return this.#lookups ??= lookups;
  }
}

function attempt(type: ContentType, decode: () => Uint8Array): Decoding {
  try {
    return { type, bytes: decode() };
  } catch (error) {
    return { problem: (error as Error).message };
  }
}

function declaredTypes(
  flags: ContentFlags,
): Record<Side, ContentType | undefined> {
  const name = flags.encode === undefined ? "decode" : "encode";
  const choices = ["value", "key", "both", "auto", "none"]
    .filter((choice) => choice !== "auto" || name === "decode");
  const given = flags[name];
  if (given !== undefined && !choices.includes(given)) {
    throw new UsageError(
      `--${name}: expected one of ${choices.join(", ")}, got ${given}`,
    );
  }
  const hasSchema = (flags.schema ?? flags["schema-id"]) !== undefined;
  const isNamed = SIDES.some((side) => flags[`${side}-type`] === "schema");
  const mode = hasSchema && !isNamed && (given ?? "none") === "none"
    ? "value"
    : given;
  const typeOf = (side: Side): ContentType | undefined => {
    const type = flags[`${side}-type`];
    if (mode !== side && mode !== "both") {
      return type ?? (given === "none" ? "bytes" : undefined);
    }
    if ((type ?? "schema") === "schema") return "schema";
    throw new UsageError(
      `--${side}-type and ${
        mode === given ? `--${name} ${given}` : "--schema"
      } are mutually exclusive`,
    );
  };
  return { key: typeOf("key"), value: typeOf("value") };
}
