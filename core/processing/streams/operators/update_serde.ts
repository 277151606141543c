// Changes of a table in repartition topics:
//
//   new value, 1 · old value, 0 · zigzag varint size of the new value, both, 2
//   3 to 5: the same with a byte before the last one that says whether it is the latest
//
// Source: what Kafka Streams writes, since version 3.5.

import { concatBytes } from "../../../platform/base/bytes.ts";
import {
  VarintCursor,
  varintSize,
  writeVarint,
} from "../../../platform/base/varint.ts";
import type { Serde } from "../serde.ts";
import type { Update } from "./update.ts";
import { innerHooks } from "./inner_hooks.ts";

const OLD = 0;
const NEW = 1;
const BOTH = 2;
const WITH_LATEST = 3;

/** A serde of changes, built from the serde of the values. */
export function updateSerde<V>(inner: Serde<V>): Serde<Update<V>> {
  return {
    ...innerHooks(inner, updateSerde),
    encode({ value, old }, topic) {
      if (value === null && old === null) {
        throw new TypeError("expected a change, got neither value");
      }
      if (value === null) {
        return concatBytes([inner.encode(old!, topic), Uint8Array.of(OLD)]);
      }
      const bytes = inner.encode(value, topic);
      if (old === null) return concatBytes([bytes, Uint8Array.of(NEW)]);
      const size = new Uint8Array(varintSize(bytes.length));
      writeVarint(size, 0, bytes.length);
      const oldBytes = inner.encode(old, topic);
      return concatBytes([size, bytes, oldBytes, Uint8Array.of(BOTH)]);
    },
    decode(bytes, topic) {
      const flag = bytes[bytes.length - 1];
      const hasLatest = flag >= WITH_LATEST;
      const end = bytes.length - (hasLatest ? 2 : 1);
      const isLatest = !hasLatest || bytes[end] === 1;
      const decode = (from: number, to: number) =>
        inner.decode(bytes.subarray(from, to), topic);
      const kind = hasLatest ? flag - WITH_LATEST : flag;
      if (kind === OLD) return { value: null, old: decode(0, end), isLatest };
      if (kind === NEW) return { value: decode(0, end), old: null, isLatest };
      if (kind !== BOTH) {
        throw new TypeError(
          `expected a change of a table, got one that ends with ${flag}`,
        );
      }
      const cursor = new VarintCursor(bytes, 0, end);
      const size = cursor.varint();
      const { position } = cursor;
      return {
        value: decode(position, position + size),
        old: decode(position + size, end),
        isLatest,
      };
    },
  };
}
