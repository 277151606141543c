// Checks Protobuf bytes against a message type and names the invalid field. protobufjs does not:
// it skips a field with the wrong wire type, and its errors give only a byte offset.
//
// Source: Protocol Buffers documentation, "Encoding".

import type {
  Field,
  MapField,
  Reader,
  ReflectionObject,
  Type,
} from "protobufjs";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { SchemaMismatchError, within } from "../errors.ts";
import libraries from "../libraries.cjs";
import { VALUE_DEPTH_MAX } from "../limits.ts";

const [VARINT, DELIMITED, START_GROUP, END_GROUP] = [0, 2, 3, 4];

const requiredFields = new WeakMap<Type, readonly Field[]>();

/**
 * Reads a message to the end of `reader`. Unknown fields are allowed, as in every Protobuf parser.
 *
 * @throws {SchemaMismatchError}
 */
export function checkMessage(type: Type, reader: Reader, depth = 0): void {
  if (depth > VALUE_DEPTH_MAX) {
    throw new SchemaMismatchError(
      `the message is nested more than ${VALUE_DEPTH_MAX} levels deep`,
    );
  }
  const seen = new Set<Field>();
  while (reader.pos < reader.len) {
    const tag = orMismatch(() => reader.uint32());
    const [number, wireType] = [tag >>> 3, tag & 7];
    if (number === 0 || wireType === END_GROUP) {
      throw new SchemaMismatchError(`${tag} is not a valid field tag`);
    }
    const field = type.fieldsById[number] as Field | undefined;
    try {
      orMismatch(() => checkField(field, tag, reader, depth));
    } catch (error) {
      throw within(error, field?.name ?? `#${number}`);
    }
    if (field !== undefined) seen.add(field);
  }
  if (!requiredFields.has(type)) {
    requiredFields.set(type, type.fieldsArray.filter((each) => each.required));
  }
  const missing = requiredFields.get(type)!.find((each) => !seen.has(each));
  if (missing !== undefined) {
    throw new SchemaMismatchError("is required").within(missing.name);
  }
}

function checkField(
  field: Field | undefined,
  tag: number,
  reader: Reader,
  depth: number,
): void {
  const wireType = tag & 7;
  if (field === undefined || (field.delimited && wireType === START_GROUP)) {
    reader.skipType(wireType, depth, tag >>> 3);
    return;
  }
  const { type, resolvedType } = field.resolve();
  const checkOne = (from: Reader, found: number) =>
    checkValue(type, resolvedType, from, found, depth);
  const expected = wireTypeOf(type, resolvedType);
  if (field.map) {
    expectWireType("a map entry", DELIMITED, wireType);
    const entry = inner(reader);
    while (entry.pos < entry.len) {
      const tag = entry.uint32();
      if (tag >>> 3 === 1) {
        const { keyType } = field as unknown as MapField;
        checkValue(keyType, null, entry, tag & 7, depth);
      } else if (tag >>> 3 === 2) checkOne(entry, tag & 7);
      else entry.skipType(tag & 7, depth, tag >>> 3);
    }
  } else if (
    field.repeated && expected !== DELIMITED && wireType === DELIMITED
  ) {
    const packed = inner(reader);
    while (packed.pos < packed.len) packed.skipType(expected);
  } else checkOne(reader, wireType);
}

function checkValue(
  type: string,
  resolved: ReflectionObject | null,
  reader: Reader,
  wireType: number,
  depth: number,
): void {
  expectWireType(type, wireTypeOf(type, resolved), wireType);
  if (resolved instanceof libraries.protobufjs().Type) {
    checkMessage(resolved, inner(reader), depth + 1);
  } else if (type === "string") {
    const bytes = reader.bytes();
    orMismatch(() => decodeUtf8(bytes), "the string is not valid UTF-8");
  } else reader.skipType(wireType);
}

function wireTypeOf(type: string, resolved: ReflectionObject | null): number {
  const { Enum, types } = libraries.protobufjs();
  if (resolved !== null) return resolved instanceof Enum ? VARINT : DELIMITED;
  return types.basic[type as keyof typeof types.basic];
}

function expectWireType(what: string, expected: number, found: number): void {
  if (found === expected) return;
  throw new SchemaMismatchError(`expected ${what}, got wire type ${found}`);
}

function inner(reader: Reader): Reader {
  return libraries.protobufjs().Reader.create(reader.bytes());
}

/** Converts the errors of protobufjs's reader. */
export function orMismatch<T>(
  read: () => T,
  reason = "the data is truncated or corrupt",
): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof SchemaMismatchError
      ? error
      : new SchemaMismatchError(reason);
  }
}
