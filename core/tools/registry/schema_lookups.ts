// Looks up the schemas and subjects of topics for `TopicContents`, and caches them.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { SchemaError } from "../../processing/schemas/errors.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import {
  type Registry,
  RegistryError,
} from "../../processing/schemas/registry/registry.ts";
import {
  latestSchema,
  schemaById,
} from "../../processing/schemas/registry/resolve.ts";
import type { Schema } from "../../processing/schemas/schema.ts";
import {
  NO_REFERENCES,
  type RegisteredSchema,
} from "../../processing/schemas/store.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { ContentType, Side } from "../cli/formats/content_types.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { readText } from "../cli/read_text.ts";
import { ExitError } from "../cli/usage_error.ts";
import { waitingForRegistry } from "../sql_shell/registry_outage.ts";
import { kindOfFile, withRegistry } from "./registry_access.ts";
import {
  type ContentFlags,
  decodeFailure,
  type SchemaAccess,
  type ServerSchemaAccess,
} from "./content_access.ts";

interface Codec {
  readonly source: RegisteredSchema;
  readonly schema: Schema;
  readonly decode: (payload: Uint8Array) => string;
}

/** `hidden` if ACLs keep the user from finding out. */
type SubjectState = "present" | "absent" | "hidden";

interface Cached<T> {
  readonly value: T;
  untilMs: number;
}

/** What is known of the keys or the values of one topic. */
interface Known {
  /** By schema id; a string is the reason why there is no codec. */
  readonly codecs: Map<number, Cached<Codec | string>>;
  readonly subject: Map<null, Cached<SubjectState>>;
  unknownCount: number;
}

/** Binary data often looks framed. After this many unknown ids, no more are looked up. */
const UNKNOWN_IDS_MAX = 20;
/** After this time a lookup is repeated, because a restored registry may give an id to another schema. */
const FRESH_MS = 30_000;
/** The id of a schema file that is not registered yet. */
const NO_ID = 0;

export class SchemaLookups {
  readonly #topics = new Map<string, Record<Side, Known>>();
  #fileCodec: Codec | undefined;
  #hasReachedRegistry = false;

  private constructor(
    private readonly flags: ContentFlags,
    private readonly access: SchemaAccess | ServerSchemaAccess,
    private readonly file: RegisteredSchema | null,
  ) {}

  static async open(
    flags: ContentFlags,
    access: SchemaAccess | ServerSchemaAccess,
  ): Promise<SchemaLookups> {
    const { schema: path } = flags;
    const file = path === undefined || !("config" in access) ? null : {
      id: flags["schema-id"] ?? NO_ID,
      kind: flags["schema-type"] ?? kindOfFile(path, "--schema-type"),
      text: await readText(access.context, path),
      references: NO_REFERENCES,
    };
    const lookups = new SchemaLookups(flags, access, file);
    try {
      lookups.#fileCodec = file === null ? undefined : codecOf(file);
    } catch (error) {
      rejectSchemaFile(path, error);
    }
    return lookups;
  }

  /** The latest schema of the topic's subject; `null` if it has none. */
  latest(topic: string, side: Side): Promise<RegisteredSchema | null> {
    return this.#use((registry) => latestSchema(registry, `${topic}-${side}`));
  }

  /** The schema of a side that a flag declares to have one. @throws {ExitError} If it does not exist. */
  async declared(topic: string, side: Side): Promise<RegisteredSchema> {
    const id = this.flags["schema-id"];
    const found = this.file ??
      await (id === undefined
        ? this.latest(topic, side)
        : this.#use((registry) => schemaById(registry, id)));
    if (found !== null) return found;
    throw new ExitError(
      ExitCode.NOT_FOUND,
      id === undefined
        ? `subject ${topic}-${side} does not exist; register a schema for it${
          "schema" in this.flags ? ", or pass --schema FILE" : ""
        }`
        : `the registry has no schema ${id}`,
    );
  }

  /** Registers a schema unless it has an id, and returns the id. */
  async register(
    topic: string,
    side: Side,
    { id, kind, text }: RegisteredSchema,
  ): Promise<number> {
    if (id !== NO_ID) return id;
    const json = { schema: text, ...kind !== "AVRO" && { schemaType: kind } };
    return await this.#use((registry) =>
      registry.register(`${topic}-${side}`, json)
    ).catch((error) => rejectSchemaFile(this.flags.schema, error));
  }

  /** @returns The reason if there is no codec, or a promise after which to ask again. */
  codec(
    record: PrintedRecord,
    side: Side,
    id: number,
    declared: ContentType | undefined,
  ): Codec | string | Promise<void> {
    const usesFile = declared === "schema" || this.flags.decode === "auto";
    if (this.#fileCodec && usesFile) return this.#fileCodec;
    const known = this.#knownOf(record, side), { codecs } = known;
    if (known.unknownCount >= UNKNOWN_IDS_MAX && !codecs.has(id)) {
      return `schema ${id} was not looked up`;
    }
    return this.#cached(codecs, id, record, side, async (registry) => {
      const source = await schemaById(registry, id, `${record.topic}-${side}`);
      try {
        if (source !== null) return codecOf(source);
        throw new Error(
          `the registry has no schema ${id}, or this user may not read it`,
        );
      } catch (error) {
        if (!codecs.has(id)) known.unknownCount++;
        return (error as Error).message;
      }
    });
  }

  /** @returns A promise after which to ask again, if the subject must be looked up first. */
  subjectState(
    record: PrintedRecord,
    side: Side,
  ): SubjectState | Promise<void> {
    if (this.file !== null && this.flags.decode === "auto") return "present";
    const { subject } = this.#knownOf(record, side);
    return this.#cached(subject, null, record, side, async (registry) => {
      try {
        const found = await registry.version(
          `${record.topic}-${side}`,
          "latest",
        );
        return found === null ? "absent" : "present";
      } catch (error) {
        const isDenied = error instanceof KafkaError
          ? error.errorName === "TOPIC_AUTHORIZATION_FAILED"
          : error instanceof RegistryError && `${error.code}`.startsWith("403");
        if (isDenied) return "hidden";
        throw error;
      }
    });
  }

  /** A first lookup fails if the registry stays unavailable. A repeated one keeps the known value. */
  #cached<K, T>(
    cache: Map<K, Cached<T>>,
    key: K,
    record: PrintedRecord,
    side: Side,
    lookUp: (registry: Registry) => Promise<T>,
  ): T | Promise<void> {
    const { context, patience } = this.access, { clock } = context.host;
    const known = cache.get(key);
    if (known && clock.monotonicMs() <= known.untilMs) return known.value;
    const { limitMs, laterLimitMs = limitMs, hasEnd } = patience;
    const firstLimitMs = hasEnd ? 0 : limitMs;
    const retryMs = known
      ? 0
      : this.#hasReachedRegistry
      ? laterLimitMs
      : firstLimitMs;
    // Later lookups wait for any outage, or keep the known value.
    const busyLimitMs = retryMs === 0 && !this.#hasReachedRegistry
      ? undefined
      : 0;
    return waitingForRegistry(
      context,
      retryMs,
      () => this.#use(lookUp, busyLimitMs),
    ).then((value) => {
      this.#hasReachedRegistry = true;
      cache.set(key, { value, untilMs: clock.monotonicMs() + FRESH_MS });
    }, (error) => {
      if (context.interrupted.aborted) throw error;
      if (known) return void (known.untilMs = clock.monotonicMs() + FRESH_MS);
      throw new ExitError(
        ExitCode.FAILED,
        decodeFailure(record, side, error.message),
      );
    });
  }

  #use<T>(
    use: (registry: Registry) => Promise<T>,
    busyLimitMs?: number,
  ): Promise<T> {
    if ("withRegistry" in this.access) return this.access.withRegistry(use);
    const { context, config } = this.access;
    const { "schema-registry": url, timeout } = this.flags;
    const flags = { "schema-registry": url, timeout };
    return withRegistry(context, config, flags, use, busyLimitMs);
  }

  #knownOf({ topic }: PrintedRecord, side: Side): Known {
    let sides = this.#topics.get(topic);
    if (sides === undefined) {
      const [key, value] = [0, 1].map((): Known => ({
        codecs: new Map(),
        subject: new Map(),
        unknownCount: 0,
      }));
      this.#topics.set(topic, sides = { key, value });
    }
    return sides[side];
  }
}

/** Rethrows an error, with the file's name if the schema of `--schema` is at fault. */
export function rejectSchemaFile(
  path: string | undefined,
  error: unknown,
): never {
  if (error instanceof RegistryError || error instanceof SchemaError) {
    throw new ExitError(ExitCode.REFUSED, `${path}: ${error.message}`);
  }
  throw error;
}

function codecOf(source: RegisteredSchema): Codec {
  const schema = parseSchema(source);
  const decode = schema.decoder({ style: "plain", isFramed: true });
  return { source, schema, decode };
}
