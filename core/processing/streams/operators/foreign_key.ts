// Joins the rows of a table with those of another that they name by a foreign key.
//
// The rows are in different partitions, so the left row's task subscribes to the right
// row's task through one topic and gets the response through another. The right side
// stores its subscribers and responds again whenever its row changes.
//
// Source: KIP-213.

import { bytesEqual, concatBytes } from "../../../platform/base/bytes.ts";
import type { Joiner } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { Serde } from "../serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import {
  foreignPrefix,
  Instruction,
  type Question,
  type SubscriptionResponse,
} from "./foreign_key_serdes.ts";
import { murmur3 } from "./murmur3.ts";
import { settled } from "./settled.ts";
import type { Update } from "./update.ts";
import type { ValueGetter, ValueSource } from "./value_source.ts";

/** The configuration that both sides of a join share. */
export interface ForeignJoin<K, V, F, W, O> {
  readonly isLeft: boolean;
  readonly on: (value: V) => F | null;
  readonly join: Joiner<K, V, W | null, O>;
  readonly key: Serde<K>;
  readonly value: Serde<V>;
  readonly foreignKey: Serde<F>;
  /** The store in which the right side keeps its subscriptions. */
  readonly questions: string;
}

/** State that is decided while other operators are added. */
export interface ForeignJoinState {
  /** Whether this side's table is versioned. */
  isVersioned: boolean;
}

/** Sends a subscription for each change of the left table. */
export function askForeign<K, V, F, W, O>(
  { isLeft, on, value: valueSerde, foreignKey }: ForeignJoin<K, V, F, W, O>,
  state: ForeignJoinState,
): () => Processor<K, Update<V>, F | null, Question<K>> {
  const isSame = (a: F, b: F) =>
    a === b || bytesEqual(foreignKey.encode(a, ""), foreignKey.encode(b, ""));
  const foreignOf = (value: V | null) =>
    value === null ? null : settled(on(value));

  return () => {
    let context: OperatorContext<F | null, Question<K>>;
    return {
      init(given: OperatorContext<F | null, Question<K>>) {
        context = given;
      },
      process(record: Message<K, Update<V>>) {
        const { key: primaryKey, value: change, timestampMs, headers } = record;
        const { value, old, isLatest } = change;
        if (state.isVersioned && !isLatest) return context.drop("late");
        if (value === null && old === null) return;
        const hash = value === null
          ? null
          : murmur3(valueSerde.encode(value, ""));
        const ask = (key: F | null, instruction: number) => {
          const { partition } = context;
          const question = { instruction, hash, primaryKey, partition };
          context.forward({ key, value: question, timestampMs, headers });
        };
        const [next, last] = [foreignOf(value), foreignOf(old)];
        const isMoved = last !== null && (next === null || !isSame(next, last));
        if (isLeft) {
          if (isMoved) ask(last, Instruction.FORGET);
          ask(next, Instruction.RESPOND);
        } else if (next === null) {
          if (last !== null) ask(last, Instruction.FORGET_AND_RESPOND);
        } else if (isMoved) {
          ask(last, Instruction.FORGET);
          ask(next, Instruction.RESPOND);
        } else ask(next, Instruction.RESPOND_IF_MATCH);
      },
    };
  };
}

/** A subscription with its foreign key. */
interface Asked<K, F> {
  readonly foreignKey: F | null;
  readonly question: Question<K>;
}

/** Stores the subscription, and forwards it. */
export function receiveQuestion<K, V, F, W, O>(
  { key, foreignKey, questions }: ForeignJoin<K, V, F, W, O>,
): () => Processor<F | null, Question<K>, K, Asked<K, F>> {
  return () => {
    let context: OperatorContext<K, Asked<K, F>>;
    let store: KeyValueStore<Uint8Array, Question<K>>;
    return {
      init(given: OperatorContext<K, Asked<K, F>>) {
        context = given;
        store = given.store(questions);
      },
      process(record: Message<F | null, Question<K>>) {
        const { key: asked, value: question, timestampMs, headers } = record;
        const { instruction, primaryKey } = question;
        if (asked === null && instruction !== Instruction.RESPOND) {
          return context.drop("nullKey");
        }
        if (asked !== null) {
          const bytes = concatBytes([
            foreignPrefix(foreignKey.encode(asked, "")),
            key.encode(primaryKey, ""),
          ]);
          const isKept = instruction >= Instruction.RESPOND;
          store.put(bytes, isKept ? question : null, timestampMs);
        }
        const value = { foreignKey: asked, question };
        context.forward({ key: primaryKey, value, timestampMs, headers });
      },
    };
  };
}

/** Responds to a subscription from the right table. */
export function respondToSubscription<K, F, W>(
  rightValues: ValueSource<F, W>,
): () => Processor<K, Asked<K, F>, K, SubscriptionResponse<W>> {
  return () => {
    let context: OperatorContext<K, SubscriptionResponse<W>>;
    let values: ValueGetter<F, W>;
    return {
      init(given: OperatorContext<K, SubscriptionResponse<W>>) {
        context = given;
        values = rightValues.open(given);
      },
      process({ key, value: { foreignKey, question }, ...record }) {
        const { instruction, hash, partition } = question;
        if (instruction === Instruction.FORGET) return;
        const found = foreignKey === null ? null : values.get(foreignKey);
        if (found === null && instruction === Instruction.RESPOND_IF_MATCH) {
          return;
        }
        const isForgotten = instruction === Instruction.FORGET_AND_RESPOND;
        const value = isForgotten ? null : found?.value ?? null;
        context.forward({
          key,
          value: { hash, value, partition },
          timestampMs: Math.max(record.timestampMs, found?.timestampMs ?? -1),
          headers: record.headers,
        });
      },
    };
  };
}

/** Responds to all subscribers of a right row when it changes. */
export function resendResponse<K, V, F, W, O>(
  { foreignKey, questions }: ForeignJoin<K, V, F, W, O>,
  state: ForeignJoinState,
): () => Processor<F, Update<W>, K, SubscriptionResponse<W>> {
  return () => {
    let context: OperatorContext<K, SubscriptionResponse<W>>;
    let store: KeyValueStore<Uint8Array, Question<K>>;
    return {
      init(given: OperatorContext<K, SubscriptionResponse<W>>) {
        context = given;
        store = given.store(questions);
      },
      process({ key, value: { value, isLatest }, timestampMs, headers }) {
        if (key === null || state.isVersioned && !isLatest) {
          return context.drop(key === null ? "nullKey" : "late");
        }
        const prefix = foreignPrefix(foreignKey.encode(key, ""));
        for (const [bytes, question] of store.range(prefix)) {
          const start = bytes.subarray(0, prefix.length);
          if (!bytesEqual(start, prefix)) break;
          const { hash, partition, primaryKey } = question;
          const response = { hash, value, partition };
          context.forward({
            key: primaryKey,
            value: response,
            timestampMs,
            headers,
          });
        }
      },
    };
  };
}

/** Joins a response with the left row, if that is still the one that subscribed. */
export function resolveResponse<K, V, F, W, O>(
  { join, isLeft, value: valueSerde }: ForeignJoin<K, V, F, W, O>,
  lefts: ValueSource<K, V>,
): () => Processor<K, SubscriptionResponse<W>, K, O | null> {
  return () => {
    let context: OperatorContext<K, O | null>;
    let values: ValueGetter<K, V>;
    return {
      init(given: OperatorContext<K, O | null>) {
        context = given;
        values = lefts.open(given);
      },
      process({ key, value: reply, timestampMs, headers }) {
        const left = values.get(key)?.value ?? null;
        const hash = left === null
          ? null
          : murmur3(valueSerde.encode(left, ""));
        const isCurrent = hash === null || reply.hash === null
          ? hash === reply.hash
          : bytesEqual(hash, reply.hash);
        if (!isCurrent) return;
        const isDeleted = reply.value === null && (!isLeft || left === null);
        const value = isDeleted
          ? null
          : settled(join(left as V, reply.value, key));
        context.forward({ key, value, timestampMs, headers });
      },
    };
  };
}
