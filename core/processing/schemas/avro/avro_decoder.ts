// Decodes Avro to JSON text, with schema resolution.
//
// This walks avsc's types instead of calling `fromBuffer`, which trusts the item counts in the
// data and does not name the field that is wrong.
//
// Source: Apache Avro 1.12 Specification, "Schema Resolution".

import { encodeBase64 } from "../../../platform/base/bytes.ts";
import { decimalText } from "../../values/decimal.ts";
import { quoted } from "../../values/json_text.ts";
import { SchemaMismatchError, within } from "../errors.ts";
import { doubleJson, floatJson, fromTwosComplement } from "../scalars.ts";
import type { JsonStyle } from "../schema.ts";
import { AvroEncoder } from "./avro_encoder.ts";
import { AvroInput } from "./avro_input.ts";
import {
  attributesOf,
  type AvroField,
  type AvroType,
  fieldsOf,
  isLabeledUnion,
  kindOf,
  nameOf,
  namesMatch,
  PROMOTIONS,
  shortNameOf,
  symbolsOf,
} from "./avro_types.ts";
import { decimalTypeOf, timeJson, timeTypeOf } from "./logical_types.ts";

type Read = (input: AvroInput) => string;

/**
 * In the `sql` style, resolution only adds to what the writer wrote: defaults, and the new names
 * of renamed fields. SQL then picks its columns by name, and those may come from either schema.
 */
export function avroDecoder(
  writer: AvroType,
  reader: AvroType,
  style: JsonStyle,
): (payload: Uint8Array) => string {
  const read = new Compiler(style).compile(writer, reader);
  const input = new AvroInput();
  return (payload) => {
    input.open(payload);
    const json = read(input);
    if (input.remainingBytes === 0 || style === "sql") return json;
    throw new SchemaMismatchError(
      `${input.remainingBytes} bytes follow the end of the value`,
    );
  };
}

class Compiler {
  readonly #records = new Map<AvroType, Map<AvroType, Read>>();

  constructor(private readonly style: JsonStyle) {}

  compile(writer: AvroType, reader: AvroType): Read {
    if (kindOf(writer) === "union") return this.#writerUnion(writer, reader);
    if (kindOf(reader) === "union") return this.#readerUnion(writer, reader);
    if (!matches(writer, reader) && !isPromotion(writer, reader)) {
      if (this.style !== "sql") return unresolvable(writer, reader);
      if (kindOf(writer) !== kindOf(reader)) reader = writer;
    }
    switch (kindOf(writer)) {
      case "record":
        return this.#record(writer, reader);
      case "enum":
        return this.#enum(writer, reader);
      case "array":
        return arrayReader(this.compile(writer.itemsType, reader.itemsType));
      case "map":
        return mapReader(this.compile(writer.valuesType, reader.valuesType));
      default:
        return this.#scalar(writer, reader);
    }
  }

  #scalar(writer: AvroType, reader: AvroType): Read {
    const { style } = this;
    const kind = kindOf(writer);
    switch (kind) {
      case "null":
        return () => "null";
      case "boolean":
        return (input) => input.boolean() ? "true" : "false";
      case "float":
        return (input) => floatJson(input.float(), style);
      case "double":
        return (input) => doubleJson(input.double(), style);
      case "int":
      case "long": {
        const time = style === "sql"
          ? null
          : timeTypeOf(writer) ?? timeTypeOf(reader);
        const read = (input: AvroInput) =>
          kind === "int" ? input.int() : input.long();
        return time === null
          ? (input) => `${read(input)}`
          : (input) => timeJson(read(input), time);
      }
    }
    const size = kind === "fixed" ? writer.size : undefined;
    const decimal = decimalTypeOf(writer);
    if (decimal !== null) {
      return (input) =>
        decimalText(fromTwosComplement(input.bytes(size)), decimal.scale);
    }
    return kindOf(style === "sql" ? writer : reader) === "string"
      ? (input) => quoted(input.string())
      : (input) => `"${encodeBase64(input.bytes(size))}"`;
  }

  #writerUnion(writer: AvroType, reader: AvroType): Read {
    const branches = writer.types.map((branch) =>
      this.style === "sql"
        ? this.#labeled(writer, branch, branchFor(branch, reader) ?? branch)
        : this.compile(branch, reader)
    );
    return (input) => {
      const index = input.int();
      const read = branches[index];
      if (read !== undefined) return read(input);
      throw new SchemaMismatchError(`the union has no branch ${index}`);
    };
  }

  #readerUnion(writer: AvroType, reader: AvroType): Read {
    const branch = branchFor(writer, reader);
    if (branch !== undefined) return this.#labeled(reader, writer, branch);
    return this.style === "sql"
      ? this.compile(writer, writer)
      : unresolvable(writer, reader);
  }

  #labeled(union: AvroType, writer: AvroType, branch: AvroType): Read {
    const read = this.compile(writer, branch);
    if (!isLabeledUnion(union) || kindOf(branch) === "null") return read;
    const name = this.style === "sql" ? shortNameOf(branch) : nameOf(branch);
    const label = `{${quoted(name)}:`;
    return (input) => `${label}${read(input)}}`;
  }

  #enum(writer: AvroType, reader: AvroType): Read {
    const known = new Set(symbolsOf(reader));
    const symbols = symbolsOf(writer);
    const texts = symbols.map((symbol) =>
      known.has(symbol) || this.style === "sql"
        ? symbol
        : attributesOf(reader).default as string | undefined
    ).map((symbol) => symbol === undefined ? symbol : quoted(symbol));
    return (input) => {
      const index = input.int();
      const text = texts[index];
      if (text !== undefined) return text;
      throw new SchemaMismatchError(
        `enum ${reader.name} has no symbol ${symbols[index] ?? index}`,
      );
    };
  }

  /** Compiled on first use, because a record may contain itself. */
  #record(writer: AvroType, reader: AvroType): Read {
    const byReader = this.#records.get(writer) ?? new Map<AvroType, Read>();
    this.#records.set(writer, byReader);
    if (!byReader.has(reader)) {
      let read: Read | undefined;
      byReader.set(
        reader,
        (input) => (read ??= this.#fields(writer, reader))(input),
      );
    }
    return byReader.get(reader)!;
  }

  #fields(writer: AvroType, reader: AvroType): Read {
    const isSql = this.style === "sql";
    const written = fieldsOf(writer);
    const indexes = new Map(written.map(({ name }, index) => [name, index]));
    const targets: (AvroField | undefined)[] = [];
    /** The members of the output: a written field's index, or the JSON of a default. */
    const members = new Map<string, number | string>(isSql ? indexes : []);
    for (const field of fieldsOf(reader)) {
      const index = [field.name, ...field.aliases]
        .map((name) => indexes.get(name)).find((each) => each !== undefined);
      if (index !== undefined) targets[index] ??= field;
      const member = index ?? this.#defaultJson(field, written);
      if (member !== null) members.set(field.name, member);
    }
    const reads = written.map(({ type }, index) =>
      this.compile(type, targets[index]?.type ?? type)
    );
    return recordReader(written.map(({ name }) => name), reads, members);
  }

  #defaultJson(field: AvroField, written: readonly AvroField[]): string | null {
    const { name, type } = field;
    const isSql = this.style === "sql";
    const upper = name.toUpperCase();
    if (isSql && written.some((each) => each.name.toUpperCase() === upper)) {
      return null;
    }
    try {
      if (field.default === undefined) {
        throw new SchemaMismatchError("was not written and has no default");
      }
      const bytes = new AvroEncoder().encode(type, field.default, "default");
      return avroDecoder(type, type, this.style)(bytes);
    } catch (error) {
      if (isSql && error instanceof SchemaMismatchError) return null;
      throw within(error, name);
    }
  }
}

function recordReader(
  names: readonly string[],
  reads: readonly Read[],
  members: ReadonlyMap<string, number | string>,
): Read {
  const sources = [...members.values()];
  const labels = [...members.keys()].map((name, index) =>
    `${index === 0 ? "" : ","}${quoted(name)}:`
  );
  const isInOrder = sources.length === reads.length &&
    sources.every((source, index) => source === index);
  return (input) => {
    input.enter();
    input.expect(reads.length + 1);
    const values: string[] | null = isInOrder ? null : [];
    let json = "{";
    let index = 0;
    try {
      for (; index < reads.length; index++) {
        const value = reads[index](input);
        if (values === null) json += labels[index] + value;
        else values.push(value);
      }
    } catch (error) {
      throw within(error, names[index]);
    }
    if (values !== null) {
      for (const [at, source] of sources.entries()) {
        json += labels[at] +
          (typeof source === "number" ? values[source] : source);
      }
    }
    input.leave();
    return `${json}}`;
  };
}

function arrayReader(readItem: Read): Read {
  return (input) => {
    input.enter();
    let json = "[";
    let index = 0;
    for (
      let count = input.blockCount();
      count > 0;
      count = input.blockCount()
    ) {
      try {
        for (; count > 0; count--, index++) {
          json += index === 0 ? readItem(input) : `,${readItem(input)}`;
        }
      } catch (error) {
        throw within(error, index);
      }
    }
    input.leave();
    return `${json}]`;
  };
}

function mapReader(readValue: Read): Read {
  return (input) => {
    input.enter();
    let json = "";
    for (
      let count = input.blockCount();
      count > 0;
      count = input.blockCount()
    ) {
      for (; count > 0; count--) {
        const key = input.string();
        try {
          json += `${json === "" ? "" : ","}${quoted(key)}:${readValue(input)}`;
        } catch (error) {
          throw within(error, key);
        }
      }
    }
    input.leave();
    return `{${json}}`;
  };
}

function matches(writer: AvroType, reader: AvroType): boolean {
  return kindOf(writer) === kindOf(reader) && writer.size === reader.size &&
    (writer.name === undefined || namesMatch(reader, writer));
}

function isPromotion(writer: AvroType, reader: AvroType): boolean {
  return PROMOTIONS[kindOf(writer)]?.includes(kindOf(reader)) ?? false;
}

/** The branch of a reader's union, or the reader's only type, that reads `writer`. */
function branchFor(writer: AvroType, reader: AvroType): AvroType | undefined {
  const types = kindOf(reader) === "union" ? reader.types : [reader];
  const matching = types.filter((type) => matches(writer, type));
  return matching.find(({ name }) => name === writer.name) ?? matching[0] ??
    types.find((type) => isPromotion(writer, type));
}

/** Fails only when a value of the writer's type occurs, as the specification requires. */
function unresolvable(writer: AvroType, reader: AvroType): Read {
  return () => {
    throw new SchemaMismatchError(
      `was written as ${shortNameOf(writer)}, which cannot be read as ${
        shortNameOf(reader)
      }`,
    );
  };
}
