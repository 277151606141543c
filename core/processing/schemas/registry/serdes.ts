// Serdes that write and read registry-framed keys and values, for the clients and for streams.

import { SchemaError } from "../errors.ts";
import { parseExactJson } from "../exact_json.ts";
import { FRAME_BYTES, framed, schemaIdOf } from "../framing.ts";
import { parseSchema } from "../parse_schema.ts";
import { SCHEMA_KINDS, type SchemaKind } from "../schema.ts";
import type { RegisteredSchema } from "../store.ts";
import type { Registry, SchemaJson, SchemaReference } from "./registry.ts";
import { latestSchema, schemaById, withReferences } from "./resolve.ts";

export interface RegistrySerdeOptions {
  /**
   * The schema to write with, as text or as parsed JSON. It is registered if it is new. Avro
   * records are also resolved to it when they are read. Default: the subject's latest version.
   */
  readonly schema?: string | object;
  /** The format of `schema`. Default: `AVRO`. */
  readonly type?: SchemaKind;
  /** The registered schemas that `schema` imports. */
  readonly references?: readonly SchemaReference[];
  /** Default: `TOPIC-key` or `TOPIC-value`. */
  readonly subject?: string;
  /** The full name of the Protobuf message to write. Default: the first one. */
  readonly message?: string;
}

/**
 * Converts values to and from registry-framed bytes. With a producer or consumer, call `serialize`
 * and `deserialize`. In a topology, use it like any other serde.
 */
export interface RegistrySerde<T> {
  /** Encodes a value, after registering or fetching the schema once. `null` stays `null`. */
  serialize(
    topic: string,
    value: T | null,
    part?: "key" | "value",
  ): Promise<Uint8Array | null>;
  /** Decodes bytes, after fetching their schema once. `null` stays `null`. */
  deserialize(bytes: Uint8Array | null): Promise<T | null>;
  /** Registers or fetches the schema for a topic, and fetches the subject's earlier versions. */
  prepare(topic: string, part: "key" | "value"): Promise<void>;
  /** Fetches the schemas of these keys or values. */
  prepareDecode(encoded: readonly Uint8Array[]): Promise<void> | void;
  /** Requires `prepare` for the topic. */
  encode(value: T, topic: string): Uint8Array;
  /** Requires `prepareDecode` for the bytes. */
  decode(bytes: Uint8Array): T;
}

/** A client of a schema registry. It holds no connection, so it needs no `close`. */
export interface SchemaRegistry {
  /** @throws {TypeError} If an option is unknown or has the wrong type. */
  // deno-lint-ignore no-explicit-any
  serde<T = any>(options?: RegistrySerdeOptions): RegistrySerde<T>;
}

const CODEC = { style: "plain", isFramed: true } as const;
/** The unknown ids that one serde remembers. */
const UNKNOWN_MAX = 10_000;

type Encode = (value: unknown) => Uint8Array;
type Decode = (payload: Uint8Array) => unknown;

export function schemaRegistry(registry: Registry): SchemaRegistry {
  const sources = new Map<string, Promise<RegisteredSchema | null>>();
  return {
    serde(options = {}) {
      // A subject in a context selects that context's ids.
      const { subject } = checked(options);
      const sourceOf = (id: number) =>
        cached(
          sources,
          `${id} ${subject}`,
          () => schemaById(registry, id, subject),
        );
      return new Serde(registry, sourceOf, options);
    },
  };
}

/** Shares one call among concurrent callers. A failure or a `null` is not kept. */
function cached<K, V>(
  cache: Map<K, Promise<V>>,
  key: K,
  load: () => Promise<V>,
): Promise<V> {
  let result = cache.get(key);
  if (result === undefined) {
    cache.set(key, result = load());
    const forget = () => cache.delete(key);
    result.then((value) => value === null && forget(), forget);
  }
  return result;
}

class Serde<T> implements RegistrySerde<T> {
  readonly #own: SchemaJson | null;
  readonly #bySubject = new Map<string, Promise<[number, Encode]>>();
  /** The schema id and the encoder for each prepared topic. */
  readonly #byTopic = new Map<string, [number, Encode]>();
  readonly #decoders = new Map<number, Decode>();
  /** Why an id has no decoder. */
  readonly #unknown = new Map<number, Error>();
  readonly #reader = new Map<null, Promise<ReturnType<typeof parseSchema>>>();

  constructor(
    private readonly registry: Registry,
    private readonly sourceOf: (id: number) => Promise<RegisteredSchema | null>,
    private readonly options: RegistrySerdeOptions,
  ) {
    const { schema, type = "AVRO", references } = options;
    this.#own = schema === undefined ? null : {
      schema: typeof schema === "string" ? schema : JSON.stringify(schema),
      ...type !== "AVRO" && { schemaType: type },
      ...references && { references },
    };
  }

  async serialize(
    topic: string,
    value: T | null,
    part: "key" | "value" = "value",
  ): Promise<Uint8Array | null> {
    if (typeof topic !== "string") {
      throw new TypeError(
        "topic: expected a string, as in serialize(topic, value)",
      );
    }
    if (part !== "key" && part !== "value") {
      throw new TypeError('part: expected "key" or "value"');
    }
    if (value === undefined || value instanceof Promise) {
      throw new TypeError(
        `value: expected a value or null, got ${value ? "a promise" : value}`,
      );
    }
    if (value === null) return null;
    const [, encode] = await this.#writer(this.#subject(topic, part));
    return encode(value);
  }

  async deserialize(bytes: Uint8Array | null): Promise<T | null> {
    if (bytes === null) return null;
    if (!(bytes instanceof Uint8Array)) {
      throw new TypeError("bytes: expected a Uint8Array or null");
    }
    await this.prepareDecode([bytes]);
    return this.decode(bytes);
  }

  async prepare(topic: string, part: "key" | "value"): Promise<void> {
    const subject = this.#subject(topic, part);
    const writer = await this.#writer(subject);
    if ((this.#byTopic.get(topic) ?? writer)[0] !== writer[0]) {
      throw new SchemaError(
        `the keys and values of ${topic} have different schemas; use one serde for each`,
      );
    }
    this.#byTopic.set(topic, writer);
    // A state store holds what earlier versions of the application wrote.
    for (const id of await this.registry.ids(subject)) await this.#load(id);
  }

  prepareDecode(encoded: readonly Uint8Array[]): Promise<void> | void {
    const missing = new Set<number>();
    for (const bytes of encoded) {
      const id = schemaIdOf(bytes);
      if (id !== null && !this.#decoders.has(id)) missing.add(id);
    }
    if (missing.size === 0) return;
    return (async () => {
      for (const id of missing) await this.#load(id);
    })();
  }

  encode(value: T, topic: string): Uint8Array {
    const writer = this.#byTopic.get(topic) ?? this.#writerWithoutTopic(topic);
    if (writer) return writer[1](value);
    throw new SchemaError(
      `the serde is not prepared for the topic ${topic}; await serialize() or prepare() first`,
    );
  }

  decode(bytes: Uint8Array): T {
    const id = schemaIdOf(bytes);
    if (id === null) {
      throw new SchemaError("the bytes do not begin with a schema id");
    }
    const decode = this.#decoders.get(id);
    if (decode !== undefined) return decode(bytes.subarray(FRAME_BYTES)) as T;
    throw this.#unknown.get(id) ?? new SchemaError(
      `schema ${id} has not been fetched; await deserialize() or prepareDecode() first`,
    );
  }

  /** Streams also encodes values only to compare or hash them, or to look them up in a store. */
  #writerWithoutTopic(topic: string): [number, Encode] | undefined {
    const isInternal = topic === "" || topic.endsWith("-changelog");
    const [first] = this.#byTopic.values();
    return isInternal || this.options.subject ? first : undefined;
  }

  #subject(topic: string, part: "key" | "value"): string {
    return this.options.subject ?? `${topic}-${part}`;
  }

  #writer(subject: string): Promise<[number, Encode]> {
    return cached(this.#bySubject, subject, async () => {
      const source = this.#own === null
        ? await latestSchema(this.registry, subject)
        : await this.sourceOf(await this.registry.register(subject, this.#own));
      if (source === null) {
        throw new SchemaError(
          `subject ${subject} does not exist; register it, or give the serde a schema`,
        );
      }
      const messageName = this.options.message;
      const encode = parseSchema(source).encoder({ ...CODEC, messageName });
      return [source.id, (value) => framed(source.id, encode(value))];
    });
  }

  /** Fails only if the registry does. A bad id fails `decode`, where streams can skip the record. */
  async #load(id: number): Promise<void> {
    if (this.#decoders.has(id)) return;
    const reader = await this.#readerSchema();
    try {
      const source = id > 0 ? await this.sourceOf(id) : null;
      if (source === null) {
        throw new SchemaError(`the registry has no schema ${id}`);
      }
      const toJson = parseSchema(source).decoder({ ...CODEC, reader });
      const exact = source.kind === "AVRO" ? avroNumber : jsonNumber;
      this.#decoders.set(
        id,
        (payload) => parseExactJson(toJson(payload), exact),
      );
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      if (this.#unknown.size >= UNKNOWN_MAX) this.#unknown.clear();
      this.#unknown.set(id, error);
    }
  }

  #readerSchema() {
    const own = this.#own;
    if (own === null || own.schemaType !== undefined) return null;
    return cached(
      this.#reader,
      null,
      async () => parseSchema(await withReferences(this.registry, 0, own)),
    );
  }
}

/** A number that a double would change: an integer becomes a bigint. */
function jsonNumber(text: string): number | bigint {
  return /^-?\d+$/.test(text) ? BigInt(text) : Number(text);
}

/** A decimal with more digits than a double holds stays text. */
function avroNumber(text: string): number | bigint | string {
  const digits = /^-?(\d+)\.(\d+)$/.exec(text)?.slice(1).join("") ?? "";
  return digits.replaceAll(/^0+|0+$/g, "").length > 15
    ? text
    : jsonNumber(text);
}

const OPTION_CHECKS: Record<string, [string, (value: unknown) => boolean]> = {
  schema: [
    "a string or an object",
    (value) => typeof value === "string" || value instanceof Object,
  ],
  type: [
    "AVRO, PROTOBUF or JSON",
    (value) => SCHEMA_KINDS.includes(value as SchemaKind),
  ],
  references: ["an array of { name, subject, version }", Array.isArray],
  subject: ["a string", (value) => typeof value === "string" && value !== ""],
  message: ["a string", (value) => typeof value === "string"],
};

function checked(options: RegistrySerdeOptions): RegistrySerdeOptions {
  if (typeof options !== "object" || options === null) {
    throw new TypeError("options: expected an object, such as { schema }");
  }
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(OPTION_CHECKS, name)) {
      const names = Object.keys(OPTION_CHECKS).join(", ");
      throw new TypeError(`options.${name}: unknown option; use ${names}`);
    }
    const [expected, isValid] = OPTION_CHECKS[name];
    if (value === undefined || isValid(value)) continue;
    throw new TypeError(`options.${name}: expected ${expected}`);
  }
  return options;
}
