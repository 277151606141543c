// Checks a JSON or JavaScript value against an Avro type, and converts it to the datum that avsc
// encodes.

import { encodeLatin1 } from "../../../platform/base/bytes.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";
import { SchemaMismatchError, shortened, within } from "../errors.ts";
import { ExactNumber, isJsonMap, type JsonMap } from "../exact_json.ts";
import { VALUE_DEPTH_MAX } from "../limits.ts";
import {
  floatJson,
  isNumber,
  memberLookup,
  mismatch,
  toBoolean,
  toBytes,
  toDouble,
  toFloat,
  toInteger,
  toText,
} from "../scalars.ts";
import type { JsonStyle } from "../schema.ts";
import {
  type AvroField,
  type AvroType,
  fieldsOf,
  isLabeledUnion,
  kindOf,
  nameOf,
  shortNameOf,
  symbolsOf,
} from "./avro_types.ts";
import {
  decimalBytes,
  decimalTypeOf,
  parseTime,
  timeTypeOf,
} from "./logical_types.ts";

/** `avro` is Avro's JSON encoding, where bytes are Latin-1. So is a field's `default`, but its unions have no label. */
type Form = JsonStyle | "avro" | "default";

const INT = { name: "int", bits: 32, isSigned: true } as const;
const LONG = { name: "long", bits: 64, isSigned: true } as const;
/** Unions and defaults can multiply the work for a small value. */
const STEPS_MAX = 5_000_000;

const SCRATCH_BYTES = 16 * 1024;
/** Values are encoded here first, because allocating a buffer takes longer than encoding a small value. */
let scratch: Buffer | undefined;

function encodeDatum(type: AvroType, datum: unknown): Uint8Array {
  scratch ??= Buffer.from(new ArrayBuffer(SCRATCH_BYTES));
  const size = type.encode(datum, scratch);
  const bytes = newBytes(size < 0 ? SCRATCH_BYTES - size : size);
  if (size < 0) {
    type.encode(
      datum,
      Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
    );
  } else bytes.set(new Uint8Array(scratch.buffer, 0, size));
  return bytes;
}

export class AvroEncoder {
  readonly #fields = new Map<AvroType, readonly AvroField[]>();
  #steps = 0;
  /** Only in `defaultChecker`: the fields whose defaults are valid. */
  #checked: Set<AvroField> | null = null;

  /** Returns a function that checks a default without encoding it: nested defaults can double at each level. */
  static defaultChecker(): (field: AvroField) => void {
    const encoder = new AvroEncoder();
    encoder.#checked = new Set();
    return (field) =>
      void encoder.#datum(field.type, field.default, "default", 0);
  }

  encode(type: AvroType, value: unknown, form: Form): Uint8Array {
    this.#steps = 0;
    return encodeDatum(type, this.#datum(type, value, form, 0));
  }

  #datum(type: AvroType, value: unknown, form: Form, depth: number): unknown {
    if (depth > VALUE_DEPTH_MAX || ++this.#steps > STEPS_MAX) {
      throw new SchemaMismatchError(
        "the value is too deeply nested or too large",
      );
    }
    const style = form === "sql" ? form : "plain";
    switch (kindOf(type)) {
      case "null":
        if (value !== null) throw mismatch("null", value);
        return null;
      case "boolean":
        return toBoolean(value, style);
      case "int":
        if (typeof value === "number" && value === (value | 0)) return value;
        return Number(integerOf(type, value, form));
      case "long":
        return integerOf(type, value, form);
      case "float":
        return form === "default"
          ? toDouble(value, style)
          : toFloat(value, style);
      case "double":
        return toDouble(value, style);
      case "string":
        return wellFormed(toText(value, style), form);
      case "bytes":
      case "fixed":
        return Buffer.from(bytesOf(type, value, form));
      case "enum": {
        const symbols = symbolsOf(type);
        const index = symbols.indexOf(value as string);
        if (index >= 0) return type.symbols[index];
        throw mismatch(`one of ${shortened(symbols.join(", "))}`, value);
      }
      case "array":
        if (!Array.isArray(value)) throw mismatch("an array", value);
        return value.map((item, index) =>
          this.#member(index, type.itemsType, item, form, depth)
        );
      case "map":
        if (!isJsonMap(value)) throw mismatch("an object", value);
        return Object.fromEntries(
          (value instanceof Map ? [...value] : Object.entries(value)).map((
            [key, item],
          ) => [
            wellFormed(String(key), form),
            this.#member(key, type.valuesType, item, form, depth),
          ]),
        );
      case "record":
        if (value instanceof Map) {
          throw new SchemaMismatchError(
            `expected a record ${type.name}, got a Map`,
          );
        }
        if (!isJsonMap(value)) throw mismatch(`a record ${type.name}`, value);
        return this.#record(type, value, form, depth);
      case "union":
        return form === "sql"
          ? this.#sqlUnion(type, value, depth)
          : this.#union(type, value, form, depth);
    }
  }

  #member(
    step: string | number,
    type: AvroType,
    value: unknown,
    form: Form,
    depth: number,
  ): unknown {
    try {
      return this.#datum(type, value, form, depth + 1);
    } catch (error) {
      throw within(error, step);
    }
  }

  #record(type: AvroType, value: JsonMap, form: Form, depth: number): JsonMap {
    let fields = this.#fields.get(type);
    if (fields === undefined) this.#fields.set(type, fields = fieldsOf(type));
    const lookUp = memberLookup(value, form === "sql" ? form : "plain");
    const datum: Record<string, unknown> = {};
    const given = fields.map(({ name }) => lookUp(name));
    if (form === "plain" || form === "avro") {
      rejectUnknown(type, fields, value, given);
    }
    for (let index = 0; index < fields.length; index++) {
      const field = fields[index];
      const { name, key } = field;
      // In SQL, a missing value is a NULL, which takes precedence over the default.
      const usesDefault = given[index] === undefined &&
        field.default !== undefined &&
        !(form === "sql" && isNullable(field.type));
      if (usesDefault) {
        this.#steps++;
        if (this.#checked?.has(field)) continue;
        datum[key] = this.#member(
          name,
          field.type,
          field.default,
          "default",
          depth,
        );
        this.#checked?.add(field);
      } else if (given[index] !== undefined || isNullable(field.type)) {
        datum[key] = this.#member(
          name,
          field.type,
          given[index] ?? null,
          form,
          depth,
        );
      } else {
        throw new SchemaMismatchError(
          `is ${form === "sql" ? "NULL" : "missing"} and has no default`,
        ).within(name);
      }
    }
    return datum;
  }

  /** Accepts `{"branch": value}`, or a bare value, which goes to the first branch that fits. */
  #union(type: AvroType, value: unknown, form: Form, depth: number): unknown {
    if (value === null && isNullable(type)) return null;
    const branches = type.types.filter((branch) => kindOf(branch) !== "null");
    const bare = branches.map((branch) => [branch, value] as const)
      // "12" is a string, if the union has strings and numbers.
      .sort(([a], [b]) => rank(a, value, form) - rank(b, value, form));
    const labeled = form === "default" ? [] : labeledBranches(branches, value);
    // The order in which the decoder's own output is never ambiguous.
    const attempts = form === "avro" || isLabeledUnion(type)
      ? [...labeled, ...bare]
      : [...bare, ...labeled];
    let firstError: unknown;
    for (const [branch, inner] of attempts) {
      try {
        return { [branch.branchName]: this.#datum(branch, inner, form, depth) };
      } catch (error) {
        if (this.#steps > STEPS_MAX) throw error;
        firstError ??= error;
      }
    }
    if (branches.length === 1 || labeled.length > 0) throw firstError;
    const names = type.types.map(shortNameOf).join(", ");
    throw mismatch(`one of ${shortened(names)}`, value);
  }

  /** In SQL, a union of several types is a struct in which one field has a value. */
  #sqlUnion(type: AvroType, value: unknown, depth: number): unknown {
    const lookUp = isLabeledUnion(type) && isJsonMap(value)
      ? memberLookup(value, "sql")
      : () => value ?? undefined;
    for (const branch of type.types) {
      const inner = lookUp(shortNameOf(branch));
      if (inner === undefined || kindOf(branch) === "null") continue;
      return { [branch.branchName]: this.#datum(branch, inner, "sql", depth) };
    }
    if (isNullable(type)) return null;
    throw new SchemaMismatchError("is NULL, but the union has no null");
  }
}

/** avsc writes an unpaired surrogate as invalid UTF-8. SQL replaces it, as in its other formats. */
function wellFormed(text: string, form: Form): string {
  if (text.isWellFormed()) return text;
  if (form === "sql" || form === "default") return text.toWellFormed();
  throw mismatch("a string without unpaired surrogates", text);
}

/** Branches that may round a number come last, and float after double. */
function numberRank(branch: AvroType, value: unknown): number {
  const kind = kindOf(branch);
  if (kind !== "float" && kind !== "double") return 0;
  const text = value instanceof ExactNumber ? value.text : String(value);
  const double = Number(text);
  // A double holds any 15 digits.
  const fitsDouble = typeof value === "number" || text.length <= 15;
  if (kind === "double") return fitsDouble ? 0 : 1;
  const printed = Number(floatJson(Math.fround(double), "plain"));
  return fitsDouble && printed === double || !Number.isFinite(double) ? 0 : 2;
}

/** The branches of a union are tried from the lowest rank. */
function rank(branch: AvroType, value: unknown, form: Form): number {
  if (form === "plain" && isNumber(value)) return numberRank(branch, value);
  return typeof value === "string" && kindOf(branch) !== "string" &&
      kindOf(branch) !== "enum"
    ? 1
    : 0;
}

function labeledBranches(
  branches: readonly AvroType[],
  value: unknown,
): (readonly [AvroType, unknown])[] {
  const entries = isJsonMap(value) ? Object.entries(value) : [];
  if (entries.length !== 1) return [];
  const [[label, inner]] = entries;
  const branch = branches.find((each) => nameOf(each) === label) ??
    branches.find((each) => shortNameOf(each) === label);
  return branch === undefined ? [] : [[branch, inner]];
}

/** A misspelled optional field would otherwise be dropped silently. */
function rejectUnknown(
  type: AvroType,
  fields: readonly AvroField[],
  value: JsonMap,
  given: readonly unknown[],
): void {
  const names = Object.keys(value);
  if (names.length === given.filter((each) => each !== undefined).length) {
    return;
  }
  const unknown = names.find((name) =>
    value[name] !== undefined && !fields.some((field) => field.name === name)
  );
  if (unknown === undefined) return;
  throw new SchemaMismatchError(`is not a field of ${type.name}`)
    .within(unknown);
}

function isNullable(type: AvroType): boolean {
  return kindOf(type) === "null" ||
    (kindOf(type) === "union" && type.types.some(isNullable));
}

function integerOf(type: AvroType, value: unknown, form: Form): bigint {
  const isText = typeof value === "string";
  const time = form === "plain" && (isText || value instanceof Date)
    ? timeTypeOf(type)
    : null;
  if (time !== null && isText) value = parseTime(value as string, time);
  else if (time?.form === "timestamp") {
    value = parseTime((value as Date).toJSON() ?? "", time);
  } else if (isText && form === "default") throw mismatch("a number", value);
  const integer = kindOf(type) === "int" ? INT : LONG;
  return toInteger(value, integer, form === "sql" ? form : "plain");
}

function bytesOf(type: AvroType, value: unknown, form: Form): Uint8Array {
  const sizeBytes = kindOf(type) === "fixed" ? type.size : undefined;
  const decimal = decimalTypeOf(type);
  const isLatin1 = form === "default" || form === "avro";
  if (decimal !== null && !isLatin1) {
    return decimalBytes(value, decimal, sizeBytes, form);
  }
  if (form === "avro" && /[^\0-\xff]/.test(toText(value, "plain"))) {
    throw mismatch("bytes as characters up to \\u00ff", value);
  }
  const bytes = isLatin1
    ? encodeLatin1(toText(value, "plain"))
    : toBytes(value);
  if (bytes.length === (sizeBytes ?? bytes.length)) return bytes;
  throw new SchemaMismatchError(
    `expected ${sizeBytes} bytes, got ${bytes.length}`,
  );
}
