// Parses Avro schemas with avsc, and keeps the attributes that avsc drops.
//
// Source: Apache Avro 1.12 Specification.

import { SchemaError } from "../errors.ts";
import { isJsonMap, type JsonMap } from "../exact_json.ts";
import libraries from "../libraries.cjs";
import {
  type ParseOptions,
  parseSchemaJson,
  type SchemaSource,
} from "../schema.ts";
import { withoutComments } from "../protobuf/proto_files.ts";
import { AVRO_NAME_LENGTH_MAX } from "../limits.ts";

export type AvroKind =
  | ("null" | "boolean" | "int" | "long" | "float" | "double")
  | ("bytes" | "string" | "record" | "enum" | "array" | "map")
  | ("fixed" | "union");

/** An avsc `Type`. Each member exists only for the kinds that have it. */
export interface AvroType {
  readonly typeName: string;
  /** The full name of a record, enum or fixed, escaped; see `nameOf`. */
  readonly name?: string;
  readonly aliases?: readonly string[];
  /** The key that stands for this type in a value of a union. */
  readonly branchName: string;
  readonly fields: readonly { name: string; type: AvroType }[];
  readonly types: readonly AvroType[];
  readonly _branchIndices: Readonly<Record<string, number>>;
  readonly itemsType: AvroType;
  readonly valuesType: AvroType;
  readonly symbols: readonly string[];
  readonly size: number;
  /** @returns The size; if the target is too small, the missing bytes as a negative number. */
  encode(datum: unknown, target: Buffer): number;
}

export interface AvroField {
  readonly name: string;
  /** The field's name in the values that avsc encodes. */
  readonly key: string;
  readonly type: AvroType;
  readonly aliases: readonly string[];
  /** As JSON; `undefined` if the field has none. */
  readonly default: unknown;
}

interface HookOptions {
  readonly registry: Record<string, AvroType>;
  namespace?: string;
}

interface Avsc {
  Type: { forSchema(schema: unknown, options: HookOptions): AvroType };
  builtins: { LongType: { __with(methods: object): AvroType } };
}

const NAME = /^[A-Za-z_]\w*$/;
const PRIMITIVE = /^(null|boolean|int|long|float|double|bytes|string)$/;
const NAMED = ["record", "error", "enum", "fixed"];
const DEFINITIONS = [...NAMED, "array", "map"];

const attributes = new WeakMap<AvroType, JsonMap>();

/** Other libraries accept names that avsc rejects, such as a namespace with a hyphen. */
function escaped(name: string): string {
  return name.replaceAll(
    /[^\w.]|(?<=^|\.)\d|(?<=\.)\.|_(?=x\d+_)/g,
    (char) => `_x${char.charCodeAt(0)}_`,
  );
}

/** The full name of a type as its schema spells it, or its kind if it has no name. */
export function nameOf(type: AvroType): string {
  return type.name?.replaceAll(
    /_x(\d+)_/g,
    (_, code) => String.fromCharCode(Number(code)),
  ) ?? kindOf(type);
}

export function kindOf({ typeName }: AvroType): AvroKind {
  if (typeName === "abstract:long") return "long";
  if (typeName === "union:wrapped") return "union";
  return typeName === "error" ? "record" : typeName as AvroKind;
}

/** The JSON object that defined a type. Empty for a union and for a bare primitive. */
export function attributesOf(type: AvroType): JsonMap {
  return attributes.get(type) ?? {};
}

export function fieldsOf(record: AvroType): AvroField[] {
  const declared = attributesOf(record).fields as readonly JsonMap[];
  return record.fields.map(({ name: key, type }, index) => ({
    name: declared[index].name as string,
    key,
    type,
    aliases: declared[index].aliases as string[] ?? [],
    default: declared[index].default,
  }));
}

export function symbolsOf(type: AvroType): readonly string[] {
  return attributesOf(type).symbols as string[];
}

/** A type's name without its namespace, or its kind if it has no name. */
export function shortNameOf(type: AvroType): string {
  return nameOf(type).replace(/^.*\./, "");
}

/** The branch of a union that has a `branchName`. */
export function branchNamed(
  union: AvroType,
  name: string,
): AvroType | undefined {
  return union.types[union._branchIndices[name]];
}

/** Whether a union has several branches besides null, so that a value must name its branch. */
export function isLabeledUnion({ types }: AvroType): boolean {
  return types.length > 2 ||
    types.filter((type) => kindOf(type) !== "null").length > 1;
}

/** Whether the names of two named types match for schema resolution. */
export function namesMatch(reader: AvroType, writer: AvroType): boolean {
  return shortNameOf(reader) === shortNameOf(writer) ||
    reader.aliases!.includes(writer.name!);
}

export const PROMOTIONS: { readonly [writer: string]: readonly AvroKind[] } = {
  int: ["long", "float", "double"],
  long: ["float", "double"],
  float: ["double"],
  string: ["bytes"],
  bytes: ["string"],
};

/** Returns the schema's type, and the records that its own text defines. */
export function parseAvroTypes(
  { text, references }: SchemaSource,
  { isStrict = false, isBounded = false }: ParseOptions,
): { readonly root: AvroType; readonly records: readonly AvroType[] } {
  const parser = new Parser(
    [...references.values()],
    isBounded ? AVRO_NAME_LENGTH_MAX : Infinity,
  );
  return parser.parseRoot(parseAvroJson(text), isStrict);
}

/** Apache Avro's Java parser allows comments. */
function parseAvroJson(text: string): unknown {
  return parseSchemaJson(/\/[/*]/.test(text) ? withoutComments(text) : text);
}

class Parser {
  readonly #avsc = libraries.avscTypes() as Avsc;
  readonly #registry: Record<string, AvroType> = Object.create(null);
  /** The schemas that the hook has already seen. */
  readonly #prepared = new WeakSet<object>();
  /** Referenced schemas that are not parsed yet, by the full names that they define. */
  readonly #referenced = new Map<string, unknown>();
  /** The names that are defined so far, by their last part. */
  readonly #fullNames = new Map<string, string[]>();
  #records: AvroType[] = [];
  #isStrict = false;

  constructor(
    references: readonly string[],
    private readonly nameLengthMax: number,
  ) {
    for (const text of new Set(references)) {
      const json = parseAvroJson(text);
      for (const name of definedNames(json, "")) {
        this.#referenced.set(name, json);
      }
    }
  }

  parseRoot(json: unknown, isStrict: boolean) {
    this.#isStrict = isStrict;
    return { root: this.#parse(json), records: this.#records };
  }

  #parse(json: unknown): AvroType {
    const options = {
      registry: this.#registry,
      wrapUnions: true,
      noAnonymousTypes: true,
      omitRecordMethods: true,
      typeHook: (schema: unknown, options: HookOptions) =>
        this.#hook(schema, options),
    };
    return this.#avsc.Type.forSchema(json, options);
  }

  /** Returns `undefined` to leave a schema to avsc. */
  #hook(schema: unknown, options: HookOptions): AvroType | undefined {
    if (typeof schema === "string") return this.#named(schema, options);
    if (Array.isArray(schema)) return undefined;
    if (!isJsonMap(schema) || schema.type === undefined) {
      throw new SchemaError('a schema is a name, a union or has a "type"');
    }
    if (this.#prepared.has(schema)) return undefined;
    const type = this.#define(schema, options);
    if (!attributes.has(type) && typeof schema.type === "string") {
      const isOwn = DEFINITIONS.includes(schema.type) || !type.name;
      if (isOwn) attributes.set(type, schema);
    }
    return type;
  }

  #define(schema: JsonMap, options: HookOptions): AvroType {
    const { forSchema } = this.#avsc.Type;
    const kind = schema.type;
    if (kind === "long") return this.#long();
    if (typeof kind !== "string") return forSchema(kind, options);
    const named = DEFINITIONS.includes(kind)
      ? undefined
      : this.#named(kind, options);
    if (named?.name !== undefined) return named;
    const prepared = NAMED.includes(kind)
      ? this.#prepareNamed(schema, options)
      : { type: kind, items: schema.items, values: schema.values };
    this.#prepared.add(prepared);
    const type = forSchema(prepared, options);
    if (kindOf(type) === "record") this.#records.push(type);
    return type;
  }

  /** Gives avsc neutral names for fields and symbols, because it compiles them into code. */
  #prepareNamed(schema: JsonMap, { namespace }: HookOptions): JsonMap {
    const name = fullNameOf(schema, namespace ?? "");
    if (name.length > this.nameLengthMax) {
      throw new SchemaError(
        `a full name is longer than ${this.nameLengthMax} characters`,
      );
    }
    const shortName = name.split(".").at(-1)!;
    if (!this.#fullNames.get(shortName)?.push(name)) {
      this.#fullNames.set(shortName, [name]);
    }
    const spelled = String(schema.name).includes(".") || !schema.namespace
      ? String(schema.name)
      : `${schema.namespace}.${schema.name}`;
    // Confluent's registry 7 accepts hyphens in a namespace, and Debezium generates them.
    if (
      this.#isStrict &&
      !spelled.replace(/^\./, "").split(".").map((part, index, { length }) =>
        index < length - 1 ? part.replaceAll("-", "_") : part
      ).every((part) => NAME.test(part))
    ) {
      throw new SchemaError(`invalid name: ${spelled}`);
    }
    // Earlier versions of SQL generated schemas that define one name twice.
    if (!this.#isStrict) delete this.#registry[name];
    const common = {
      type: schema.type,
      name,
      namespace: name.slice(0, Math.max(0, name.lastIndexOf("."))),
      aliases: stringsOf(schema.aliases ?? [], `the aliases of ${name}`).map(
        escaped,
      ),
    };
    if (schema.type === "fixed") return { ...common, size: schema.size };
    if (schema.type === "enum") {
      const symbols = stringsOf(schema.symbols, `the symbols of ${name}`);
      this.#checkNames(symbols, `enum ${name}`, "symbol");
      const fallback = schema.default as string | undefined;
      if (
        this.#isStrict && fallback !== undefined && !symbols.includes(fallback)
      ) {
        throw new SchemaError(`the default of enum ${name} is not a symbol`);
      }
      return { ...common, symbols: symbols.map((_, index) => `s${index}`) };
    }
    const { fields } = schema;
    if (!Array.isArray(fields) || !fields.every(isJsonMap)) {
      throw new SchemaError(`record ${name} needs an array of "fields"`);
    }
    this.#checkNames(
      stringsOf(
        fields.map((field) => field.name),
        `the field names of ${name}`,
      ),
      `record ${name}`,
      "field",
    );
    return {
      ...common,
      fields: fields.map(({ name: field, type, aliases, order }, index) => {
        stringsOf(aliases ?? [], `the aliases of ${name}.${field}`);
        if (type === undefined) {
          throw new SchemaError(`field ${name}.${field} has no "type"`);
        }
        return {
          name: `f${index}`,
          type,
          order: this.#isStrict ? order : undefined,
        };
      }),
    };
  }

  #checkNames(names: readonly string[], owner: string, what: string): void {
    const seen = new Set<string>();
    for (const name of names) {
      if (this.#isStrict && !NAME.test(name)) {
        throw new SchemaError(`${owner} has an invalid ${what} name: ${name}`);
      }
      if (seen.has(name)) {
        throw new SchemaError(`${owner} has the ${what} ${name} twice`);
      }
      seen.add(name);
    }
  }

  /** Like Apache Avro's Java parser, this falls back to the null namespace. */
  #named(given: string, { namespace }: HookOptions): AvroType | undefined {
    const name = escaped(given);
    if (name === "long") return this.#long();
    const isShort = !name.includes(".") && namespace;
    for (const full of isShort ? [`${namespace}.${name}`, name] : [name]) {
      if (!this.#registry[full] && this.#referenced.has(full)) {
        this.#parseReferenced(this.#referenced.get(full));
      }
      if (this.#registry[full]?.name) return this.#registry[full];
    }
    if (this.#isStrict || PRIMITIVE.test(name)) return undefined;
    // Earlier versions of kq ignored namespaces.
    const full = this.#fullNames.get(name.split(".").at(-1)!)?.find((each) =>
      each.endsWith(`.${name}`)
    );
    return full === undefined ? undefined : this.#registry[full];
  }

  #parseReferenced(json: unknown): void {
    for (const [name, other] of this.#referenced) {
      if (other === json) this.#referenced.delete(name);
    }
    const [isStrict, records] = [this.#isStrict, this.#records];
    [this.#isStrict, this.#records] = [false, []];
    this.#parse(json);
    [this.#isStrict, this.#records] = [isStrict, records];
  }

  /** A `long` whose values are bigints. avsc's own cannot hold more than 53 bits. */
  #long(): AvroType {
    // avsc copies each value out of these bytes at once.
    const view = new DataView(new ArrayBuffer(8)),
      bytes = Buffer.from(view.buffer);
    return this.#avsc.builtins.LongType.__with({
      toBuffer(value: bigint) {
        view.setBigInt64(0, value, true);
        return bytes;
      },
      fromBuffer: (bytes: Buffer) => bytes.readBigInt64LE(),
      toJSON: Number,
      fromJSON: BigInt,
      isValid: (value: unknown) => typeof value === "bigint",
      compare: (a: bigint, b: bigint) => Math.sign(Number(a - b)),
    });
  }
}

function stringsOf(value: unknown, what: string): string[] {
  if (Array.isArray(value) && value.every((item) => typeof item === "string")) {
    return value;
  }
  throw new SchemaError(`${what} must be a list of strings`);
}

function fullNameOf({ type, name, namespace }: JsonMap, outer: string): string {
  if (typeof name !== "string") {
    throw new SchemaError(`a type "${type}" needs a "name"`);
  }
  const own = namespace === undefined
    ? outer
    : escaped(String(namespace ?? ""));
  return name.includes(".") || own === ""
    ? escaped(name)
    : `${own}.${escaped(name)}`;
}

function* definedNames(json: unknown, namespace: string): Generator<string> {
  if (Array.isArray(json)) {
    for (const item of json) yield* definedNames(item, namespace);
  }
  if (!isJsonMap(json)) return;
  if (NAMED.includes(json.type as string)) {
    const name = fullNameOf(json, namespace);
    namespace = name.slice(0, Math.max(0, name.lastIndexOf(".")));
    yield name;
  }
  const fields = Array.isArray(json.fields) ? json.fields : [];
  yield* definedNames(
    [json.type, json.items, json.values, fields.map((field) => field?.type)],
    namespace,
  );
}
