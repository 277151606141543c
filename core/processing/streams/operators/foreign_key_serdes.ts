// What the two sides of a foreign-key join write to each other.
//
//   request:  01 (81: no hash), instruction, hash of the left value, primary key,
//             int32 its partition
//   response: 00 (80: no hash), hash, right value if there is one
//   stored:   int32 size, foreign key, primary key → the request
//
// Source: KIP-213, KIP-775; what Kafka Streams writes, since version 3.1.

import { concatBytes } from "../../../platform/base/bytes.ts";
import { readInt32, writeInt32 } from "../../../platform/base/big_endian.ts";
import type { Serde } from "../serde.ts";
import { innerHooks } from "./inner_hooks.ts";

const HASH_BYTES = 16;
const PARTITION_BYTES = 4;
const NO_HASH = 0x80;
const QUESTION_VERSION = 1;
const NO_BYTES = new Uint8Array(0);

/** What the right side must do with a subscription. */
export const Instruction = {
  /** Delete the subscription; no response. */
  FORGET: 0,
  /** Delete the subscription, and respond with no value. */
  FORGET_AND_RESPOND: 1,
  /** Respond in any case. */
  RESPOND: 2,
  /** Respond if there is a value. */
  RESPOND_IF_MATCH: 3,
} as const;

/** A left row's subscription to the right row of its foreign key. */
export interface Question<K> {
  readonly instruction: number;
  /** The hash of the left value; `null` if it was deleted. */
  readonly hash: Uint8Array | null;
  readonly primaryKey: K;
  /** Where the response goes; `null` in subscriptions of old versions. */
  readonly partition: number | null;
}

/** The response for the value with this hash. */
export interface SubscriptionResponse<W> {
  readonly hash: Uint8Array | null;
  readonly value: W | null;
  readonly partition: number | null;
}

export function questionSerde<K>(key: Serde<K>): Serde<Question<K>> {
  return {
    ...innerHooks(key, questionSerde),
    encode({ instruction, hash, primaryKey, partition }, topic) {
      const flags = QUESTION_VERSION | (hash === null ? NO_HASH : 0);
      const partitionBytes = new Uint8Array(PARTITION_BYTES);
      writeInt32(partitionBytes, 0, partition ?? -1);
      return concatBytes([
        Uint8Array.of(flags, instruction),
        hash ?? NO_BYTES,
        key.encode(primaryKey, topic),
        partitionBytes,
      ]);
    },
    decode(bytes, topic) {
      const version = bytes[0] & ~NO_HASH;
      if (version > QUESTION_VERSION) {
        throw new TypeError(
          `expected version 0 or 1 of a subscription, got ${version}`,
        );
      }
      const hasHash = (bytes[0] & NO_HASH) === 0;
      const start = 2 + (hasHash ? HASH_BYTES : 0);
      const end = bytes.length - (version === 0 ? 0 : PARTITION_BYTES);
      return {
        instruction: bytes[1],
        hash: hasHash ? bytes.subarray(2, start) : null,
        primaryKey: key.decode(bytes.subarray(start, end), topic),
        partition: version === 0 ? null : readInt32(bytes, end),
      };
    },
  };
}

export function responseSerde<W>(
  value: Serde<W>,
): Serde<SubscriptionResponse<W>> {
  return {
    ...innerHooks(value, responseSerde),
    encode: (reply, topic) =>
      concatBytes([
        Uint8Array.of(reply.hash === null ? NO_HASH : 0),
        reply.hash ?? NO_BYTES,
        reply.value === null ? NO_BYTES : value.encode(reply.value, topic),
      ]),
    decode(bytes, topic) {
      const hasHash = (bytes[0] & NO_HASH) === 0;
      const start = 1 + (hasHash ? HASH_BYTES : 0);
      return {
        hash: hasHash ? bytes.subarray(1, start) : null,
        value: bytes.length > start
          ? value.decode(bytes.subarray(start), topic)
          : null,
        partition: null,
      };
    },
  };
}

/** The key prefix of all subscriptions to a foreign key. */
export function foreignPrefix(foreignKey: Uint8Array): Uint8Array {
  const size = new Uint8Array(4);
  writeInt32(size, 0, foreignKey.length);
  return concatBytes([size, foreignKey]);
}
