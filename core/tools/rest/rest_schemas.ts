// The schemas of a REST server's topics. All users share them, as all may read the registry.

import type {
  RestCaller,
  RestOptions,
} from "../../broker/features/rest/contract.ts";
import { compilePattern } from "../../broker/features/validation/validate_records.ts";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { newBytes } from "../../platform/base/new_bytes.ts";
import { MINUTE_MS, SECOND_MS } from "../../platform/base/units.ts";
import { SchemaError } from "../../processing/schemas/errors.ts";
import { parseExactJson } from "../../processing/schemas/exact_json.ts";
import { framed } from "../../processing/schemas/framing.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import type { Registry } from "../../processing/schemas/registry/registry.ts";
import { schemaById } from "../../processing/schemas/registry/resolve.ts";
import type { SchemaKind } from "../../processing/schemas/schema.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import { type Decoding, type Side } from "../cli/formats/content_types.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import type { ContentEncoder } from "../registry/content_access.ts";
import { TopicContents } from "../registry/topic_contents.ts";
import { LookupCache } from "./lookup_cache.ts";
import { RestError } from "./rest_error.ts";

/** A new version of a topic's schema is used after this long. */
const LATEST_FRESH_MS = SECOND_MS;
const ID_FRESH_MS = 30 * SECOND_MS;
/** `TopicContents` forgets no topic, and gives up on a topic with many unknown ids. */
const CONTENTS_MS = 10 * MINUTE_MS;

export type TopicEncoders = Readonly<Record<Side, ContentEncoder | null>>;

/** Encodes the JSON of a key or value in a request of the REST Proxy. */
export interface ProxyEncoder {
  readonly schema: RegisteredSchema;
  /** @throws {Error} With the field that does not match. */
  encode(json: Uint8Array): Uint8Array;
}

const NO_SCHEMAS: Pick<Registry, "byId" | "version"> = {
  byId: () => Promise.resolve(null),
  version: () => Promise.resolve(null),
};

export class RestSchemas {
  readonly #encoders: LookupCache<TopicEncoders>;
  readonly #ids: LookupCache<number>;
  readonly #proxyEncoders: LookupCache<ProxyEncoder>;
  #current: { contents: TopicContents; untilMs: number } | null = null;
  /** Readers take turns with lookups, so that a thousand streams do not repeat the same one. */
  #lookup: Promise<unknown> | null = null;

  constructor(
    private readonly options: Pick<RestOptions, "host" | "logger" | "registry">,
  ) {
    const { clock } = options.host;
    this.#encoders = new LookupCache(clock, LATEST_FRESH_MS);
    this.#ids = new LookupCache(clock, ID_FRESH_MS);
    this.#proxyEncoders = new LookupCache(clock, ID_FRESH_MS);
  }

  /** For the latest schemas of a topic's subjects. */
  encoders(topic: string): TopicEncoders | Promise<TopicEncoders> {
    return this.#encoders.get(topic, async (known) => {
      if (await this.#reaching(() => this.options.registry()) === null) {
        return { key: null, value: null };
      }
      const contents = this.#contents();
      const encoderOf = async (side: Side) => {
        const content = await contents.of(topic, side);
        if (content?.type !== "schema") return null;
        const old = known?.[side]?.content;
        return old?.type === "schema" && isSame(old.schema, content.schema)
          ? known![side]
          : await contents.encoder(topic, side);
      };
      return { key: await encoderOf("key"), value: await encoderOf("value") };
    });
  }

  /** @returns A promise only if something must be looked up. It fails with 503 if the registry does. */
  decode(record: PrintedRecord, side: Side): Decoding | Promise<Decoding> {
    // Only bytes that begin with 0 can have a schema id.
    if (record[side]?.[0] !== 0) return null;
    if (this.#lookup !== null) {
      return this.#lookup.then(() => this.decode(record, side));
    }
    const decoding = this.#contents().decode(record, side);
    if (!(decoding instanceof Promise)) return decoding;
    const done = () => this.#lookup = null;
    this.#lookup = decoding.then(done, done);
    return decoding.catch((error) => {
      throw new RestError(
        503,
        `${error.message}; retry later, or add decode=none`,
      );
    });
  }

  /** Registers a request's schema under the topic's subject, unless it is there already. */
  register(
    caller: RestCaller,
    topic: string,
    side: Side,
    { kind, text }: { readonly kind: SchemaKind; readonly text: string },
  ): number | Promise<number> {
    const subject = `${topic}-${side}`;
    return this.#ids.get(
      `${caller.name} ${subject} ${kind} ${text}`,
      () =>
        caller.register(topic, subject, {
          schema: text,
          ...kind !== "AVRO" && { schemaType: kind },
        }),
    );
  }

  proxyEncoder(id: number): ProxyEncoder | Promise<ProxyEncoder> {
    return this.#proxyEncoders.get(`${id}`, async (known) => {
      const schema = await this.#using((registry) => schemaById(registry, id));
      if (schema === null) {
        throw new RestError(42205, `the registry has no schema ${id}`);
      }
      if (known !== undefined && isSame(known.schema, schema)) return known;
      const payloadOf = parseSchema(schema, { isBounded: true }).encoder({
        style: "plain",
        isFramed: true,
        isAvroJson: true,
        compilePattern,
      });
      return {
        schema,
        encode: (json) =>
          framed(id, payloadOf(parseExactJson(decodeUtf8(json))), newBytes),
      };
    });
  }

  #contents(): TopicContents {
    const { host, logger } = this.options;
    const nowMs = host.clock.monotonicMs();
    if (this.#current === null || nowMs > this.#current.untilMs) {
      const contents = new TopicContents({}, {
        context: {
          host,
          note: logger,
          interrupted: new AbortController().signal,
        },
        patience: { limitMs: 0, hasEnd: true },
        withRegistry: (use) => this.#using(use),
        compilePattern,
      });
      this.#current = { contents, untilMs: nowMs + CONTENTS_MS };
    }
    return this.#current.contents;
  }

  #using<T>(use: (registry: Registry) => Promise<T>): Promise<T> {
    return this.#reaching(async () =>
      await use(await this.options.registry() ?? NO_SCHEMAS as Registry)
    );
  }

  /** Lookups use the server's own credentials, so their failure is never the client's fault. */
  async #reaching<T>(lookUp: () => Promise<T>): Promise<T> {
    try {
      return await lookUp();
    } catch (error) {
      if (error instanceof SchemaError) throw error;
      throw new RestError(
        503,
        `the schema registry is unavailable: ${(error as Error).message}`,
      );
    }
  }
}

/** A restored registry may give an id to another schema. */
function isSame(a: RegisteredSchema, b: RegisteredSchema): boolean {
  return a.id === b.id && a.text === b.text;
}
