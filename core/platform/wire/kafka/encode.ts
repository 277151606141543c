// From a schema and a version to an encoder: a `Program`, built once and cached.
//
// An encoder takes plain objects. A value set for a field that the version lacks is an
// error, as in Kafka, unless the field is `ignorable` or the value is the field's
// default: it would be lost silently.
//
// Source: Kafka protocol guide; KIP-482 (compact sizes: 0 is null, n + 1 is n).

import { EncodeError, recordSize, utf8Size, Writer } from "../writer.ts";
import { KafkaError } from "./errors.ts";
import { Program, quote } from "./program.ts";
import {
  defaultValue,
  type Element,
  type FieldOptions,
  type Fields,
  type Form,
  type FullField,
  fullField,
  hasField,
  isNullable,
  type Scalar,
} from "./schema.ts";
import { writeUuid } from "./uuids.ts";

/** A value was given for a field that the version does not have. */
export class AbsentFieldError extends KafkaError {
  /** The message's name, and the field's path in it, by dots. */
  readonly field: string;
  /** The first version that has it; `undefined` if only older ones do. */
  readonly since: number | undefined;

  constructor(
    path: string,
    version: number,
    field: { readonly name: string; readonly since: number | undefined },
  ) {
    super(
      "UNSUPPORTED_VERSION",
      `Cannot write ${path} in version ${version}: it has no ${field.name}.`,
    );
    this.field = `${path}.${field.name}`;
    this.since = field.since;
  }
}

/** Writes one value. */
export type Encode = (writer: Writer, value: unknown) => void;

type Struct = Readonly<Record<string, unknown>>;

/** Where in a message a value is, and how it is written there. */
interface Place extends Form {
  readonly program: Program;
  /** For error texts. */
  readonly path: string;
  readonly nullable: boolean;
}

/**
 * Builds the encoder of a struct.
 *
 * @param path Where the struct is in its message, for error texts.
 */
export function structEncoder(
  fields: Fields,
  form: Form,
  path: string,
): Encode {
  const program = new Program();
  return program.compile(
    defineStruct(fields, { ...form, program, path, nullable: false }),
  );
}

/** @returns The name of an `Encode`. */
function defineStruct(fields: Fields, place: Place): string {
  const { program, path, version } = place;
  const present: string[] = [];
  const absent: string[] = [];
  const tagged: { tag: number; isSet: string; encode: string }[] = [];
  for (const name in fields) {
    const field = fullField(fields[name]);
    const nullable = isNullable(field, version);
    const inside = { ...place, path: `${path}.${name}`, nullable };
    const taken = `(value = struct[${quote(name)}])`;
    const isSet = () =>
      `${taken} !== undefined && !${program.use(defaultTest(field))}(value)`;
    if (!hasField(field, version)) {
      if (field.ignorable) continue;
      const error = () =>
        new AbsentFieldError(path, version, { name, since: field.since });
      absent.push(`if (${isSet()}) throw ${program.use(error)}();`);
    } else if (field.tag === undefined) {
      present.push(
        `if (${taken} === undefined) value = ${missingValue(field, inside)};`,
        fieldStatement(field, inside),
      );
    } else {
      const encode = program.define("writer, value", [
        fieldStatement(field, inside),
      ]);
      tagged.push({ tag: field.tag, isSet: isSet(), encode });
    }
  }
  const tags = [
    `writer.uvarint(0${
      tagged.map(({ isSet }) => ` + (${isSet} ? 1 : 0)`).join("")
    });`,
    ...tagged.sort((a, b) => a.tag - b.tag).map(({ tag, isSet, encode }) =>
      `if (${isSet}) ${
        program.use(writeTagged)
      }(writer, ${tag}, ${encode}, value);`
    ),
  ];
  return program.define("writer, struct", [
    "let value;",
    ...present,
    ...absent,
    ...(place.flexible ? tags : []),
  ]);
}

function writeTagged(
  writer: Writer,
  tag: number,
  encode: Encode,
  value: unknown,
): void {
  writer.uvarint(tag);
  // The size comes first, but is only known after writing. Writing so little twice costs
  // less than a copy.
  const content = new Writer(new Uint8Array(64));
  encode(content, value);
  writer.uvarint(content.position);
  encode(writer, value);
}

/** An expression for what the caller left out. */
function missingValue(field: FullField, place: Place): string {
  const isOptional = field.default !== undefined ||
    field.since !== undefined || field.until !== undefined;
  return isOptional
    ? place.program.use(defaultValue(field, place.exact))
    : rejection("no value given", place);
}

/** Tests whether a value is the field's default. */
export function defaultTest(field: FullField): (value: unknown) => boolean {
  if (field.default === null) return (value) => value === null;
  if ("array" in field) {
    return (value) => Array.isArray(value) && value.length === 0;
  }
  if ("struct" in field) {
    const tests = Object.keys(field.struct).map((name) => {
      const isDefault = defaultTest(fullField(field.struct[name]));
      return (value: Struct) =>
        value[name] === undefined || isDefault(value[name]);
    });
    return (value) =>
      value !== null && tests.every((test) => test(value as Struct));
  }
  if (field.type === "bytes" || field.type === "records") {
    return (value) => value !== null && recordSize(value as Uint8Array) === 0;
  }
  const expected = defaultValue(field, false);
  return (value) =>
    value === expected ||
    (typeof value === "bigint" && value === BigInt(field.default ?? 0));
}

/** A statement that writes `value` to `writer`; so are those below. */
function fieldStatement(field: FullField, place: Place): string {
  if ("array" in field) return arrayStatement(field, place);
  if ("type" in field) {
    const flexible = place.flexible && !field.classic;
    return scalarStatement(field.type, { ...place, flexible });
  }
  const write = `${defineStruct(field.struct, place)}(writer, value);`;
  return unlessNull(
    place.nullable ? `writer.int8(1); ${write}` : write,
    `writer.int8(${field.tag === undefined ? -1 : 0});`,
    place,
  );
}

function arrayStatement(
  { array: element, mayBeEncoded }: FieldOptions & { readonly array: Element },
  place: Place,
): string {
  const inside = { ...place, nullable: false };
  const write = typeof element === "string"
    ? scalarStatement(element, inside)
    : `${defineStruct(element, inside)}(writer, value);`;
  const loop =
    `for (let all = value, i = 0; i < size; i++) { value = all[i]; ${write} }`;
  return sized(
    { width: 4, size: "value.length" },
    mayBeEncoded
      ? `if (Array.isArray(value)) ${loop} else writer.records(value);`
      : loop,
    place,
  );
}

const RANGES = {
  int8: [-0x80, 0x7f],
  int16: [-0x8000, 0x7fff],
  uint16: [0, 0xffff],
  int32: [-0x8000_0000, 0x7fff_ffff],
} satisfies { [Method in keyof Writer]?: number[] };

function scalarStatement(type: Scalar, place: Place): string {
  const { program } = place;
  const path = quote(place.path);
  switch (type) {
    case "bool":
    case "float64":
      return `writer.${type}(value);`;
    case "int64":
    case "wideInt64":
      return "writer.wideInt64(value);";
    case "uuid":
      return `${program.use(writeUuid)}(writer, value, ${path});`;
    case "string":
      return sized(
        { width: 2, size: `${program.use(stringSize)}(value, ${path})` },
        "writer.text(value, size);",
        place,
      );
    case "bytes":
    case "records":
      return sized(
        { width: 4, size: `${program.use(recordSize)}(value)` },
        "writer.records(value);",
        { ...place, nullable: place.nullable || type === "records" },
      );
    default: {
      const [min, max] = RANGES[type];
      return `writer.${type}(${
        program.use(whole)
      }(value, ${path}, ${min}, ${max}));`;
    }
  }
}

/** @param write Follows the size or count, which it can use as `size`. */
function sized(
  { width, size }: { readonly width: 2 | 4; readonly size: string },
  write: string,
  place: Place,
): string {
  const head = (size: string) =>
    place.flexible
      ? `writer.uvarint(${size} + 1);`
      : `writer.int${8 * width}(${size});`;
  return unlessNull(
    `const size = ${size}; ${head("size")} ${write}`,
    head("-1"),
    place,
  );
}

function unlessNull(write: string, writeNull: string, place: Place): string {
  const orElse = place.nullable
    ? writeNull
    : rejection("it cannot be null", place);
  return `if (value !== null) { ${write} } else { ${orElse} }`;
}

/** An expression that throws. */
function rejection(reason: string, { program, path }: Place): string {
  return `${program.use(reject)}(${quote(path)}, ${quote(reason)})`;
}

function reject(path: string, reason: string): never {
  throw new EncodeError(`Cannot write ${path}: ${reason}`);
}

function stringSize(text: string, path: string): number {
  const size = utf8Size(text);
  if (size <= 0x7fff) return size;
  reject(path, `text of ${size} bytes, at most 32767 can be`);
}

function whole(value: number, path: string, min: number, max: number): number {
  if (value >= min && value <= max && Number.isInteger(value)) return value;
  reject(path, `${value} is no whole number from ${min} to ${max}`);
}
