// Converts between protobufjs messages and the JSON that SQL reads and writes. Fields without
// presence do not encode their zero value, so a NULL is read back as zero.

import type { Enum, Field, MapField, Type } from "protobufjs";
import {
  decodeUtf8,
  encodeBase64,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { decimalText } from "../../values/decimal.ts";
import { utcMs } from "../../../platform/base/iso_date.ts";
import { pad, preciseText } from "../../values/iso_time.ts";
import { quoted } from "../../values/json_text.ts";
import { within } from "../errors.ts";
import { isJsonMap } from "../exact_json.ts";
import libraries from "../libraries.cjs";
import {
  doubleJson,
  fromTwosComplement,
  memberLookup,
  mismatch,
  toBoolean,
  toBytes,
  toDecimal,
  toDouble,
  toFloat,
  toInteger,
  toText,
  toTwosComplement,
} from "../scalars.ts";
import { exactInteger, fieldColumn, itemColumn } from "../column_parts.ts";
import type { Column } from "../schema.ts";

type Message = Record<string, unknown>;

export const DECIMAL = "confluent.type.Decimal";
export const DATE = "google.type.Date";
export const TIME = "google.type.TimeOfDay";
export const TIMESTAMP = "google.protobuf.Timestamp";

const DAY_MS = 86_400_000;
const number = (value: unknown) => Number(String(value));

/** Messages that stand for one SQL value. */
const SPECIALS: Readonly<
  Record<
    string,
    {
      toJson(message: Message): string;
      /** With all digits, for a STRING column. */
      toText?(message: Message): string;
      toFields(value: unknown): Message;
    }
  >
> = {
  [TIMESTAMP]: {
    toText: ({ seconds, nanos }) =>
      preciseText(
        BigInt(String(seconds)) * 1_000_000_000n + BigInt(number(nanos)),
        9,
      ),
    toJson: ({ seconds, nanos }) =>
      String(number(seconds) * 1000 + Math.floor(number(nanos) / 1e6)),
    toFields(value) {
      const ms = toDouble(value, "sql");
      const seconds = Math.floor(ms / 1000);
      return { seconds, nanos: (ms - seconds * 1000) * 1e6 };
    },
  },
  [DATE]: {
    toJson: ({ year, month, day }) =>
      String((utcMs(number(year), number(month), number(day)) ?? 0) / DAY_MS),
    toFields(value) {
      const date = new Date(toDouble(value, "sql") * DAY_MS);
      return {
        year: date.getUTCFullYear(),
        month: date.getUTCMonth() + 1,
        day: date.getUTCDate(),
      };
    },
  },
  [TIME]: {
    toText: ({ hours, minutes, seconds, nanos }) =>
      `${
        [hours, minutes, seconds].map((part) => pad(number(part), 2)).join(":")
      }.${pad(number(nanos), 9).replace(/(000){1,2}$/, "")}`,
    toJson: ({ hours, minutes, seconds, nanos }) =>
      String(
        ((number(hours) * 60 + number(minutes)) * 60 + number(seconds)) * 1000 +
          Math.floor(number(nanos) / 1e6),
      ),
    toFields(value) {
      const ms = toDouble(value, "sql");
      return {
        hours: Math.floor(ms / 3_600_000),
        minutes: Math.floor(ms / 60_000) % 60,
        seconds: Math.floor(ms / 1000) % 60,
        nanos: (ms % 1000) * 1e6,
      };
    },
  },
  [DECIMAL]: {
    toJson({ value, scale }) {
      if (Math.abs(number(scale)) > 1000) {
        throw mismatch("a scale up to 1000", scale);
      }
      const unscaled = fromTwosComplement(value as Uint8Array);
      return number(scale) < 0
        ? `${unscaled}e${-number(scale)}`
        : decimalText(unscaled, number(scale));
    },
    toFields(value) {
      const { unscaled, scale } = toDecimal(value);
      return { value: toTwosComplement(unscaled), scale };
    },
  },
};

export function nameOf({ fullName }: Type | Enum): string {
  return fullName.slice(1);
}

export function isMessage(type: Type | Enum | null): type is Type {
  return type !== null && "fields" in type;
}

/** Whether a message only holds its field `value`: a wrapper, or a collection inside another. */
export function isWrapper(type: Type): boolean {
  return /^google\.protobuf\.(Bool|U?Int\d+|Float|Double|String|Bytes)Value$|\bConnectDefault\d+Holder$/
    .test(nameOf(type));
}

/** The entry type of a map that is written out as `repeated …Entry`; `null` for other fields. */
export function entryTypeOf({ repeated, resolvedType }: Field): Type | null {
  if (
    !repeated || !isMessage(resolvedType) ||
    !resolvedType.name.endsWith("Entry")
  ) return null;
  const [key, value, more] = resolvedType.fieldsArray;
  return key?.name === "key" && value?.name === "value" && !more &&
      !value.repeated
    ? resolvedType
    : null;
}

export function declaredFields(type: Type): Field[] {
  return type.fieldsArray.filter((field) => !field.declaringField);
}

/** @param reader The reader's version of the message. Fields are matched by number, and get its names. */
export function messageJson(
  type: Type,
  message: Message,
  column?: Column,
  reader: Type = type,
): string {
  const members: string[] = [];
  const add = (name: string, field: Field, from: Message, target: Field) => {
    try {
      members.push(
        `${quoted(name)}:${
          fieldJson(field, from, fieldColumn(column, name), target)
        }`,
      );
    } catch (error) {
      throw within(error, name);
    }
  };
  for (const field of declaredFields(type)) {
    const target = reader.fieldsById[field.id];
    if (target !== undefined) add(target.name, field, message, target);
    // A declared column may have the former name.
    const keepsName = target === undefined || !column?.isExact;
    if (keepsName && !Object.hasOwn(reader.fields, field.name)) {
      add(field.name, field, message, field);
    }
  }
  if (reader !== type && column?.isExact) {
    for (const field of declaredFields(reader)) {
      if (type.fieldsById[field.id] === undefined) {
        add(field.name, field, {}, field);
      }
    }
  }
  return `{${members.join(",")}}`;
}

function fieldJson(
  field: Field,
  message: Message,
  column?: Column,
  target: Field = field,
): string {
  const isSet = Object.hasOwn(message, field.name);
  const value = isSet ? message[field.name] : [];
  const entry = entryTypeOf(field);
  const items = itemColumn(column);
  if (entry !== null) {
    const inner = entryTypeOf(target)?.fields.value;
    const members = (value as Message[]).map((each) =>
      `${quoted(String(each.key))}:${
        fieldJson(entry.fields.value, each, items, inner)
      }`
    );
    return `{${members.join(",")}}`;
  }
  if (field.map) {
    const { keyType } = field as unknown as MapField;
    const { util } = libraries.protobufjs();
    const keyText = (key: string) =>
      keyType.endsWith("64")
        ? String(util.longFromKey(key, /^[uf]/.test(keyType)))
        : key;
    const members = Object.entries(value as Message).map(([key, item]) =>
      `${quoted(keyText(key))}:${valueJson(field, item, items, target)}`
    );
    return `{${members.join(",")}}`;
  }
  if (field.repeated || target.repeated && column?.type.kind === "ARRAY") {
    const all = field.repeated || !isSet ? value as unknown[] : [value];
    return `[${
      all.map((item) => valueJson(field, item, items, target)).join(",")
    }]`;
  }
  if (!isSet && isMessage(field.resolvedType)) return "null";
  if (!isSet && field.hasPresence && field.options?.default === undefined) {
    return "null";
  }
  const json = valueJson(
    field,
    isSet ? value : field.defaultValue,
    items,
    target,
  );
  return column?.isExact && column.type.kind === "ARRAY"
    ? `[${isSet ? json : ""}]`
    : json;
}

function valueJson(
  { type, resolvedType }: Field,
  value: unknown,
  column: Column | undefined,
  target: Field,
): string {
  const wanted = target.resolvedType;
  const kind = column?.type.kind;
  if (isMessage(resolvedType)) {
    const message = value as Message;
    if (isWrapper(resolvedType)) {
      return fieldJson(resolvedType.fields.value, message, column);
    }
    if (isFreeForm(resolvedType)) {
      return quoted(
        JSON.stringify(libraries.protoJson().toJson(resolvedType, message)),
      );
    }
    const name = nameOf(resolvedType);
    if (!Object.hasOwn(SPECIALS, name)) {
      return messageJson(
        resolvedType,
        message,
        column,
        isMessage(wanted) ? wanted : undefined,
      );
    }
    const { toJson, toText } = SPECIALS[name];
    return toText && column?.isExact && kind === "STRING"
      ? `"${toText(message)}"`
      : toJson(message);
  }
  const isNumber = kind === "INT" || kind === "BIGINT" || kind === "DECIMAL";
  if (
    isNumber && (resolvedType !== null || type === "bool") && wanted === null &&
    target.type !== "bool"
  ) {
    return String(Number(value));
  }
  const symbols = wanted === null || isMessage(wanted)
    ? null
    : wanted.valuesById;
  if (resolvedType !== null || symbols !== null && kind === "STRING") {
    return quoted(
      symbols?.[number(value)] ?? resolvedType?.valuesById[number(value)] ??
        String(value),
    );
  }
  if (type === "string" || type === "bytes") {
    const isText = kind === (target.type === "string" ? "STRING" : "BYTES")
      ? kind === "STRING"
      : type === "string";
    if (type === "string") {
      return isText
        ? quoted(value as string)
        : `"${encodeBase64(encodeUtf8(value as string))}"`;
    }
    const bytes = Uint8Array.from(value as Uint8Array);
    return isText ? quoted(decodeUtf8(bytes)) : `"${encodeBase64(bytes)}"`;
  }
  if (kind === "BOOLEAN" && target.type === "bool") {
    return String(number(value) !== 0 && value !== false);
  }
  return type === "float" || type === "double"
    ? doubleJson(value as number, "sql")
    : type.endsWith("64")
    ? exactInteger(String(value), column)
    : String(value);
}

/** Struct, Value and ListValue hold any JSON. SQL has them as a string of JSON. */
export function isFreeForm(type: Type): boolean {
  return /^google\.protobuf\.(Struct|Value|ListValue)$/.test(nameOf(type));
}

export function messageOfJson(type: Type, json: unknown): Message {
  if (!isJsonMap(json)) throw mismatch(`a message ${nameOf(type)}`, json);
  const lookUp = memberLookup(json, "sql");
  const message: Message = {};
  for (const field of declaredFields(type)) {
    const value = lookUp(field.name);
    if (value === undefined) continue;
    try {
      message[field.name] = fieldOfJson(field, value);
    } catch (error) {
      throw within(error, field.name);
    }
  }
  return message;
}

function fieldOfJson(field: Field, json: unknown): unknown {
  const entry = entryTypeOf(field);
  if (entry !== null || field.map) {
    if (!isJsonMap(json)) throw mismatch("an object", json);
    const entries = Object.entries(json);
    return entry !== null
      ? entries.map(([key, value]) => messageOfJson(entry, { key, value }))
      : Object.fromEntries(
        entries.map(([key, value]) => [key, valueOfJson(field, value)]),
      );
  }
  if (!field.repeated) return valueOfJson(field, json);
  if (!Array.isArray(json)) throw mismatch("an array", json);
  return json.map((item) => valueOfJson(field, item));
}

function valueOfJson(
  { type, resolvedType, typeDefault }: Field,
  json: unknown,
): unknown {
  if (isMessage(resolvedType)) {
    if (json === null) return {};
    if (isFreeForm(resolvedType)) {
      return libraries.protoJson().fromJson(
        resolvedType,
        JSON.parse(toText(json, "sql")),
      );
    }
    const name = nameOf(resolvedType);
    const fields = Object.hasOwn(SPECIALS, name)
      ? SPECIALS[name].toFields(json)
      : isWrapper(resolvedType)
      ? { value: json }
      : json;
    return messageOfJson(resolvedType, fields);
  }
  if (json === null) return typeDefault;
  if (resolvedType !== null) {
    if (Object.hasOwn(resolvedType.values, String(json))) {
      return resolvedType.values[String(json)];
    }
    throw mismatch(`a value of enum ${nameOf(resolvedType)}`, json);
  }
  if (type === "string") return toText(json, "sql");
  if (type === "bytes") return toBytes(json);
  if (type === "bool") return toBoolean(json, "sql");
  if (type === "float") return toFloat(json, "sql");
  if (type === "double") return toDouble(json, "sql");
  const bits = type.endsWith("64") ? 64 : 32;
  const integer = toInteger(json, {
    name: type,
    bits,
    isSigned: !/^[uf]/.test(type),
  }, "sql");
  return bits === 32 ? Number(integer) : {
    low: Number(BigInt.asIntN(32, integer)),
    high: Number(BigInt.asIntN(32, integer >> 32n)),
  };
}
