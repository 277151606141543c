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
import type { Column, JsonStyle } from "../schema.ts";
import { AvroEncoder } from "./avro_encoder.ts";
import { AvroInput } from "./avro_input.ts";
import {
  attributesOf,
  type AvroField,
  type AvroType,
  branchNamed,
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
import { fieldColumn, itemColumn, unresolved } from "../column_parts.ts";
import { columnReader } from "./avro_sql_values.ts";

type Read = (input: AvroInput) => string;

/**
 * In the `sql` style, resolution only adds to what the writer wrote: defaults, and the new names
 * of renamed fields. SQL then picks its columns by name, and those may come from either schema.
 */
export function avroDecoder(
  writer: AvroType,
  reader: AvroType,
  style: JsonStyle,
  column?: Column,
  usesExponent = false,
): (payload: Uint8Array) => string {
  // A record of another event type must not get the reader's defaults.
  const isOtherType = style === "sql" &&
    [writer, reader].every((type) => kindOf(type) === "record") &&
    !namesMatch(reader, writer);
  const read = new Compiler(style, usesExponent).compile(
    writer,
    isOtherType ? writer : reader,
    column,
  );
  return payloadReader(read, style);
}

/** Checks a payload without building its JSON, which can be hundreds of times as large. */
export function avroValidator(type: AvroType): (payload: Uint8Array) => void {
  return payloadReader(new Checker().compile(type), "plain");
}

function payloadReader(
  read: Read,
  style: JsonStyle,
): (payload: Uint8Array) => string {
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
  /** By writer, reader and column. */
  readonly #records = new Map<
    AvroType,
    { reader: AvroType; column?: Column; read: Read }[]
  >();

  constructor(
    private readonly style: JsonStyle,
    private readonly usesExponent = false,
  ) {}

  compile(writer: AvroType, reader: AvroType, column?: Column): Read {
    if (kindOf(writer) === "union") {
      return this.#writerUnion(writer, reader, column);
    }
    if (kindOf(reader) === "union") {
      return this.#readerUnion(writer, reader, column);
    }
    if (!matches(writer, reader) && !isPromotion(writer, reader)) {
      if (this.style !== "sql") return unresolvable(writer, reader);
      if (kindOf(writer) !== kindOf(reader)) reader = writer;
    }
    switch (kindOf(writer)) {
      case "record":
        return this.#record(writer, reader, column);
      case "enum":
        return this.#enum(writer, reader);
      case "array":
        return arrayReader(
          this.compile(writer.itemsType, reader.itemsType, itemColumn(column)),
        );
      case "map":
        return mapReader(
          this.compile(
            writer.valuesType,
            reader.valuesType,
            itemColumn(column),
          ),
        );
      default:
        return (column && columnReader(writer, reader, column)) ??
          this.#scalar(writer, reader, column);
    }
  }

  #scalar(writer: AvroType, reader: AvroType, column?: Column): Read {
    const { style } = this;
    const kind = kindOf(writer);
    switch (kind) {
      case "null":
        return () => "null";
      case "boolean":
        return (input) => input.boolean() ? "true" : "false";
      case "float":
        return (input) => this.#floating(floatJson(input.float(), style));
      case "double":
        return (input) => this.#floating(doubleJson(input.double(), style));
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
    if (decimal !== null && column?.type.kind !== "BYTES") {
      return (input) =>
        decimalText(fromTwosComplement(input.bytes(size)), decimal.scale);
    }
    const isPromoted = style !== "sql" ||
      column?.type.kind === (kindOf(reader) === "string" ? "STRING" : "BYTES");
    return kindOf(isPromoted ? reader : writer) === "string"
      ? (input) => quoted(input.string())
      : (input) => `"${encodeBase64(input.bytes(size))}"`;
  }

  #floating(json: string): string {
    return this.usesExponent && Math.abs(Number(json)) > Number.MAX_SAFE_INTEGER
      ? Number(json).toExponential()
      : json;
  }

  #writerUnion(writer: AvroType, reader: AvroType, column?: Column): Read {
    const branches = writer.types.map((branch) =>
      this.style === "sql"
        ? this.#labeled(
          [writer, reader],
          branch,
          branchFor(branch, reader) ?? branch,
          column,
        )
        : this.compile(branch, reader)
    );
    return (input) => {
      const index = input.int();
      const read = branches[index];
      if (read !== undefined) return read(input);
      throw new SchemaMismatchError(`the union has no branch ${index}`);
    };
  }

  #readerUnion(writer: AvroType, reader: AvroType, column?: Column): Read {
    const branch = branchFor(writer, reader);
    if (branch !== undefined) {
      return this.#labeled([reader], writer, branch, column);
    }
    return this.style === "sql"
      ? this.#labeled([reader], writer, writer, column)
      : unresolvable(writer, reader);
  }

  /** Names the branch if one of `types` is a union of several, unless the column holds a single type. */
  #labeled(
    types: readonly AvroType[],
    writer: AvroType,
    branch: AvroType,
    column?: Column,
  ): Read {
    const name = this.style === "sql" ? shortNameOf(branch) : nameOf(branch);
    const inner = fieldColumn(column, name);
    const isUnion = (type: AvroType) =>
      kindOf(type) === "union" && isLabeledUnion(type);
    const isLabeled = kindOf(branch) !== "null" && types.some(isUnion) &&
      (column === undefined ||
        inner !== undefined && (inner !== column || isUnion(types.at(-1)!)) ||
        column.type.kind === "STRUCT" && isUnion(types.at(-1)!));
    if (!isLabeled) return this.compile(writer, branch, column);
    const read = this.compile(writer, branch, inner);
    if (column?.isExact && inner === undefined) {
      return () => {
        throw unresolved(`the union's branch ${name}`, column);
      };
    }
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
  #record(writer: AvroType, reader: AvroType, column?: Column): Read {
    const known = this.#records.get(writer) ?? [];
    this.#records.set(writer, known);
    const found = known.find((each) =>
      each.reader === reader && each.column === column
    );
    if (found !== undefined) return found.read;
    let fields: Read | undefined;
    const read: Read = (input) =>
      (fields ??= this.#fields(writer, reader, column))(input);
    known.push({ reader, column, read });
    return read;
  }

  #fields(writer: AvroType, reader: AvroType, column?: Column): Read {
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
      const member = index ??
        this.#defaultJson(field, written, fieldColumn(column, field.name));
      if (member !== null) members.set(field.name, member);
    }
    // Another event type may have a column with a field's former name.
    for (const [index, { name }] of column?.isExact ? written.entries() : []) {
      if (
        members.get(name) === index && (targets[index]?.name ?? name) !== name
      ) members.delete(name);
    }
    const reads = written.map(({ name, type }, index) =>
      this.compile(
        type,
        targets[index]?.type ?? type,
        fieldColumn(column, targets[index]?.name ?? name) ??
          fieldColumn(column, name),
      )
    );
    return recordReader(written.map(({ name }) => name), reads, members);
  }

  #defaultJson(
    field: AvroField,
    written: readonly AvroField[],
    column?: Column,
  ): string | null {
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
      return avroDecoder(type, type, this.style, column, this.usesExponent)(
        bytes,
      );
    } catch (error) {
      if (isSql && error instanceof SchemaMismatchError) return null;
      throw within(error, name);
    }
  }
}

/** Compiles each type once, to a function that returns no text. */
class Checker extends Compiler {
  readonly #checks = new Map<AvroType, Read>();

  constructor() {
    super("plain");
  }

  override compile(type: AvroType): Read {
    if (!this.#checks.has(type)) {
      // All bytes are a valid decimal, whose digits are costly to compute.
      const read = ["bytes", "fixed"].includes(kindOf(type))
        ? (input: AvroInput) => input.bytes(type.size)
        : super.compile(type, type);
      this.#checks.set(type, (input) => {
        read(input);
        return "";
      });
    }
    return this.#checks.get(type)!;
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
          const item = readItem(input);
          if (item !== "") json += index === 0 ? item : `,${item}`;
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
          const value = readValue(input);
          if (value === "") continue;
          json += `${json === "" ? "" : ","}${quoted(key)}:${value}`;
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
  const same = types.length > 1 && branchNamed(reader, writer.branchName);
  if (same && matches(writer, same)) return same;
  return types.find((type) => matches(writer, type)) ??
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
