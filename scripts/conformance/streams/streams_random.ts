// Random programs for comparisons of kq with Kafka Streams: small topologies of all
// operators, with records that are late, repeated, deleted and without a key.

import type { Input, Operator, Program } from "./streams_program.ts";

type Fields = Omit<Operator, "op">;

/** An operator's result, as far as it determines which operators may follow. */
interface Handle {
  readonly index: number;
  readonly kind: "stream" | "table" | "global" | "group" | "groupedTable";
  /** `text`, or the windows that the keys have. */
  readonly key: string;
  /** Whether there are windows upstream that close. */
  readonly closes: boolean;
  readonly isVersioned: boolean;
}

const TOPICS = ["a", "b", "c", "d", "e", "f"];
const TESTS = ["even", "hasA", "low", "some"];
const MAPPERS = [
  "upper",
  "more",
  "first",
  "last",
  "noB",
  "key",
  "both",
  "value",
];
const KEYS = ["first", "last", "upper", "key", "value", "noB"];

/** Deterministic randomness: the same seed gives the same programs. */
class Chance {
  #state: number;

  constructor(seed: number) {
    this.#state = seed >>> 0;
  }

  /** In [0, 1). */
  next(): number {
    this.#state = this.#state + 0x6d2b79f5 | 0;
    let mixed = Math.imul(this.#state ^ this.#state >>> 15, 1 | this.#state);
    mixed = mixed + Math.imul(mixed ^ mixed >>> 7, 61 | mixed) ^ mixed;
    return ((mixed ^ mixed >>> 14) >>> 0) / 2 ** 32;
  }

  below(count: number): number {
    return Math.floor(this.next() * count);
  }

  of<T>(items: readonly T[]): T {
    return items[this.below(items.length)];
  }

  is(share: number): boolean {
    return this.next() < share;
  }
}

class Draft {
  readonly #chance: Chance;
  readonly #ops: Operator[] = [];
  readonly #handles: Handle[] = [];
  readonly #free = [...TOPICS];
  readonly #read = new Set<string>();
  readonly #streamed = new Set<string>();
  #names = 0;
  #outputs = 0;

  constructor(chance: Chance) {
    this.#chance = chance;
  }

  make(): Program {
    const chance = this.#chance;
    this.#source();
    const steps = 2 + chance.below(9);
    for (let i = 0; i < steps; i++) {
      if (chance.is(0.2) && this.#free.length > 1) this.#source();
      else this.#step();
    }
    for (const handle of this.#handles) {
      if (handle.kind === "stream" && chance.is(0.4)) this.#sink(handle);
      else if (handle.kind === "table" && chance.is(0.5)) {
        this.#sink(this.#add("toStream", handle, {}, { kind: "stream" }));
      }
    }
    return {
      cache: chance.is(0.5) ? 0 : 10_000_000,
      ...chance.is(0.2) ? { optimize: true } : {},
      ops: this.#ops,
      inputs: this.#inputs(),
    };
  }

  #inputs(): Input[] {
    const chance = this.#chance;
    const topics = [...this.#read];
    const inputs: Input[] = [];
    const span = chance.of([3, 8, 20]);
    let timeMs = chance.below(30);
    for (let i = 8 + chance.below(14); i > 0; i--) {
      if (chance.is(0.08)) {
        inputs.push(["@", chance.of([1, 300, 1000])]);
        continue;
      }
      timeMs += chance.is(0.02)
        ? 100_000
        : chance.is(0.1)
        ? 60
        : chance.below(span);
      const lateMs = chance.is(0.25) ? chance.below(40) : 0;
      const key = chance.is(0.05) ? null : chance.of(["a", "b", "c"]);
      const value = chance.is(0.12)
        ? null
        : chance.of(["a", "b", "ab", "ca", "d", "bcd"]);
      const at = Math.max(0, timeMs - lateMs);
      const header = chance.is(0.1) ? [chance.of(["1", "2"])] : [];
      inputs.push(
        [chance.of(topics), key, value, at, ...header] as unknown as Input,
      );
    }
    return inputs;
  }

  #name(share = 0.2): { name?: string } {
    return this.#chance.is(share) ? { name: `n${this.#names++}` } : {};
  }

  #stored(share = 0.3): Pick<Operator, "stored"> {
    const chance = this.#chance;
    if (!chance.is(share)) return {};
    return {
      stored: {
        ...chance.is(0.7) ? { store: `s${this.#names++}` } : {},
        ...chance.is(0.2) ? { cache: false } : {},
      },
    };
  }

  /** Like `#stored`, for tables, which may be in memory. */
  #storedTable(): Pick<Operator, "stored"> {
    const chance = this.#chance;
    if (!chance.is(0.1)) return this.#stored();
    return { stored: { store: `s${this.#names++}`, kind: "memory" } };
  }

  #push(op: string, fields: Fields, handle: Omit<Handle, "index">): Handle {
    this.#ops.push({ op, ...fields });
    const made = { ...handle, index: this.#handles.length };
    this.#handles.push(made);
    return made;
  }

  /** Adds an operator on a handle; its result is like that handle, except for `changes`. */
  #add(
    op: string,
    of: Handle,
    fields: Fields,
    changes: Partial<Handle> = {},
  ): Handle {
    const handle = { ...of, isVersioned: false, ...changes };
    return this.#push(op, { of: of.index, ...this.#name(), ...fields }, handle);
  }

  #source(): void {
    const chance = this.#chance;
    const base = { key: "text", closes: false, isVersioned: false };
    const again = [...this.#streamed];
    if (again.length > 0 && chance.is(0.15)) {
      const topics = [chance.of(again)];
      this.#push("stream", { ...this.#name(), topics }, {
        ...base,
        kind: "stream",
      });
      return;
    }
    const topic = this.#free.splice(chance.below(this.#free.length), 1)[0];
    this.#read.add(topic);
    const draw = chance.next();
    if (draw < 0.55) {
      this.#streamed.add(topic);
      const fields = { ...this.#name(), topics: [topic] };
      this.#push("stream", fields, { ...base, kind: "stream" });
    } else if (draw < 0.88) {
      const isVersioned = chance.is(0.2);
      const stored = isVersioned
        ? {
          stored: {
            store: `s${this.#names++}`,
            kind: "versioned" as const,
            retentionMs: chance.of([20, 100]),
          },
        }
        : this.#storedTable();
      const fields = { ...this.#name(), topic, ...stored };
      this.#push("table", fields, { ...base, kind: "table", isVersioned });
    } else {
      const stored = chance.is(0.3)
        ? { store: `s${this.#names++}` }
        : undefined;
      const fields = { ...this.#name(), topic, ...stored && { stored } };
      this.#push("globalTable", fields, { ...base, kind: "global" });
    }
  }

  #sink(of: Handle): void {
    const topic = `out${this.#outputs++}`;
    this.#ops.push({ op: "to", of: of.index, ...this.#name(0.1), topic });
  }

  #step(): void {
    const of = this.#chance.of(
      this.#handles.filter(({ kind }) => kind !== "global"),
    );
    if (of === undefined) this.#source();
    else if (of.kind === "stream") this.#onStream(of);
    else if (of.kind === "table") this.#onTable(of);
    else if (of.kind === "group") this.#onGroup(of);
    else {
      const op = this.#chance.of(["count", "reduce", "aggregate"]);
      this.#add(op, of, this.#stored(), { kind: "table" });
    }
  }

  #other(kind: Handle["kind"], key: string): Handle | undefined {
    const fits = this.#handles.filter((other) =>
      other.kind === kind && other.key === key
    );
    return fits.length === 0 ? undefined : this.#chance.of(fits);
  }

  #onStream(of: Handle): void {
    const chance = this.#chance;
    const toText = { key: "text" };
    const draw = chance.below(24);
    if (draw === 22) this.#add("processValues", of, {});
    else if (draw === 23) this.#joinHistory(of);
    else if (draw < 3) {
      const op = chance.of(["filter", "filterNot"]);
      this.#add(op, of, { f: chance.of(TESTS) });
    } else if (draw < 5) {
      this.#add("mapValues", of, { f: chance.of(MAPPERS) });
    } else if (draw === 5) {
      const fields = { f: chance.of(MAPPERS), fk: chance.of(KEYS) };
      this.#add("map", of, fields, toText);
    } else if (draw === 6) this.#add("flatMap", of, {}, toText);
    else if (draw === 7) this.#add("flatMapValues", of, {});
    else if (draw < 10) {
      this.#add("selectKey", of, { f: chance.of(KEYS) }, toText);
    } else if (draw === 10) {
      const other = this.#other("stream", of.key)!;
      if (other !== of) this.#add("merge", of, { with: other.index });
    } else if (draw === 11) this.#split(of);
    else if (draw === 12) this.#add("repartition", of, {});
    else if (draw === 13) {
      this.#add("toTable", of, this.#storedTable(), { kind: "table" });
    } else if (draw < 17) {
      const isByKey = of.key === "text" && chance.is(0.5);
      const made = { kind: "group" as const, ...toText };
      const group = isByKey
        ? this.#add("groupByKey", of, {}, made)
        : this.#add("groupBy", of, { f: chance.of(KEYS) }, made);
      for (let i = chance.below(3); i > 0; i--) this.#onGroup(group);
    } else if (draw === 17) this.#process(of);
    else this.#joinStream(of);
  }

  #split(of: Handle): void {
    const chance = this.#chance;
    const branches: [string, string][] = [
      ["x", chance.of(TESTS)],
      ["y", chance.of(TESTS)],
    ];
    if (chance.is(0.5)) branches.push(["z", "rest"]);
    const name = chance.is(0.4) ? { name: `n${this.#names++}` } : {};
    const fields = { of: of.index, ...name, branches };
    this.#ops.push({ op: "split", ...fields });
    for (const _ of branches) {
      this.#handles
        .push({ ...of, index: this.#handles.length, isVersioned: false });
    }
  }

  #process(of: Handle): void {
    if (this.#chance.is(0.5)) {
      this.#add("process", of, { f: "ticking" }, { key: "text" });
      return;
    }
    const store = `s${this.#names++}`;
    this.#ops.push({ op: "store", store });
    this.#add("process", of, { f: "changed", store }, { key: "text" });
  }

  /** Joins with a versioned table. */
  #joinHistory(of: Handle): void {
    const chance = this.#chance;
    const tables = this.#handles.filter((other) =>
      other.kind === "table" && other.isVersioned
    );
    if (tables.length === 0 || of.key !== "text") return;
    const kind = chance.of(["inner", "left"]);
    const grace = kind === "inner" && chance.is(0.7)
      ? { graceMs: chance.of([0, 5, 20]) }
      : {};
    const fields = { with: chance.of(tables).index, kind, ...grace };
    this.#add("joinTable", of, fields);
  }

  #joinStream(of: Handle): void {
    const chance = this.#chance;
    const table = this.#other("table", of.key);
    const global = this.#other("global", "text");
    if (global !== undefined && chance.is(0.5)) {
      const kind = chance.of(["inner", "left"]);
      const fields = { with: global.index, kind, f: chance.of(KEYS) };
      this.#add("joinGlobal", of, fields);
    } else if (table !== undefined && chance.is(0.5)) {
      const kind = chance.of(["inner", "left"]);
      const isLate = table.isVersioned && kind === "inner" && chance.is(0.5);
      const grace = isLate ? { graceMs: chance.of([5, 20]) } : {};
      this.#add("joinTable", of, { with: table.index, kind, ...grace });
    } else if (of.key === "text") {
      const other = this.#other("stream", of.key)!;
      const fields = {
        with: other.index,
        kind: chance.of(["inner", "left", "outer"]),
        beforeMs: chance.of([0, 5, 20]),
        afterMs: chance.of([0, 5, 10]),
        graceMs: chance.of([0, 3, 15]),
        ...chance.is(0.2) ? { store: `s${this.#names++}` } : {},
      };
      this.#add("joinStream", of, fields);
    }
  }

  #onTable(of: Handle): void {
    const chance = this.#chance;
    const draw = chance.below(16);
    const { closes } = of;
    if (draw < 2) {
      const op = chance.of(["filter", "filterNot"]);
      const fields = { f: chance.of(TESTS), ...this.#stored(0.2) };
      this.#add(op, of, fields, { isVersioned: of.isVersioned });
    } else if (draw < 4) {
      const fields = { f: chance.of(MAPPERS), ...this.#stored(0.2) };
      this.#add("mapValues", of, fields, { isVersioned: of.isVersioned });
    } else if (draw < 6) {
      this.#add("toStream", of, {}, { kind: "stream", closes: false });
    } else if (draw < 9) {
      const fields = { f: chance.of(MAPPERS), fk: chance.of(KEYS) };
      this.#add("groupBy", of, fields, {
        kind: "groupedTable",
        key: "text",
        closes: false,
      });
    } else if (draw < 13) {
      const other = this.#other("table", of.key)!;
      const kind = chance.of(["inner", "left", "outer"]);
      if (of.key === "text" && chance.is(0.4)) {
        const fields = {
          with: other.index,
          kind: kind === "outer" ? "inner" : kind,
          f: chance.of(["first", "last", "noB"]),
          ...this.#stored(0.2),
        };
        this.#add("joinForeign", of, fields);
        return;
      }
      const fields = { with: other.index, kind, ...this.#stored(0.2) };
      this.#add("joinTable", of, fields, { closes: closes && other.closes });
    } else if (!of.isVersioned) {
      const fields = closes && chance.is(0.7) ? {} : {
        waitMs: chance.of([0, 5, 30]),
        ...chance.is(0.5) ? { maxRecords: chance.of([1, 2]) } : {},
      };
      this.#add("suppress", of, fields);
    }
  }

  #onGroup(of: Handle): void {
    const chance = this.#chance;
    const op = chance.of(["count", "reduce", "aggregate", "aggregate"]);
    let stored = this.#stored();
    const graceMs = chance.of([0, 5, 20]);
    const sizeMs = chance.of([10, 25]);
    const windows = chance.of([
      undefined,
      { sizeMs, graceMs },
      { sizeMs, advanceMs: chance.of([5, 10]), graceMs },
      { differenceMs: chance.of([5, 15]), graceMs },
      { gapMs: chance.of([4, 12]), graceMs },
    ]);
    const made: Partial<Handle> = windows === undefined
      ? { kind: "table" }
      : { kind: "table", closes: true, key: JSON.stringify(keyOf(windows)) };
    if (
      stored.stored !== undefined && windows !== undefined && chance.is(0.3)
    ) {
      stored = { stored: { ...stored.stored, retentionMs: 150 } };
    }
    const other = this.#other("group", of.key);
    if (other !== undefined && other !== of && chance.is(0.5)) {
      const single = windows !== undefined && "advanceMs" in windows
        ? { sizeMs, graceMs }
        : windows;
      const fields = {
        with: [other.index],
        ...stored,
        ...single && { windows: single },
      };
      this.#add("cogroup", of, fields, made);
      return;
    }
    const emit = windows !== undefined && chance.is(0.3)
      ? { emit: "close" as const }
      : {};
    this.#add(op, of, { ...stored, ...windows && { windows }, ...emit }, made);
  }
}

/** The window properties that distinguish keys. */
function keyOf(windows: object) {
  const { sizeMs, differenceMs, gapMs } = windows as Record<string, number>;
  return gapMs === undefined ? [sizeMs ?? differenceMs] : "session";
}

/** The program of a seed. */
export function randomProgram(seed: number): Program {
  return new Draft(new Chance(seed)).make();
}
