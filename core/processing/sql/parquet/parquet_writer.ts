// Encodes rows as one Parquet file, a row group at a time, with hyparquet-writer.

import { ROUNDED_ADVICE } from "../../values/rounded.ts";
import type { SchemaElement } from "hyparquet";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { parseNanos } from "../../values/iso_time.ts";
import {
  type Field,
  preciseDigits,
  type Row,
  type SqlType,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import { SqlError } from "../sql_error.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";

const GROUP_ROW_COUNT = 100_000;
/** The estimated memory of the rows that wait for their row group. */
const GROUP_MEMORY_BYTES = 6 * 1024 * 1024;

export interface Encoding {
  readonly elements: readonly SchemaElement[];
  /** Converts a value that is not NULL to what the library takes. */
  readonly convert: (value: Value) => unknown;
}

export class ParquetEncoder {
  readonly #bytes = new ByteWriter();
  readonly #writer: ParquetWriter;
  readonly #encodings: readonly Encoding[];
  #values: unknown[][];
  #memoryBytes = 0;

  /**
   * @param isUtc Whether TIMESTAMP columns are marked as instants.
   * @throws {SqlError} If Parquet cannot hold the columns.
   */
  constructor(private readonly columns: readonly Field[], isUtc: boolean) {
    const names = columns.map(({ name }) => name);
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    if (twice !== undefined) {
      throw new SqlError(
        `two columns are named ${twice}; Parquet needs an alias for one`,
      );
    }
    this.#encodings = columns.map((column) => encodingOf(column, isUtc));
    this.#values = columns.map(() => []);
    const schema = [
      { name: "root", num_children: columns.length },
      ...this.#encodings.flatMap(({ elements }) => elements),
    ];
    this.#writer = new ParquetWriter(
      { writer: this.#bytes, schema } as ConstructorParameters<
        typeof ParquetWriter
      >[0],
    );
  }

  /** The estimated memory of the rows that are not encoded yet. */
  get heldBytes(): number {
    return this.#memoryBytes;
  }

  /** @returns The next bytes of the file if a row group is complete. They are valid until the next call. */
  add(row: Row): Uint8Array | null {
    for (let index = 0; index < this.#values.length; index++) {
      this.#values[index].push(converted(this.#encodings[index], row[index]));
      this.#memoryBytes += memoryOf(row[index]);
    }
    if (
      this.#values[0].length < GROUP_ROW_COUNT &&
      this.#memoryBytes < GROUP_MEMORY_BYTES
    ) return null;
    this.#writeGroup();
    return this.#take();
  }

  /** The rest of the file. */
  finish(): Uint8Array {
    this.#writeGroup();
    this.#writer.finish();
    return this.#take();
  }

  #writeGroup(): void {
    const columnData = this.columns.map(({ name }, index) => ({
      name,
      data: this.#values[index],
      offsetIndex: false,
    }));
    this.#writer.write({ columnData, rowGroupSize: GROUP_ROW_COUNT });
    // The statistics stay to the end, and must not keep the buffers around their values.
    for (const { meta_data } of this.#writer.row_groups.at(-1)?.columns ?? []) {
      const statistics = meta_data?.statistics ?? {};
      for (const name of ["min_value", "max_value"] as const) {
        const value = statistics[name];
        if (value instanceof Uint8Array) statistics[name] = value.slice();
      }
    }
    this.#values = this.columns.map(() => []);
    this.#memoryBytes = 0;
  }

  #take(): Uint8Array {
    const bytes = this.#bytes.getBytes();
    this.#bytes.index = 0;
    return bytes;
  }
}

/** Faster than `parseNanos` for the form of a precise timestamp. */
function preciseNanos(text: string): bigint | null {
  const ms = text[19] === "." ? Date.parse(`${text.slice(0, 23)}Z`) : NaN;
  return Number.isNaN(ms)
    ? parseNanos(text)
    : BigInt(ms) * 1_000_000n + BigInt(Number(text.slice(23).padEnd(6, "0")));
}

/** Includes the copies that the library makes. A byte array has a large header. */
function memoryOf(value: Value): number {
  if (typeof value === "string" || value instanceof Uint8Array) {
    return 100 + value.length;
  }
  if (typeof value !== "object" || value === null) return 24;
  let sizeBytes = 50;
  for (const item of value as Iterable<Value>) sizeBytes += memoryOf(item);
  return sizeBytes;
}

function converted({ convert }: Encoding, value: Value): unknown {
  return value === null ? null : convert(value);
}

/** How a column is described and stored. */
export function encodingOf({ name, type }: Field, isUtc: boolean): Encoding {
  const own = { name, repetition_type: "OPTIONAL" } as const;
  const inner = (name: string, type: SqlType) =>
    encodingOf({ name, type }, isUtc);
  const scalar = (
    element: Partial<SchemaElement>,
    convert: Encoding["convert"] = (value) => value,
  ) => ({ elements: [{ ...own, ...element }], convert });
  const timestamp = (
    unit: "MILLIS" | "MICROS" | "NANOS",
    isAdjustedToUTC: boolean,
  ) => ({
    type: "INT64",
    logical_type: { type: "TIMESTAMP", unit, isAdjustedToUTC },
  } as const);
  switch (type.kind) {
    case "BOOLEAN":
    case "DOUBLE":
      return scalar({ type: type.kind });
    case "INT":
      return scalar({ type: "INT32" });
    case "BIGINT":
      return scalar({ type: "INT64" }, (value) => {
        if (typeof value === "bigint") return value;
        throw new SqlError(
          `column ${name}: Parquet cannot hold ${value} in a BIGINT; ${ROUNDED_ADVICE}`,
        );
      });
    case "BYTES":
      // The caller may reuse its memory before the row group is written.
      return scalar({ type: "BYTE_ARRAY" }, (bytes) => {
        const copy = newBytes((bytes as Uint8Array).length);
        copy.set(bytes as Uint8Array);
        return copy;
      });
    case "DATE":
      return scalar({ type: "INT32", converted_type: "DATE" });
    case "TIME":
      return scalar({
        type: "INT32",
        logical_type: { type: "TIME", unit: "MILLIS", isAdjustedToUTC: false },
      });
    case "TIMESTAMP":
      return scalar(timestamp("MILLIS", isUtc), (ms) => BigInt(ms as number));
    case "DECIMAL": {
      const { precision, scale } = type;
      const storage = precision <= 18 ? { type: "INT64" } as const : {
        type: "FIXED_LEN_BYTE_ARRAY",
        type_length: Math.ceil((precision * Math.log2(10) + 1) / 8),
      } as const;
      return scalar({
        ...storage,
        converted_type: "DECIMAL",
        precision,
        scale,
      });
    }
    case "STRING": {
      const digits = preciseDigits(type);
      if (digits === null) {
        return scalar({ type: "BYTE_ARRAY", converted_type: "UTF8" });
      }
      return scalar(
        timestamp(digits === 6 ? "MICROS" : "NANOS", type.time!.isUtc),
        (text) => {
          const nanos = preciseNanos(text as string);
          const count = nanos !== null && digits === 6 ? nanos / 1000n : nanos;
          if (count !== null && BigInt.asIntN(64, count) === count) {
            return count;
          }
          throw new SqlError(
            `column ${name}: Parquet cannot hold ${text} with ${digits} decimal places; CAST it to TIMESTAMP or STRING`,
          );
        },
      );
    }
    case "ARRAY": {
      const item = inner("element", type.item);
      return {
        elements: [{ ...own, converted_type: "LIST", num_children: 1 }, {
          name: "list",
          repetition_type: "REPEATED",
          num_children: 1,
        }, ...item.elements],
        convert: (items) =>
          (items as Value[]).map((each) => converted(item, each)),
      };
    }
    case "MAP": {
      const [key, value] = [inner("key", type.key), inner("value", type.value)];
      return {
        elements: [
          { ...own, converted_type: "MAP", num_children: 1 },
          { name: "key_value", repetition_type: "REPEATED", num_children: 2 },
          ...key.elements.with(0, {
            ...key.elements[0],
            repetition_type: "REQUIRED",
          }),
          ...value.elements,
        ],
        convert: (map) =>
          [...map as Map<Value, Value>].map(([k, v]) => ({
            key: converted(key, k),
            value: converted(value, v),
          })),
      };
    }
    case "STRUCT": {
      if (type.fields.length === 0) {
        throw new SqlError(
          `Parquet cannot hold ${name}, which is ${
            typeText(type)
          }; CAST it to STRING`,
        );
      }
      const names = type.fields.map(({ name, spelling }) => spelling ?? name);
      const parts = type.fields.map(({ type }, index) =>
        inner(names[index], type)
      );
      return {
        elements: [
          { ...own, num_children: parts.length },
          ...parts.flatMap(({ elements }) => elements),
        ],
        convert: (values) =>
          Object.fromEntries(
            parts.map((
              part,
              index,
            ) => [
              names[index],
              converted(part, (values as Value[])[index]),
            ]),
          ),
      };
    }
  }
}
