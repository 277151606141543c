// Converts between SQL columns and Protobuf messages.

import {
  BIGINT,
  BOOLEAN,
  BYTES,
  DOUBLE,
  type Field,
  INT,
  preciseTimestamp,
  type SqlType,
  STRING,
  UINT64,
} from "../../values/sql_type.ts";
import type { Field as ProtoField, Type } from "protobufjs";
import { parseSchema } from "../parse_schema.ts";
import { fieldConflict } from "../protobuf/proto_compatibility.ts";
import {
  DATE,
  DECIMAL,
  declaredFields,
  entryTypeOf,
  isFreeForm,
  isMessage,
  isWrapper,
  nameOf,
  TIME,
  TIMESTAMP,
} from "../protobuf/proto_json.ts";
import type { ProtobufSchema } from "../protobuf/protobuf.ts";
import type { SchemaSource } from "../schema.ts";
import { NO_REFERENCES } from "../store.ts";
import { sqlCodec } from "./codecs.ts";
import type { SchemaLanguage, SchemaOptions } from "./language.ts";

function parseProtobuf(source: SchemaSource): ProtobufSchema {
  return parseSchema({ ...source, kind: "PROTOBUF" }) as ProtobufSchema;
}

export const protobuf: SchemaLanguage = {
  kind: "PROTOBUF",
  schemaOf: protoTextOf,
  columnsOf: (schema, { fullName, isExact = false }) =>
    columnsOfMessage(parseProtobuf(schema).message(fullName), [], isExact),
  conflict(schema, text, { fullName }) {
    const known = parseProtobuf(schema);
    const hasName = fullName !== null &&
      known.file.root.lookup(`.${fullName}`) !== null;
    return fieldConflict(
      known.message(hasName ? fullName : null),
      parseProtobuf({ text, references: NO_REFERENCES }).message(),
    );
  },
  codecOf: (schema, options, reader) =>
    sqlCodec(
      parseProtobuf(schema),
      options,
      reader ? parseProtobuf(reader) : null,
    ),
};

const SCALARS: { readonly [name: string]: SqlType } = {
  bool: BOOLEAN,
  int32: INT,
  sint32: INT,
  sfixed32: INT,
  uint32: BIGINT,
  fixed32: BIGINT,
  int64: BIGINT,
  sint64: BIGINT,
  sfixed64: BIGINT,
  uint64: BIGINT,
  fixed64: BIGINT,
  float: DOUBLE,
  double: DOUBLE,
  string: STRING,
  bytes: BYTES,
};

/** @param outer The messages that enclose this one. */
function columnsOfMessage(
  message: Type,
  outer: readonly Type[],
  isExact: boolean,
): Field[] {
  return declaredFields(message).map((field) => {
    const entry = entryTypeOf(field);
    const type = typeOfField(
      entry?.fields.value ?? field,
      [...outer, message],
      isExact,
    );
    return {
      name: field.name,
      type: field.map || entry !== null
        ? { kind: "MAP", key: STRING, value: type }
        : field.repeated
        ? { kind: "ARRAY", item: type }
        : type,
    };
  });
}

function typeOfField(
  field: ProtoField,
  outer: readonly Type[],
  isExact: boolean,
): SqlType {
  const { resolvedType: type } = field;
  if (type === null) {
    return isExact && /^(uint|fixed)64$/.test(field.type)
      ? UINT64
      : SCALARS[field.type];
  }
  // Free-form and recursive values are JSON.
  if (!isMessage(type) || isFreeForm(type) || outer.includes(type)) {
    return STRING;
  }
  switch (nameOf(type)) {
    case DECIMAL:
      // Without this option, each value has its own scale.
      if (isExact && parameter(field, "scale") === undefined) return STRING;
      return {
        kind: "DECIMAL",
        precision: Number(parameter(field, "precision") ?? 64),
        scale: Number(parameter(field, "scale") ?? 0),
      };
    case DATE:
      return { kind: "DATE" };
    case TIME:
      return isExact ? STRING : { kind: "TIME" };
    case TIMESTAMP:
      return isExact ? preciseTimestamp(9, true) : { kind: "TIMESTAMP" };
  }
  const fields = columnsOfMessage(type, outer, isExact);
  return isWrapper(type) ? fields[0].type : { kind: "STRUCT", fields };
}

/** One of the `params` of the option `confluent.field_meta`. */
function parameter(
  { parsedOptions }: ProtoField,
  name: string,
): string | undefined {
  return (parsedOptions ?? []).flatMap((option) =>
    option["(confluent.field_meta)"]?.params ?? []
  )
    .find(({ key }) => key === name)?.value;
}

const SCALAR_NAMES: { readonly [kind: string]: readonly [string, string] } = {
  BOOLEAN: ["bool", "google.protobuf.BoolValue"],
  INT: ["int32", "google.protobuf.Int32Value"],
  BIGINT: ["int64", "google.protobuf.Int64Value"],
  DOUBLE: ["double", "google.protobuf.DoubleValue"],
  STRING: ["string", "google.protobuf.StringValue"],
  BYTES: ["bytes", "google.protobuf.BytesValue"],
};

const IMPORTS: { readonly [type: string]: string } = {
  [DECIMAL]: "confluent/type/decimal.proto",
  [DATE]: "google/type/date.proto",
  [TIME]: "google/type/timeofday.proto",
  [TIMESTAMP]: "google/protobuf/timestamp.proto",
};

export function protoTextOf(
  columns: readonly Field[],
  options: SchemaOptions,
): string {
  const writer = new ProtoWriter(options);
  const dot = options.fullName?.lastIndexOf(".") ?? -1;
  const name = options.fullName?.slice(dot + 1) ?? "ConnectDefault1";
  const message = writer.message(name, columns, "");
  const imports = [...writer.imports].map((path) => `import "${path}";\n`);
  const own = dot < 0 ? "" : `package ${options.fullName!.slice(0, dot)};\n\n`;
  const head = imports.length === 0 ? "" : `${imports.join("")}\n`;
  return `syntax = "proto3";\n${own}\n${head}${message}`;
}

class ProtoWriter {
  readonly imports = new Set<string>();
  readonly #nullable: SchemaOptions["nullable"];
  #count = 1;

  constructor({ nullable }: SchemaOptions) {
    this.#nullable = nullable;
  }

  message(name: string, columns: readonly Field[], indent: string): string {
    const inner = `${indent}  `;
    const messages: string[] = [];
    const fields = columns.map((column, index) => {
      const { label, type, options } = this.#field(
        column.type,
        inner,
        messages,
      );
      return `${inner}${label}${type} ${column.name} = ${
        index + 1
      }${options};\n`;
    });
    return `${indent}message ${name} {\n${fields.join("")}${
      messages.map((text) => `\n${text}`).join("")
    }${indent}}\n`;
  }

  #field(type: SqlType, indent: string, messages: string[]): {
    readonly label: string;
    readonly type: string;
    readonly options: string;
  } {
    if (type.kind === "ARRAY") {
      const item = this.#inner(type.item, indent, messages);
      return { label: "repeated ", ...item };
    }
    if (type.kind === "MAP") {
      const name = `ConnectDefault${++this.#count}Entry`;
      const inside: string[] = [];
      const value = this.#inner(type.value, `${indent}  `, inside);
      const lines = [
        `message ${name} {`,
        "  string key = 1;",
        `  ${value.type} value = 2${value.options};`,
      ];
      messages.push(
        `${lines.map((line) => `${indent}${line}\n`).join("")}${
          inside.map((text) => `\n${text}`).join("")
        }${indent}}\n`,
      );
      return { label: "repeated ", type: name, options: "" };
    }
    if (Object.hasOwn(SCALAR_NAMES, type.kind)) {
      const [name, wrapper] = SCALAR_NAMES[type.kind];
      if (this.#nullable === "WRAPPER") {
        this.imports.add("google/protobuf/wrappers.proto");
        return { label: "", type: wrapper, options: "" };
      }
      const label = this.#nullable === "OPTIONAL" ? "optional " : "";
      return { label, type: name, options: "" };
    }
    return { label: "", ...this.#inner(type, indent, messages) };
  }

  #inner(type: SqlType, indent: string, messages: string[]): {
    readonly type: string;
    readonly options: string;
  } {
    if (Object.hasOwn(SCALAR_NAMES, type.kind)) {
      return { type: SCALAR_NAMES[type.kind][0], options: "" };
    }
    const known = { DATE, TIME, TIMESTAMP, DECIMAL }[type.kind as "DATE"];
    if (known !== undefined) {
      this.imports.add(IMPORTS[known]);
      if (type.kind !== "DECIMAL") return { type: known, options: "" };
      this.imports.add("confluent/meta.proto");
      const { precision, scale } = type;
      return {
        type: known,
        options: ` [(confluent.field_meta) = { params: [` +
          `{ value: "${precision}", key: "precision" }, ` +
          `{ value: "${scale}", key: "scale" }] }]`,
      };
    }
    const name = `ConnectDefault${++this.#count}${
      type.kind === "STRUCT" ? "" : "Holder"
    }`;
    const columns = type.kind === "STRUCT"
      ? type.fields
      // A list or map inside another has no form of its own.
      : [{ name: "value", type }];
    messages.push(this.message(name, columns, indent));
    return { type: name, options: "" };
  }
}
