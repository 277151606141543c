// Stateless stream operators.

import type { Fn } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Context, Processor } from "../processor.ts";
import { settled } from "./settled.ts";

type Make<K, V, K2, V2> = () => Processor<K, V, K2, V2>;

/** A processor of one function. */
function stateless<K, V, K2, V2>(
  use: (record: Message<K, V>, context: Context<K2, V2>) => void,
): Make<K, V, K2, V2> {
  return () => {
    let context: Context<K2, V2>;
    return {
      init(given) {
        context = given;
      },
      process: (record) => use(record, context),
    };
  };
}

/** Forwards all records. */
export function passThrough<K, V>(): Make<K, V, K, V> {
  return stateless((record, context) => context.forward(record));
}

/** Forwards the records whose test has the wanted result. */
export function filter<K, V>(
  test: Fn<K, V, boolean>,
  wanted = true,
): Make<K, V, K, V> {
  return stateless((record, context) => {
    if (Boolean(settled(test(record.value, record.key))) === wanted) {
      context.forward(record);
    }
  });
}

export function withoutNullKeys<K, V>(): Make<K, V, K, V> {
  return () => {
    let context: OperatorContext<K, V>;
    return {
      init(given: OperatorContext<K, V>) {
        context = given;
      },
      process(record) {
        if (record.key === null) context.reportDrop("nullKey");
        else context.forward(record);
      },
    };
  };
}

export function map<K, V, K2, V2>(
  to: Fn<K, V, readonly [K2, V2]>,
): Make<K, V, K2, V2> {
  return stateless((record, context) => {
    const pair = pairOf(settled(to(record.value, record.key)));
    context.forward(withPair(record, pair));
  });
}

export function mapValues<K, V, V2>(to: Fn<K, V, V2>): Make<K, V, K, V2> {
  return stateless((record, context) => {
    const { key, timestampMs, headers } = record;
    const value = settled(to(record.value, key));
    context.forward({ key, value, timestampMs, headers });
  });
}

export function flatMap<K, V, K2, V2>(
  to: Fn<K, V, Iterable<readonly [K2, V2]>>,
): Make<K, V, K2, V2> {
  return stateless((record, context) => {
    for (const pair of settled(to(record.value, record.key))) {
      context.forward(withPair(record, pairOf(pair)));
    }
  });
}

export function flatMapValues<K, V, V2>(
  to: Fn<K, V, Iterable<V2>>,
): Make<K, V, K, V2> {
  return stateless((record, context) => {
    const { key, timestampMs, headers } = record;
    for (const item of settled(to(record.value, key))) {
      context.forward({ key, value: settled(item), timestampMs, headers });
    }
  });
}

export function selectKey<K, V, K2>(to: Fn<K, V, K2>): Make<K, V, K2, V> {
  return stateless((record, context) => {
    const { value, timestampMs, headers } = record;
    const key = settled(to(value, record.key));
    context.forward({ key, value, timestampMs, headers });
  });
}

export function peek<K, V>(use: Fn<K, V, void>): Make<K, V, K, V> {
  return stateless((record, context) => {
    settled(use(record.value, record.key));
    context.forward(record);
  });
}

export function forEach<K, V>(use: Fn<K, V, void>): Make<K, V, K, V> {
  return stateless((record) => {
    settled(use(record.value, record.key));
  });
}

/** Forwards each record to the first child whose test is true. */
export function branch<K, V>(
  branches: readonly { child: string; test: Fn<K, V, boolean> }[],
): Make<K, V, K, V> {
  return stateless((record, context) => {
    const { value, key } = record;
    const taken = branches.find(({ test }) => settled(test(value, key)));
    if (taken !== undefined) context.forward(record, taken.child);
  });
}

function withPair<K2, V2>(
  { timestampMs, headers }: Message<unknown, unknown>,
  [key, value]: readonly [K2, V2],
): Message<K2, V2> {
  return { key, value, timestampMs, headers };
}

function pairOf<K, V>(pair: readonly [K, V]): readonly [K, V] {
  if (Array.isArray(pair) && pair.length === 2) {
    return [settled(pair[0]), settled(pair[1])];
  }
  throw new TypeError(
    `expected a key and a value as [key, value], got ${JSON.stringify(pair)}`,
  );
}
