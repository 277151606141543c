// A store's values in their three forms: as operators have them, as caches hold them, as
// bytes in tables.
//
// In a table, a value is prefixed by the timestamp of the record that set it, if the
// store has timestamps; changelogs use the record's own timestamp instead. A cache
// holds immutable values as they are, so that they are encoded only once, at the
// commit, and all others as bytes.

import { readInt64, writeInt64 } from "../../../platform/base/big_endian.ts";
import { newBytes } from "../../../platform/base/new_bytes.ts";
import { settled } from "../operators/settled.ts";
import type { Serde } from "../serde.ts";
import type { Stamped } from "./store_context.ts";

const TIME_BYTES = 8;

/** How a store converts its values. */
export class ValueFormat<V> {
  readonly #serde: Serde<V>;
  readonly #topic: string;
  readonly #hasTimes: boolean;

  constructor(serde: Serde<V>, topic: string, hasTimes: boolean) {
    this.#serde = serde;
    this.#topic = topic;
    this.#hasTimes = hasTimes;
  }

  encode(value: V): Uint8Array {
    return settled(this.#serde.encode(value, this.#topic));
  }

  /** An encoded value as it is stored in a table. */
  wrap(value: Uint8Array, timestampMs: number): Uint8Array {
    if (!this.#hasTimes) return value;
    const bytes = newBytes(TIME_BYTES + value.length);
    writeInt64(bytes, 0, timestampMs);
    bytes.set(value, TIME_BYTES);
    return bytes;
  }

  /** Reads a value from a table; its timestamp is -1 in a store without timestamps. */
  unwrap(bytes: Uint8Array): Stamped<V> {
    const value = this.#hasTimes ? bytes.subarray(TIME_BYTES) : bytes;
    return {
      value: settled(this.#serde.decode(value, this.#topic)),
      timestampMs: this.#hasTimes ? readInt64(bytes, 0) : -1,
    };
  }

  /** A copy that is unaffected when a program mutates the value. */
  copy(value: V): V {
    return this.#serde.isImmutable || value === null
      ? value
      : settled(this.#serde.decode(this.encode(value), this.#topic));
  }

  /** A value as a cache holds it. */
  hold(value: V): unknown {
    return this.#serde.isImmutable ? value : this.encode(value);
  }

  release(held: unknown): V {
    return this.#serde.isImmutable
      ? held as V
      : settled(this.#serde.decode(held as Uint8Array, this.#topic));
  }
}
