// KAFKA: one value as the serializers of Kafka's own clients write it.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { textBytes } from "../../values/text_bytes.ts";
import { type Field, typeText, type Value } from "../../values/sql_type.ts";
import { type Format, RecordError } from "./format.ts";

interface Codec {
  /** The size of every value; `null` if it varies. */
  readonly sizeBytes: number | null;
  read(bytes: Uint8Array): Value;
  write(value: Value): Uint8Array;
}

const viewOf = (bytes: Uint8Array) =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

function fixed(
  sizeBytes: number,
  read: (view: DataView) => Value,
  write: (view: DataView, value: Value) => void,
): Codec {
  return {
    sizeBytes,
    read: (bytes) => read(viewOf(bytes)),
    write(value) {
      const bytes = new Uint8Array(sizeBytes);
      write(viewOf(bytes), value);
      return bytes;
    },
  };
}

const codecs: { readonly [kind: string]: Codec } = {
  INT: fixed(
    4,
    (view) => view.getInt32(0),
    (view, value) => view.setInt32(0, value as number),
  ),
  BIGINT: fixed(
    8,
    (view) => view.getBigInt64(0),
    (view, value) => view.setBigInt64(0, value as bigint),
  ),
  DOUBLE: fixed(
    8,
    (view) => view.getFloat64(0),
    (view, value) => view.setFloat64(0, value as number),
  ),
  STRING: {
    sizeBytes: null,
    read: decodeUtf8,
    write: (value) => textBytes(value as string),
  },
  BYTES: {
    sizeBytes: null,
    read: (bytes) => bytes.slice(),
    write: (value) => value as Uint8Array,
  },
};

export const kafka: Format = {
  name: "KAFKA",
  forKeys: true,
  forValues: true,
  wraps: "never",
  whyNot(columns) {
    if (columns.length > 1) {
      const names = columns.map(({ name }) => name).join(", ");
      return `KAFKA holds one column, not ${names}; JSON holds several`;
    }
    const bad = columns.find(({ type }) => !Object.hasOwn(codecs, type.kind));
    return bad === undefined
      ? null
      : `${bad.name} is ${typeText(bad.type)}; KAFKA holds INTEGER, BIGINT, ` +
        "DOUBLE, STRING and BYTES";
  },
  reader([column]: readonly Field[]) {
    if (column === undefined) return { open() {}, read: () => null };
    const { sizeBytes, read } = codecs[column.type.kind];
    let bytes: Uint8Array;
    return {
      open(next) {
        if (sizeBytes !== null && next.length !== sizeBytes) {
          throw new RecordError(
            `${column.name} is ${
              typeText(column.type)
            }, which takes ${sizeBytes} bytes, not ${next.length}`,
          );
        }
        bytes = next;
      },
      read() {
        try {
          return read(bytes);
        } catch {
          throw new RecordError(`${column.name} is no UTF-8 text`);
        }
      },
    };
  },
  writer([column]: readonly Field[]) {
    const empty = new Uint8Array(0);
    if (column === undefined) return () => empty;
    const { write } = codecs[column.type.kind];
    return (row) => write(row[0]);
  },
};
