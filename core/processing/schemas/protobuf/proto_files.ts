// Parses a .proto file and its imports with protobufjs.

import type { Enum, ReflectionObject, Root, Service, Type } from "protobufjs";
import { SchemaError } from "../errors.ts";
import libraries from "../libraries.cjs";
import type { ParseOptions, SchemaSource } from "../schema.ts";
import { addWellKnownFile, BUILT_IN_FILES } from "./built_in_files.ts";
import type { ProtoFile } from "./parsed_file.ts";
import { protoText } from "./descriptors.ts";
import { exactJsonText } from "../exact_json.ts";
import { PROTO_STEPS_MAX } from "../limits.ts";
import { withBoundedParser } from "./bounded_parser.ts";

export type { ProtoFile };

/** Earlier versions of kq knew these without an import. */
const IMPLICIT_IMPORTS = [
  "google/protobuf/timestamp.proto",
  "google/protobuf/wrappers.proto",
  "google/type/date.proto",
  "google/type/timeofday.proto",
  "confluent/type/decimal.proto",
];

const PROTO3 = 'syntax = "proto3"; ';
const COMMENT_OR_STRING =
  /\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|("(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?)/g;

export function withoutComments(text: string): string {
  return text.replace(COMMENT_OR_STRING, (_, string) => string ?? " ");
}

export function parseProtoFile(
  source: SchemaSource,
  { isStrict = false, isBounded = false }: ParseOptions,
): ProtoFile {
  return withBoundedParser(
    isBounded ? PROTO_STEPS_MAX : Infinity,
    (resolveAll) => parseWithImports(source, isStrict, resolveAll),
  );
}

function parseWithImports(
  { text, references }: SchemaSource,
  isStrict: boolean,
  resolveAll: (root: Root) => void,
): ProtoFile {
  const protobuf = libraries.protobufjs();
  const root = new protobuf.Root();
  const parse = (source: string) => {
    const code = withoutComments(source);
    const declared = /\b(?:syntax|edition)\s*=\s*["'](\w+)/.exec(code)?.[1];
    // Earlier versions of kq read a file without a syntax line as proto3.
    const isProto3 = !declared && !isStrict && !/\brequired\s/.test(code);
    return {
      ...protobuf.parse(isProto3 ? PROTO3 + source : source, root, {
        keepCase: true,
      }),
      syntax: declared ?? (isProto3 ? "proto3" : "proto2"),
    };
  };
  if (text.trim() === "") throw new SchemaError("it is empty");
  const own = parse(protoText(text));
  const scope = own.package ? root.define(own.package) : root;
  const declarations = [...scope.nestedArray];
  const options = exactJsonText(scope.options ?? {}, true);
  const imports = [...own.imports ?? [], ...own.weakImports ?? []];
  const files = new Set([...imports, ...isStrict ? [] : references.keys()]);
  const load = (name: string) => {
    if (addWellKnownFile(root, name)) return;
    // A registered copy of one of Google's common types may be newer than the built-in one.
    const source = name.startsWith("google/")
      ? references.get(name) ?? BUILT_IN_FILES.get(name)
      : BUILT_IN_FILES.get(name) ?? references.get(name);
    if (source) {
      for (const next of parse(protoText(source)).imports ?? []) {
        files.add(next);
      }
    } else if (isStrict) {
      throw new SchemaError(
        `it imports ${name}, which is not among its references`,
      );
    }
  };
  files.forEach(load);
  try {
    resolveAll(root);
  } catch (error) {
    if (isStrict) throw error;
    IMPLICIT_IMPORTS.filter((name) => !files.has(name)).forEach(load);
    resolveAll(root);
  }
  if (isStrict) allMessages(declarations).forEach(checkFieldNumbers);
  if (isStrict && own.syntax === "proto3") checkEnumDefaults(declarations);
  return {
    root,
    packageName: own.package ?? "",
    imports,
    syntax: own.syntax,
    options,
    declarations,
  };
}

/** The options, reserved numbers and services of a file, as text that is independent of layout. */
export function annotationsOf({ options, declarations }: ProtoFile): string {
  const lines = (each: ReflectionObject): string[] => {
    const {
      reserved,
      extensions,
      valuesOptions,
      nestedArray = [],
      fieldsArray = [],
      methodsArray = [],
    } = each as Type & Enum & Service;
    const members = [
      ...nestedArray,
      ...each instanceof libraries.protobufjs().Type ? fieldsArray : [],
    ];
    const methods = methodsArray.map((method) => method.toJSON());
    const own = [
      each.fullName,
      each.parsedOptions,
      reserved,
      extensions,
      valuesOptions,
      methods,
    ];
    return [JSON.stringify(own), ...members.flatMap(lines)];
  };
  return [options, ...declarations.flatMap(lines).sort()].join("\n");
}

export function messagesAmong(declarations: ProtoFile["declarations"]): Type[] {
  const { Type } = libraries.protobufjs();
  return declarations.filter((each) => each instanceof Type);
}

/** The messages among some declarations, and those nested in them. */
export function allMessages(declarations: ProtoFile["declarations"]): Type[] {
  return messagesAmong(declarations).flatMap((
    type,
  ) => [type, ...allMessages(type.nestedArray)]);
}

/** protoc and the clients that build a descriptor from the schema reject such an enum. */
function checkEnumDefaults(declarations: ProtoFile["declarations"]): void {
  const { Enum } = libraries.protobufjs();
  const nested = allMessages(declarations).flatMap((type) => type.nestedArray);
  for (const each of [...declarations, ...nested]) {
    if (!(each instanceof Enum) || Object.values(each.values)[0] === 0) {
      continue;
    }
    throw new SchemaError(
      `the first value of enum ${each.fullName.slice(1)} must be 0 in proto3`,
    );
  }
}

function checkFieldNumbers({ fieldsArray }: Type): void {
  for (const { id, fullName } of fieldsArray) {
    if (id >= 1 && id < 2 ** 29 && (id < 19_000 || id > 19_999)) continue;
    throw new SchemaError(
      `field ${fullName.slice(1)} has the invalid number ${id}`,
    );
  }
}
