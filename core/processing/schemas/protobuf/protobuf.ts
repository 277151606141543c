// A Protobuf schema.
//
// Source: Confluent's documentation, "Wire format", for the message indexes.

import type { Reader, Type } from "protobufjs";
import { SchemaError, SchemaMismatchError } from "../errors.ts";
import libraries from "../libraries.cjs";
import type {
  CodecOptions,
  Incompatibility,
  ParseOptions,
  Schema,
  SchemaSource,
} from "../schema.ts";
import {
  isSerialized,
  type MessageDescriptor,
  readDescriptor,
  serializedForm,
} from "./descriptors.ts";
import { checkMessage, orMismatch } from "./proto_check.ts";
import { protoIncompatibilities } from "./proto_compatibility.ts";
import {
  allMessages,
  messagesAmong,
  parseProtoFile,
  type ProtoFile,
} from "./proto_files.ts";
import { messageJson, messageOfJson, nameOf } from "./proto_json.ts";
import {
  allowAnyType,
  asMismatch,
  codecType,
  fromProtoJson,
  implicitValue,
  toProtoJson,
} from "./proto_values.ts";
import { withOwnFields, withWriterFields } from "./proto_versions.ts";

export class ProtobufSchema implements Schema {
  readonly kind = "PROTOBUF";
  readonly file: ProtoFile;
  /** Each message by its indexes, joined by commas. */
  readonly #byIndexes = new Map<string, Type>();

  constructor(source: SchemaSource, options: ParseOptions = {}) {
    this.file = parseProtoFile(source, options);
    // A descriptor counts the entry types of maps among the nested messages.
    const described = isSerialized(source.text)
      ? readDescriptor(source.text).messageType
      : undefined;
    this.#index(this.file.declarations, described, []);
  }

  #index(
    declarations: ProtoFile["declarations"],
    described: readonly MessageDescriptor[] | undefined,
    outer: readonly number[],
  ): void {
    const indexes = new Map(described?.map(({ name }, index) => [name, index]));
    for (const [place, type] of messagesAmong(declarations).entries()) {
      const index = indexes.get(type.name) ?? place;
      this.#byIndexes.set([...outer, index].join(), type);
      this.#index(type.nestedArray, described?.[index].nestedType, [
        ...outer,
        index,
      ]);
    }
  }

  /** The message of a full name; the first one if there is no name. */
  message(name?: string | null): Type {
    const found = name
      ? this.file.root.lookup(`.${name}`)
      : this.#byIndexes.get("0");
    if (found instanceof libraries.protobufjs().Type) return found;
    throw new SchemaError(`the schema has no message ${name ?? ""}`.trim());
  }

  /** The full name of the message that a framed payload holds. */
  messageNameOf(payload: Uint8Array): string {
    return nameOf(this.#typeOf(libraries.protobufjs().Reader.create(payload)));
  }

  /**
   * Reads the message indexes. @kafkajs/confluent-schema-registry writes none, so a payload without
   * valid ones is taken for the first message, if all of it is a valid one.
   */
  #typeOf(reader: Reader): Type {
    try {
      return this.#indexed(reader);
    } catch (error) {
      try {
        reader.pos = 0;
        checkMessage(this.message(), reader);
      } catch {
        throw error;
      }
      reader.pos = 0;
      return this.message();
    }
  }

  #indexed(reader: Reader): Type {
    const indexes: number[] = [];
    orMismatch(() => {
      const count = reader.sint32();
      if (count < 0) throw new RangeError("negative count");
      while (indexes.length < count) indexes.push(reader.sint32());
    }, "the message indexes are missing or truncated");
    const type = this.#byIndexes.get(indexes.join() || "0");
    if (type !== undefined) return type;
    throw new SchemaMismatchError(
      `the schema has no message at index ${indexes.slice(0, 9)}`,
    );
  }

  decoder(
    { style, isFramed, messageName, column, reader: later }: CodecOptions,
  ): (payload: Uint8Array) => string {
    const isResolved = later instanceof ProtobufSchema &&
      (style === "sql" ? column : this.#isOtherVersionOf(later));
    const laterTypes = isResolved ? allMessages(later.file.declarations) : [];
    if (isResolved && style !== "sql") allowAnyType(later.file.root);
    const readers = new Map(laterTypes.map((type) => [type.fullName, type]));
    if (style !== "sql") allowAnyType(this.file.root);
    const { Reader } = libraries.protobufjs();
    const own = isFramed ? null : this.message(messageName);
    return (payload) => {
      const reader = Reader.create(payload);
      const declared = own ?? this.#typeOf(reader);
      const type = style === "sql" ? declared : codecType(declared);
      const start = reader.pos;
      let message: Record<string, unknown>;
      try {
        message = type.decode(reader) as unknown as typeof message;
      } catch (error) {
        // Its error names the field.
        checkMessage(type, Reader.create(payload.subarray(start)));
        throw asMismatch(error);
      }
      const wanted = readers.get(type.fullName);
      if (style === "sql") return messageJson(type, message, column, wanted);
      const json = toProtoJson(type, message);
      if (wanted === undefined || type !== declared) return json;
      try {
        const read = toProtoJson(
          wanted,
          wanted.decode(payload.subarray(start)),
        );
        return JSON.stringify(
          withWriterFields(wanted, JSON.parse(read), type, JSON.parse(json)),
        );
      } catch (error) {
        throw asMismatch(error);
      }
    };
  }

  #isOtherVersionOf(other: ProtobufSchema): boolean {
    return this.normalForm() !== other.normalForm() &&
      (this.incompatibilities(other).length === 0 ||
        other.incompatibilities(this).length === 0);
  }

  encoder(
    { style, isFramed, messageName, otherVersions }: CodecOptions,
  ): (value: unknown) => Uint8Array {
    const type = this.message(messageName);
    const key = [...this.#byIndexes].find(([, each]) => each === type)?.[0];
    if (isFramed && key === undefined) {
      throw new SchemaError(`${nameOf(type)} belongs to an imported file`);
    }
    const indexes = key === "0" || key === undefined
      ? []
      : key.split(",").map(Number);
    // SQL has always written repeated numbers unpacked, and the bytes of record keys must not change.
    for (
      const field of style === "sql"
        ? allMessages(this.file.declarations).flatMap((each) =>
          each.fieldsArray
        )
        : []
    ) {
      Object.defineProperty(field, "packed", { value: false });
    }
    if (style !== "sql") allowAnyType(this.file.root);
    const written = style === "sql" ? type : codecType(type);
    let hasMismatched = false;
    const messageOf = (value: unknown): object => {
      try {
        if (!hasMismatched) return fromProtoJson(written, value);
      } catch (error) {
        if (otherVersions === undefined) throw error;
        hasMismatched = true;
      }
      const { schemas, onOmitted } = otherVersions!;
      const roots = [...schemas].filter((each) =>
        each instanceof ProtobufSchema
      ).map(({ file }) => file.root);
      return fromProtoJson(
        written,
        withOwnFields(written, value, roots, onOmitted),
      );
    };
    return (value) => {
      const writer = libraries.protobufjs().Writer.create();
      if (isFramed) {
        for (const each of [indexes.length, ...indexes]) writer.sint32(each);
      }
      return new Uint8Array(
        written.encode(
          style === "sql" ? messageOfJson(type, value) : messageOf(value),
          writer,
        ).finish(),
      );
    };
  }

  validator(): (payload: Uint8Array) => void {
    return (payload) => {
      const reader = libraries.protobufjs().Reader.create(payload);
      checkMessage(this.#indexed(reader), reader);
    };
  }

  recordName(payload: Uint8Array): string {
    return this.messageNameOf(payload);
  }

  omittedValue(payload: Uint8Array, path: readonly string[]): unknown {
    const reader = libraries.protobufjs().Reader.create(payload);
    return implicitValue(this.#typeOf(reader), path);
  }

  incompatibilities(writer: Schema): Incompatibility[] {
    return protoIncompatibilities(this.file, (writer as ProtobufSchema).file);
  }

  /** The descriptor in base64, which has qualified names and no comments. */
  normalForm(): string {
    return serializedForm(this.file);
  }
}
