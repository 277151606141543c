// Infers column types from a sample of JSON values. Where values disagree, the most frequent kind wins.

import {
  eachField,
  eachItem,
  sliceText,
  stringValue,
} from "../../../processing/values/json_scan.ts";
import {
  type Column,
  COLUMN_COUNT_MAX,
  type ColumnType,
  JSON_TEXT,
  SCALARS,
} from "./columns.ts";
import { exactDouble } from "./exact_numbers.ts";

/** `long` is a number with too many digits for a BIGINT and for a DOUBLE. */
type Kind = "boolean" | "number" | "long" | "string" | "array" | "object";

/** Deeper values stay JSON. */
const DEPTH_MAX = 16;
/** An inner object with more names is a map, whose keys are data. It stays JSON. */
const INNER_FIELD_COUNT_MAX = 200;

export class JsonShape {
  readonly #counts = new Map<Kind, number>();
  #hasFraction = false;
  /** Whether one array has items of several kinds. */
  #isMixed = false;
  #item: JsonShape | null = null;
  readonly #fields = new Map<string, JsonShape>();

  constructor(private readonly depth = 0) {}

  /** @param bytes Valid JSON. @returns The value's kind. */
  add(bytes: Uint8Array, start: number, end: number): Kind | null {
    const kind = this.#kindOf(bytes, start, end);
    if (kind === null) return null;
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
    if (this.depth === DEPTH_MAX) return kind;
    if (kind === "object") {
      eachField(bytes, start, (nameAt, nameEnd, start, end) => {
        const name = stringValue(bytes, nameAt, nameEnd);
        if (!this.#fields.has(name)) {
          if (this.#fields.size >= 4 * COLUMN_COUNT_MAX) return;
          this.#fields.set(name, new JsonShape(this.depth + 1));
        }
        this.#fields.get(name)!.add(bytes, start, end);
      });
    } else if (kind === "array") {
      const item = this.#item ??= new JsonShape(this.depth + 1);
      let first: Kind | null = null;
      eachItem(bytes, start, (start, end) => {
        const kind = item.add(bytes, start, end);
        first ??= kind;
        item.#isMixed ||= kind !== null && kind !== first;
      });
    }
    return kind;
  }

  /** The fields of the objects, except those that have no type yet. */
  columns(known: readonly Column[]): Column[] {
    const types = new Map(known.map(({ field, type }) => [field, type]));
    return [...this.#fields].flatMap(([name, shape]) => {
      const type = shape.#type(types.get(name));
      return type === null ? [] : [{ name, field: name, type }];
    });
  }

  /** `null` if there were only nulls, empty arrays and empty objects. */
  #type(known: ColumnType | undefined): ColumnType | null {
    // An existing column gains the fields of its own kind, however rare that is in the sample.
    const kind = known === undefined
      ? [...this.#counts].sort((a, b) => b[1] - a[1])[0]?.[0]
      : known.kind === "STRUCT"
      ? "object"
      : known.kind === "ARRAY"
      ? "array"
      : undefined;
    if (kind === undefined) return null;
    const isFreeForm = this.#isMixed || kind === "long" ||
      this.#fields.size > INNER_FIELD_COUNT_MAX ||
      this.depth === DEPTH_MAX && (kind === "array" || kind === "object");
    if (isFreeForm && known === undefined) return JSON_TEXT;
    switch (kind) {
      case "boolean":
        return SCALARS.BOOLEAN;
      case "string":
        return SCALARS.STRING;
      case "array": {
        const inner = known?.kind === "ARRAY" ? known.item : undefined;
        const item = this.#item && this.#item.#type(inner);
        return item && { kind: "ARRAY", item };
      }
      case "object": {
        const fields = this.columns(
          known?.kind === "STRUCT" ? known.fields : [],
        );
        return fields.length === 0 ? null : { kind: "STRUCT", fields };
      }
      default:
        return this.#hasFraction ? SCALARS.DOUBLE : SCALARS.BIGINT;
    }
  }

  #kindOf(bytes: Uint8Array, start: number, end: number): Kind | null {
    switch (String.fromCharCode(bytes[start])) {
      case "n":
        return null;
      case "t":
      case "f":
        return "boolean";
      case '"':
        return "string";
      case "[":
        return "array";
      case "{":
        return "object";
    }
    const text = sliceText(bytes, start, end);
    if (/^-?\d{1,19}$/.test(text)) {
      const fits = text.length < 19 ||
        BigInt.asIntN(64, BigInt(text)) === BigInt(text);
      return fits ? "number" : "long";
    }
    if (exactDouble(text) === null) return "long";
    this.#hasFraction = true;
    return "number";
  }
}
