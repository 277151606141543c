// A read-only view that combines the same-named stores of several tasks. Each key is in
// one of them.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";

type Functions = Record<string, (...given: unknown[]) => unknown>;
type Results = readonly (() => unknown)[];

function firstFound(responses: Results): unknown {
  for (const respond of responses) {
    const found = respond();
    if (found !== null) return found;
  }
  return null;
}

function listed(responses: Results): unknown[] {
  return responses.flatMap((respond) => respond());
}

/** Read lazily, because a store may be larger than memory. */
function* chained(responses: Results): IterableIterator<unknown> {
  for (const respond of responses) yield* respond() as Iterable<unknown>;
}

/** How the results of the tasks are combined. */
const READS = {
  get: firstFound,
  entry: firstFound,
  entryAsOf: firstFound,
  windows: listed,
  sessions: listed,
  range: chained,
  entries: chained,
  all: chained,
  ended: chained,
};
const CHANGES = ["put", "putIfAbsent", "delete"];

/** @param storesNow Returns at least one store; called each time, since tasks come and go. */
export function storeView<S>(
  name: string,
  storesNow: () => readonly object[],
): S {
  const view: Functions = {};
  const [first] = storesNow();
  for (const [read, join] of Object.entries(READS)) {
    if (!(read in first)) continue;
    view[read] = (...given) =>
      join(
        storesNow().map((store) => () => (store as Functions)[read](...given)),
      );
  }
  for (const change of CHANGES) {
    view[change] = () => {
      throw new KafkaError(
        "INVALID_REQUEST",
        `Store ${name} is read-only outside of processors`,
      );
    };
  }
  return view as S;
}
