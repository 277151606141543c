// Topologies as data, so that kq and Kafka Streams can be given the same ones: a program
// is a list of operators, whose functions both sides know by name, and of inputs.
//
// clients/StreamsVectors.java reads the same programs.

import {
  type KGroupedStream,
  type KGroupedTable,
  type KStream,
  type KTable,
  type Processor,
  type Serde,
  serdes,
  streamsBuilder,
  type Topology,
  type Windowed,
} from "../../../core/processing/streams/mod.ts";
import type { KeyValueStore } from "../../../core/processing/streams/stores/key_value_store.ts";

/** `[topic, key, value, timestamp, header?]`, or `["@", milliseconds]` for the clock. */
export type Input =
  | readonly ["@", number]
  | readonly [string, string | null, string | null, number, string?];

/** An operator on earlier ones, referenced by index; its fields depend on its kind. */
export interface Operator {
  readonly op: string;
  readonly of?: number;
  readonly with?: number | readonly number[];
  readonly name?: string;
  readonly f?: string;
  readonly fk?: string;
  readonly kind?: string;
  readonly topic?: string;
  readonly topics?: readonly string[];
  readonly store?: string;
  readonly stored?: {
    readonly store?: string;
    readonly kind?: "versioned" | "memory";
    readonly retentionMs?: number;
    readonly cache?: boolean;
  };
  readonly branches?: readonly (readonly [string, string])[];
  // deno-lint-ignore no-explicit-any
  readonly windows?: any;
  readonly emit?: "close" | "update";
  readonly beforeMs?: number;
  readonly afterMs?: number;
  readonly graceMs?: number;
  readonly waitMs?: number;
  readonly maxRecords?: number;
}

/** A topology with its inputs. */
export interface Program {
  /** Bytes of the caches; 0 for none. */
  readonly cache: number;
  readonly optimize?: boolean;
  readonly ops: readonly Operator[];
  readonly inputs: readonly Input[];
}

// deno-lint-ignore no-explicit-any
type Any = any;

const TEXT_MAX = 12;

/** Any key or value as text, the same in both languages. */
export function textOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  const { key, startMs, endMs } = value as Windowed<unknown>;
  return `${textOf(key)}@${startMs}-${endMs}`;
}

const cut = (text: string) => text.slice(-TEXT_MAX);

const TESTS: Readonly<
  Record<string, (value: unknown, key: unknown) => boolean>
> = {
  even: (value) => textOf(value).length % 2 === 0,
  hasA: (value) => textOf(value).includes("a"),
  low: (_, key) => textOf(key) < "c",
  some: (value) => value !== null,
};

const MAPPERS: Readonly<
  Record<string, (value: unknown, key: unknown) => string | null>
> = {
  upper: (value) => textOf(value).toUpperCase(),
  more: (value) => cut(`${textOf(value)}x`),
  first: (value) => textOf(value).slice(0, 1),
  last: (value) => textOf(value).slice(-1),
  noB: (value) => textOf(value).includes("b") ? null : textOf(value),
  key: (_, key) => textOf(key),
  both: (value, key) => cut(textOf(key) + textOf(value)),
  value: (value) => value === null ? null : textOf(value),
};

function partsOf(value: unknown): string[] {
  return textOf(value).match(/..?/g) ?? [];
}

const join = (left: unknown, right: unknown) =>
  cut(`${textOf(left)}+${textOf(right)}`);
const add = (aggregate: unknown, value: unknown) =>
  cut(textOf(aggregate) + textOf(value));
const addUpper = (aggregate: unknown, value: unknown) =>
  cut(textOf(aggregate) + textOf(value).toUpperCase());
const plus = (aggregate: unknown, value: unknown) =>
  cut(`${textOf(aggregate)}+${textOf(value)}`);
const minus = (aggregate: unknown, value: unknown) =>
  cut(`${textOf(aggregate)}-${textOf(value)}`);

/** Forwards values that differ from the key's last value. */
function changed(name: string): () => Processor<Any, Any> {
  return () => {
    let context: Any;
    let store: KeyValueStore<string, string>;
    return {
      init(given) {
        context = given;
        store = given.store(name);
      },
      process(record) {
        const [key, value] = [textOf(record.key), textOf(record.value)];
        if (store.get(key) === value) return;
        store.put(key, value);
        context.forward({ ...record, key, value });
      },
    };
  };
}

/** Forwards each value twice. */
function doubled(): Processor<Any, Any> {
  let context: Any;
  return {
    init(given) {
      context = given;
    },
    process(record) {
      const value = textOf(record.value);
      context.forward({ ...record, value });
      context.forward({ ...record, value });
    },
  };
}

/** Counts by both clocks. */
function ticking(): Processor<Any, Any> {
  let context: Any;
  let seen = 0;
  return {
    init(given) {
      context = given;
      for (const [clock, ms] of [["stream", 10], ["wall", 700]] as const) {
        given.every(ms, clock, (timestampMs) =>
          context
            .forward({
              key: clock,
              value: `${seen}@${timestampMs}`,
              timestampMs,
            }));
      }
    },
    process(record) {
      seen++;
      const [key, value] = [textOf(record.key), textOf(record.value)];
      context.forward({ ...record, key, value });
    },
  };
}

/** An operator's result, and the serdes of its keys and values. */
interface Made {
  readonly thing: Any;
  readonly key: Serde<Any>;
  readonly value: Serde<Any>;
}

const TEXT = { key: serdes.string, value: serdes.string };

/** Builds the topology of a program. */
export function buildProgram(program: Program): Topology {
  const builder = streamsBuilder(TEXT);
  const made: Made[] = [];
  const push = (thing: Any, key: Serde<Any>, value: Serde<Any>) =>
    made.push({ thing, key, value });

  for (const op of program.ops) {
    const named = op.name === undefined ? {} : { name: op.name };
    if (op.of === undefined) {
      const options = { ...named, ...TEXT, ...op.stored };
      if (op.op === "stream") {
        push(builder.stream(op.topics!, { ...named, ...TEXT }), ...text());
      } else if (op.op === "table") {
        push(builder.table(op.topic!, options), ...text());
      } else if (op.op === "globalTable") {
        push(builder.globalTable(op.topic!, options), ...text());
      } else builder.store({ store: op.store!, of: "keyValue", ...TEXT });
      continue;
    }
    const from = made[op.of];
    const others = [op.with ?? []].flat().map((index) => made[index]);
    const { thing } = from;
    if ("flatMap" in thing) onStream(op, from, others, named, push);
    else if ("toStream" in thing) onTable(op, from, others, named, push);
    else if ("windowedBy" in thing) onGroup(op, from, others, named, push);
    else onGroupedTable(op, from, named, push);
  }
  return builder.build({ optimize: program.optimize });
}

const text = (): [
  Serde<string>,
  Serde<string>,
] => [serdes.string, serdes.string];

type Named = { readonly name?: string };
type Push = (thing: Any, key: Serde<Any>, value: Serde<Any>) => void;

function onStream(
  op: Operator,
  { thing, key, value }: Made,
  others: readonly Made[],
  named: Named,
  push: Push,
): void {
  const stream: KStream<Any, Any> = thing;
  const types = { ...named, key, value };
  const [other] = others;
  const f = op.f!;
  const on: Record<string, () => void> = {
    filter: () => push(stream.filter(TESTS[f], named), key, value),
    filterNot: () => push(stream.filterNot(TESTS[f], named), key, value),
    mapValues: () =>
      push(stream.mapValues(MAPPERS[f], named), key, serdes.string),
    map: () =>
      push(
        stream.map((v, k) => [MAPPERS[op.fk!](v, k), MAPPERS[f](v, k)], named),
        ...text(),
      ),
    flatMap: () =>
      push(
        stream.flatMap(
          (v, k) => partsOf(v).map((part) => [part, textOf(k)] as const),
          named,
        ),
        ...text(),
      ),
    flatMapValues: () =>
      push(stream.flatMapValues(partsOf, named), key, serdes.string),
    selectKey: () =>
      push(stream.selectKey(MAPPERS[f], named), serdes.string, value),
    peek: () => push(stream.peek(() => {}, named), key, value),
    merge: () => push(stream.merge(other.thing, named), key, value),
    split() {
      const tests = Object.fromEntries(
        op.branches!.map(([name, test]) => [
          name,
          test === "rest" ? "rest" as const : TESTS[test],
        ]),
      );
      const branches = stream.split(tests, named);
      for (const [name] of op.branches!) push(branches[name], key, value);
    },
    repartition: () => push(stream.repartition(types), key, value),
    to: () => stream.to(op.topic!, types),
    toTable: () => push(stream.toTable({ ...types, ...op.stored }), key, value),
    groupByKey: () => push(stream.groupByKey(types), key, value),
    groupBy: () =>
      push(
        stream.groupBy(MAPPERS[f], { ...types, key: serdes.string }),
        serdes.string,
        value,
      ),
    joinStream() {
      const { beforeMs, afterMs, graceMs, store } = op;
      const options = {
        ...types,
        beforeMs: beforeMs!,
        afterMs: afterMs!,
        graceMs: graceMs!,
        other: other.value,
        store,
      };
      const call = op.kind === "inner" ? "join" : `${op.kind}Join`;
      push(thing[call](other.thing, join, options), key, serdes.string);
    },
    joinTable() {
      const options = { ...types, graceMs: op.graceMs };
      const call = op.kind === "left" ? "leftJoin" : "join";
      push(thing[call](other.thing, join, options), key, serdes.string);
    },
    joinGlobal() {
      const options = { ...named, on: MAPPERS[f] };
      const call = op.kind === "left" ? "leftJoin" : "join";
      push(thing[call](other.thing, join, options), key, serdes.string);
    },
    processValues: () =>
      push(stream.processValues(doubled, named), key, serdes.string),
    process() {
      const make = f === "changed" ? changed(op.store!) : ticking;
      const stores = op.store === undefined ? [] : [op.store];
      push(stream.process(make, { ...named, stores }), ...text());
    },
  };
  on[op.op]();
}

function onTable(
  op: Operator,
  { thing, key, value }: Made,
  [other]: readonly Made[],
  named: Named,
  push: Push,
): void {
  const table: KTable<Any, Any> = thing;
  const stored = (value: Serde<Any>) =>
    op.stored === undefined ? named : { ...named, key, value, ...op.stored };
  const f = op.f!;
  const on: Record<string, () => void> = {
    filter: () => push(table.filter(TESTS[f], stored(value)), key, value),
    filterNot: () => push(table.filterNot(TESTS[f], stored(value)), key, value),
    mapValues: () =>
      push(
        table.mapValues(MAPPERS[f], stored(serdes.string)),
        key,
        serdes.string,
      ),
    toStream: () => push(table.toStream(named), key, value),
    groupBy: () =>
      push(
        table.groupBy(
          (v, k) => [MAPPERS[op.fk!](v, k), MAPPERS[f](v, k)],
          { ...named, ...TEXT },
        ),
        ...text(),
      ),
    joinTable() {
      const call = op.kind === "inner" ? "join" : `${op.kind}Join`;
      const options = stored(serdes.string);
      push(thing[call](other.thing, join, options), key, serdes.string);
    },
    joinForeign() {
      const call = op.kind === "left" ? "leftJoin" : "join";
      const on = (value: unknown) => MAPPERS[f](value, null);
      const options = { ...stored(serdes.string), on };
      push(thing[call](other.thing, join, options), key, serdes.string);
    },
    suppress() {
      const { waitMs, maxRecords } = op;
      const options = waitMs === undefined
        ? { ...named, until: "close" as const }
        : { ...named, waitMs, maxRecords };
      push(table.suppress(options), key, value);
    },
  };
  on[op.op]();
}

function onGroup(
  op: Operator,
  { thing, key, value }: Made,
  others: readonly Made[],
  named: Named,
  push: Push,
): void {
  const group: KGroupedStream<Any, Any> = thing;
  const { windows } = op;
  const results = op.op === "count"
    ? serdes.long
    : op.op === "reduce"
    ? value
    : serdes.string;
  const options = op.stored === undefined
    ? named
    : { ...named, key, value: results, ...op.stored };
  const windowed = windows === undefined
    ? key
    : "gapMs" in windows
    ? serdes.sessionWindowed(key)
    : serdes.timeWindowed(key, windows.sizeMs ?? windows.differenceMs);
  const fold = { from: () => "", add, merge: add, value: serdes.string };
  let folds: Any = group;
  if (op.op === "cogroup") {
    folds = others.reduce(
      (joint, other) => joint.cogroup(other.thing, addUpper),
      group.cogroup(add) as Any,
    );
  }
  if (windows !== undefined) {
    folds = folds.windowedBy(windows, { emit: op.emit });
  }
  const table = op.op === "count"
    ? folds.count(options)
    : op.op === "reduce"
    ? folds.reduce(add, options)
    : folds.aggregate({ ...fold, ...options });
  push(table, windowed, results);
}

function onGroupedTable(
  op: Operator,
  { thing, key }: Made,
  named: Named,
  push: Push,
): void {
  const group: KGroupedTable<Any, Any> = thing;
  const results: Serde<Any> = op.op === "count" ? serdes.long : serdes.string;
  const options = { ...named, key, value: results, ...op.stored };
  const table = op.op === "count"
    ? group.count(options)
    : op.op === "reduce"
    ? group.reduce(plus, minus, options)
    : group
      .aggregate({ ...options, from: () => "", add: plus, subtract: minus });
  push(table, key, results);
}
