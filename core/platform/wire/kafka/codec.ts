// Messages to bytes and back: `codecFor(schema, version)`.
//
// Decoder and encoder (decode.ts, encode.ts) are each built at their first use. Record
// batches pass through as views and are never decoded here.
//
// They are generated with `new Function`, per message and version. V8 then knows each
// object's shape, and no generated file is checked in. The cost: kq cannot run where code
// from strings is forbidden.

import { assert } from "../../base/assert.ts";
import { DecodeError, Reader } from "../reader.ts";
import { type RecordData, recordSize, type Writer } from "../writer.ts";
import { type Decode, structDecoder } from "./decode.ts";
import { type Encode, structEncoder } from "./encode.ts";
import type { Form, Infer, InferInput, MessageSchema } from "./schema.ts";
import { type Walk, walkOf } from "./walks.ts";

/** One message in one version. `T` is what is read, `I` what is written. */
export interface Codec<T, I = T> {
  /**
   * Reads one value; what follows it is left in the reader.
   *
   * @throws {DecodeError} If the bytes are not such a message.
   */
  decode(reader: Reader): T;
  /**
   * Writes one value after what the writer holds.
   *
   * @throws {KafkaError} UNSUPPORTED_VERSION if a field is set that the version lacks,
   * unless it may be ignored.
   * @throws {EncodeError} If a value does not fit its type.
   */
  encode(writer: Writer, value: I): void;
  /**
   * Bytes of all record data and encoded arrays in a value, to reserve before encoding.
   *
   * @param sizeOf `copiedSize` if the frame omits the data that is sent from files.
   */
  recordBytes(value: I, sizeOf?: (data: RecordData) => number): number;
}

type AnyCodec = Codec<unknown>;

/** By schema, then by version. */
type CodecTable = WeakMap<MessageSchema, (AnyCodec | undefined)[]>;

const plainCodecs: CodecTable = new WeakMap();
const exactCodecs: CodecTable = new WeakMap();

/**
 * Returns the codec of a message in one version.
 *
 * @param options `exact`: int64 is read as bigint, for values beyond ±2^53.
 */
export function codecFor<const M extends MessageSchema>(
  schema: M,
  version: number,
): Codec<Infer<M>, InferInput<M>>;
export function codecFor(
  schema: MessageSchema,
  version: number,
  options: { readonly exact: boolean },
): Codec<unknown>;
export function codecFor(
  schema: MessageSchema,
  version: number,
  options?: { readonly exact: boolean },
): unknown {
  const exact = options?.exact ?? false;
  const codecs = exact ? exactCodecs : plainCodecs;
  let row = codecs.get(schema);
  if (row === undefined) codecs.set(schema, row = []);
  return row[version] ??= new MessageCodec(schema, version, exact);
}

/**
 * Decodes a body that fills its bytes.
 *
 * @throws {DecodeError} Also if there are trailing bytes.
 */
export function decodeWhole<const M extends MessageSchema>(
  schema: M,
  version: number,
  bytes: Uint8Array,
): Infer<M> {
  const reader = new Reader(bytes);
  const value = codecFor(schema, version).decode(reader);
  reader.expectEnd();
  return value as Infer<M>;
}

/** Whether a version has compact types and tag buffers. */
function isFlexible(schema: MessageSchema, version: number): boolean {
  return version >= (schema.flexibleSince ?? Infinity);
}

class MessageCodec implements AnyCodec {
  readonly #schema: MessageSchema;
  readonly #form: Form;
  #decode: Decode | undefined;
  #encode: Encode | undefined;
  #records: Walk<RecordData> | undefined;

  constructor(schema: MessageSchema, version: number, exact: boolean) {
    const [first, last] = schema.versions;
    assert(
      version >= first && version <= last,
      `${schema.name} has no version ${version}, only ${first} to ${last}`,
    );
    this.#schema = schema;
    this.#form = { version, flexible: isFlexible(schema, version), exact };
  }

  readonly decode = (reader: Reader): unknown => {
    const schema = this.#schema;
    this.#decode ??=
      structDecoder(schema.fields, this.#form, schema.name).decode;
    try {
      return this.#decode(reader);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      throw new DecodeError(
        `Cannot decode ${schema.name} v${this.#form.version}: ${error.message} (at byte ${error.position})`,
        error.position,
      );
    }
  };

  readonly encode = (writer: Writer, value: unknown): void => {
    const schema = this.#schema;
    this.#encode ??= structEncoder(schema.fields, this.#form, schema.name);
    this.#encode(writer, value);
  };

  readonly recordBytes = (value: unknown, sizeOf = recordSize): number => {
    this.#records ??= walkOf(
      this.#schema.fields,
      (_, field) =>
        "type" in field
          ? field.type === "records"
          : field.mayBeEncoded === true,
    );
    return this.#records(value, sizeOf);
  };
}
