// The two forms of a Protobuf schema: .proto text, and a FileDescriptorProto in base64.
// Options other than `packed`, `default`, `json_name` and `allow_alias`, services and extensions
// are not converted.
//
// Source: google/protobuf/descriptor.proto.

import type { Enum, Field, MapField, Type } from "protobufjs";
import { decodeBase64, encodeBase64 } from "../../../platform/base/bytes.ts";
import { SchemaError } from "../errors.ts";
import libraries from "../libraries.cjs";
import type { ProtoFile } from "./parsed_file.ts";

interface FieldDescriptor {
  name: string;
  number: number;
  label: number;
  type: number;
  typeName?: string;
  oneofIndex?: number;
  proto3Optional?: boolean;
  defaultValue?: string;
  jsonName?: string;
  options?: { packed?: boolean };
}

interface EnumDescriptor {
  name: string;
  value?: { name: string; number: number }[];
  options?: { allowAlias?: boolean };
}

export interface MessageDescriptor {
  name: string;
  field?: FieldDescriptor[];
  nestedType?: MessageDescriptor[];
  enumType?: EnumDescriptor[];
  oneofDecl?: { name: string }[];
  options?: { mapEntry?: boolean };
}

interface FileDescriptor {
  name?: string;
  package?: string;
  syntax?: string;
  dependency?: readonly string[];
  messageType?: MessageDescriptor[];
  enumType?: EnumDescriptor[];
}

/** By their numbers, from 1. */
const TYPES =
  "double float int64 uint64 int32 fixed64 fixed32 bool string group message bytes uint32 enum sfixed32 sfixed64 sint32 sint64"
    .split(" ");
const typeNumber = (name: string) => TYPES.indexOf(name) + 1;
const [OPTIONAL, REQUIRED, REPEATED] = [1, 2, 3];

const fileType = () =>
  libraries.protoDescriptor().lookupType("FileDescriptorProto");

export function isSerialized(schema: string): boolean {
  return /^[A-Za-z\d+/]+=*$/.test(schema);
}

export function readDescriptor(schema: string): FileDescriptor {
  return fileType().toObject(fileType().decode(decodeBase64(schema)));
}

/** The .proto text of a schema in either form. */
export function protoText(schema: string): string {
  if (!isSerialized(schema)) return schema;
  const file = readDescriptor(schema);
  const syntax = file.syntax || "proto2";
  if (!/^proto[23]$/.test(syntax)) throw editionsError();
  return [
    `syntax = "${syntax}";`,
    ...file.package ? [`package ${file.package};`] : [],
    ...(file.dependency ?? []).map((name) => `import ${JSON.stringify(name)};`),
    ...(file.messageType ?? []).flatMap((each) =>
      block(`message ${each.name}`, bodyLines(each, syntax))
    ),
    ...(file.enumType ?? []).flatMap(enumLines),
    "",
  ].join("\n");
}

function editionsError(): SchemaError {
  return new SchemaError("Protobuf editions are supported only as .proto text");
}

function block(head: string, lines: readonly string[]): string[] {
  return [`${head} {`, ...lines.map((line) => `  ${line}`), "}"];
}

function enumLines({ name, value = [], options }: EnumDescriptor): string[] {
  return block(`enum ${name}`, [
    ...options?.allowAlias ? ["option allow_alias = true;"] : [],
    ...value.map((each) => `${each.name} = ${each.number ?? 0};`),
  ]);
}

function bodyLines(message: MessageDescriptor, syntax: string): string[] {
  const { field: fields = [], nestedType = [], enumType = [] } = message;
  const inlined = new Set<MessageDescriptor>();
  const typeOf = (field: FieldDescriptor) =>
    field.typeName || TYPES[field.type - 1];
  const oneofOf = (field: FieldDescriptor) =>
    field.proto3Optional ? undefined : field.oneofIndex;
  const nestedByName = new Map(nestedType.map((each) => [each.name, each]));
  const oneofs = new Map<number | undefined, FieldDescriptor[]>();
  for (const field of fields) {
    const index = oneofOf(field);
    if (!oneofs.get(index)?.push(field)) oneofs.set(index, [field]);
  }
  const linesOf = (field: FieldDescriptor): string[] => {
    const nested = nestedByName.get(`${field.typeName}`.split(".").at(-1)!);
    const rest = `${field.name} = ${field.number}${optionsText(field)};`;
    if (nested?.options?.mapEntry) {
      inlined.add(nested);
      return [`map<${nested.field!.map(typeOf).join(", ")}> ${rest}`];
    }
    const label = field.label === REPEATED
      ? "repeated "
      : field.label === REQUIRED
      ? "required "
      : field.proto3Optional ||
          (syntax === "proto2" && oneofOf(field) === undefined)
      ? "optional "
      : "";
    if (nested && field.type === typeNumber("group")) {
      // Otherwise the text could double at each level.
      if (inlined.has(nested)) {
        throw new SchemaError(`two fields declare the group ${nested.name}`);
      }
      inlined.add(nested);
      return block(
        `${label}group ${nested.name} = ${field.number}`,
        bodyLines(nested, syntax),
      );
    }
    return [`${label}${typeOf(field)} ${rest}`];
  };
  const fieldLines = fields.flatMap((field) => {
    const index = oneofOf(field);
    if (index === undefined) return linesOf(field);
    const members = oneofs.get(index)!;
    return members[0] === field
      ? block(
        `oneof ${message.oneofDecl![index].name}`,
        members.flatMap(linesOf),
      )
      : [];
  });
  return [
    ...fieldLines,
    ...nestedType.filter((each) => !inlined.has(each)).flatMap((each) =>
      block(`message ${each.name}`, bodyLines(each, syntax))
    ),
    ...enumType.flatMap(enumLines),
  ];
}

function optionsText(
  { name, type, options, defaultValue, jsonName }: FieldDescriptor,
): string {
  const isQuoted = ["string", "bytes"].includes(TYPES[type - 1]);
  const usualName = name.replace(/_+(.?)/g, (_, next) => next.toUpperCase());
  const parts = [
    ...options?.packed === undefined ? [] : [`packed = ${options.packed}`],
    ...defaultValue === undefined
      ? []
      : [`default = ${isQuoted ? JSON.stringify(defaultValue) : defaultValue}`],
    ...jsonName && jsonName !== usualName
      ? [`json_name = ${JSON.stringify(jsonName)}`]
      : [],
  ];
  return parts.length === 0 ? "" : ` [${parts.join(", ")}]`;
}

/** A parsed file as a descriptor in base64. */
export function serializedForm(file: ProtoFile): string {
  if (!/^proto[23]$/.test(file.syntax)) throw editionsError();
  const { nestedType, enumType } = describeAll(file.declarations);
  const descriptor: FileDescriptor = {
    name: "default",
    package: file.packageName || undefined,
    syntax: file.syntax,
    dependency: file.imports,
    messageType: nestedType,
    enumType,
  };
  return encodeBase64(
    Uint8Array.from(
      fileType().encode(fileType().fromObject(descriptor)).finish(),
    ),
  );
}

function describeAll(declarations: ProtoFile["declarations"]) {
  const { Type, Enum } = libraries.protobufjs();
  return {
    nestedType: declarations.filter((each) => each instanceof Type).map(
      describeMessage,
    ),
    enumType: declarations.filter((each) => each instanceof Enum).map(
      describeEnum,
    ),
  };
}

function describeEnum({ name, values, options }: Enum): EnumDescriptor {
  return {
    name,
    value: Object.entries(values).map(([name, number]) => ({ name, number })),
    options: options?.allow_alias ? { allowAlias: true } : undefined,
  };
}

function describeMessage(type: Type): MessageDescriptor {
  const { nestedType, enumType } = describeAll(type.nestedArray);
  const isSynthetic = (field: Field) => field.options?.proto3_optional === true;
  // The oneofs that stand for proto3's `optional` must come last.
  const oneofs = type.oneofsArray.toSorted((a, b) =>
    Number(a.fieldsArray.some(isSynthetic)) -
    Number(b.fieldsArray.some(isSynthetic))
  );
  const field = type.fieldsArray.filter((each) => !each.declaringField).map(
    (each): FieldDescriptor => {
      const common = {
        name: each.name,
        number: each.id,
        jsonName: each.options?.json_name,
      };
      if (each.map) {
        const name = `${
          each.name.replace(/(?:^_*|_+)(.?)/g, (_, next) => next.toUpperCase())
        }Entry`;
        // After the declared messages, so that their message indexes stay the same.
        nestedType.push({
          name,
          options: { mapEntry: true },
          field: [
            {
              name: "key",
              number: 1,
              label: OPTIONAL,
              type: typeNumber((each as unknown as MapField).keyType),
            },
            {
              name: "value",
              number: 2,
              label: OPTIONAL,
              ...describeType(each),
            },
          ],
        });
        return {
          ...common,
          label: REPEATED,
          type: typeNumber("message"),
          typeName: `${type.fullName}.${name}`,
        };
      }
      const { packed, default: fallback } = each.options ?? {};
      return {
        ...common,
        ...describeType(each),
        label: each.repeated ? REPEATED : each.required ? REQUIRED : OPTIONAL,
        oneofIndex: each.partOf ? oneofs.indexOf(each.partOf) : undefined,
        proto3Optional: isSynthetic(each) || undefined,
        defaultValue: fallback === undefined ? undefined : String(fallback),
        options: packed === undefined ? undefined : { packed },
      };
    },
  );
  return {
    name: type.name,
    field,
    nestedType,
    enumType,
    oneofDecl: oneofs.map(({ name }) => ({ name })),
  };
}

function describeType({ type, resolvedType, delimited }: Field) {
  if (resolvedType === null) return { type: typeNumber(type) };
  const kind = "values" in resolvedType
    ? "enum"
    : delimited
    ? "group"
    : "message";
  return { type: typeNumber(kind), typeName: resolvedType.fullName };
}
