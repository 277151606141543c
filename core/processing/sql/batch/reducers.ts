// Reduces rows before they are loaded into SQLite. Both reducers use bounded memory and
// leave whatever does not fit to SQLite.

import type { Accumulator } from "../functions/standard/aggregates.ts";
import { isScalar, type Row, type Value } from "../../values/sql_type.ts";
import { packed } from "./cells.ts";
import type { Column, PlanOf } from "./plan.ts";

/** The most groups times aggregates that the hash table holds. */
const STATES_MAX = 60_000;
/** The hash table stops growing when this share of the heap is in use. */
const HEAP_SHARE_MAX = 0.4;

interface Group {
  readonly keys: Row;
  readonly states: Accumulator[];
}

/** Aggregates the first groups completely. The rows of all later groups go to SQLite. */
export class HashGroups {
  readonly #root = new Map<unknown, unknown>();
  readonly #groups: Group[] = [];
  readonly #keyIds: readonly number[];
  readonly #isPacked: readonly boolean[];
  readonly #calls;
  #groupsMax: number;
  /** The rows so far, for as long as almost each of them has started a group. */
  #firstRows: Row[] | null = [];
  #isBypassed = false;

  static canRun({ keys, calls }: PlanOf<"group">): boolean {
    return calls.every(({ aggregate, isDistinct, orderBy }) =>
      (aggregate.isSmall || keys.length === 0) && !isDistinct &&
      orderBy.length === 0
    );
  }

  /** All operands of the plan's calls must be columns. */
  constructor(
    readonly plan: PlanOf<"group">,
    readonly heapShare: () => number,
    /** Gets the rows of the groups that are not in the table. */
    readonly next: (row: Row) => void,
  ) {
    const { keys, calls } = plan;
    this.#keyIds = keys.map(({ index }) => index);
    this.#isPacked = keys.map(({ type }) =>
      !isScalar(type) || type.kind === "BYTES"
    );
    this.#calls = calls.map(({ args, filter }) => ({
      ids: args.map((arg) => (arg as Column).index),
      filterId: (filter as Column | null)?.index ?? -1,
      args: args.map((): Value => null),
    }));
    this.#groupsMax = STATES_MAX / (keys.length + calls.length);
    if (keys.length === 0) this.#newGroup([]);
  }

  add(row: Row): void {
    const group = this.#isBypassed ? undefined : this.#find(row);
    if (group === undefined) {
      if (this.#firstRows !== null) this.#bypass(this.#firstRows);
      return this.next(row);
    }
    if (
      this.#firstRows !== null &&
      this.#firstRows.push(row.slice()) > 1.1 * this.#groups.length + 100
    ) this.#firstRows = null;
    const calls = this.#calls;
    for (let call = 0; call < calls.length; call++) {
      const { ids, filterId, args } = calls[call];
      if (filterId >= 0 && row[filterId] !== true) continue;
      for (let index = 0; index < ids.length; index++) {
        args[index] = row[ids[index]];
      }
      group.states[call].add(args);
    }
  }

  /** Where keys hardly repeat, a lookup for each row costs more than the table saves. */
  #bypass(rows: readonly Row[]): void {
    this.#isBypassed = true;
    this.#firstRows = null;
    this.#root.clear();
    this.#groups.length = 0;
    for (const row of rows) this.next(row);
  }

  /** Each key has its own level of maps. */
  #find(row: Row): Group | undefined {
    const ids = this.#keyIds;
    if (ids.length === 0) return this.#groups[0];
    let node: unknown = this.#root;
    for (let level = 0; level < ids.length; level++) {
      const value = row[ids[level]];
      const key = this.#isPacked[level] ? packed(value) : value;
      const map = node as Map<unknown, unknown>;
      node = map.get(key);
      if (node !== undefined) continue;
      if (this.#groups.length >= this.#groupsMax) return undefined;
      node = level < ids.length - 1
        ? new Map()
        : this.#newGroup(ids.map((id) => row[id]));
      map.set(key, node);
    }
    return node as Group;
  }

  #newGroup(keys: Row): Group {
    const states = this.plan.calls.map(({ aggregate }) => aggregate.start());
    const count = this.#groups.push({ keys, states });
    if (count % 4096 === 0 && this.heapShare() > HEAP_SHARE_MAX) {
      this.#groupsMax = 0;
    }
    return this.#groups[count - 1];
  }

  /** Passes each group to `onRow` as a row of the plan, and empties the table. */
  drain(onRow: (row: Row) => void): void {
    const row: Row = [];
    this.#root.clear();
    for (const { keys, states } of this.#groups.splice(0)) {
      this.#keyIds.forEach((id, index) => row[id] = keys[index]);
      this.plan.calls.forEach(({ column }, index) =>
        row[column.index] = states[index].result()
      );
      onRow(row);
    }
  }
}

const CANDIDATES_MIN = 1024;
export const TOP_COUNT_MAX = 50_000;
/** JavaScript and SQLite order these characters differently. */
const HIGH_CHARACTER = /[\ud800-\uffff]/;

/** Drops rows that cannot be among the first of `ORDER BY … LIMIT`, judging by the first key. */
export class TopRows {
  #candidates: { readonly key: Value; readonly row: Row }[] = [];
  /** The key of the last wanted row so far. */
  #bound: Value = null;
  readonly #count: number;
  readonly #id: number;
  readonly #sign: number;
  readonly #nullsFirst: boolean;

  static canRun({ keys, limit, offset }: PlanOf<"sort">): boolean {
    return limit !== null && limit > 0 && limit + offset <= TOP_COUNT_MAX &&
      keys.length > 0 && keys[0].of.type.kind !== "BYTES";
  }

  constructor(
    { keys: [key], limit, offset }: PlanOf<"sort">,
    readonly next: (row: Row) => void,
  ) {
    this.#count = limit! + offset;
    this.#id = key.of.index;
    this.#sign = key.descending ? -1 : 1;
    this.#nullsFirst = key.nullsFirst;
  }

  #compare(a: Value, b: Value): number {
    return a! < b! ? -this.#sign : a! > b! ? this.#sign : 0;
  }

  /** False if a row with this first key cannot be among the wanted ones. */
  admits(key: Value): boolean {
    if (this.#bound === null) return true;
    if (key === null) return this.#nullsFirst;
    // The bound has no high character, so JavaScript and SQLite order any string alike against it.
    return this.#compare(key, this.#bound) <= 0;
  }

  /** Takes a row that `admits` has let through. */
  add(row: Row): void {
    const key = row[this.#id];
    if (
      key === null || key !== key ||
      typeof key === "string" && HIGH_CHARACTER.test(key)
    ) {
      return this.next(row);
    }
    const size = this.#candidates.push({ key, row: row.slice() });
    if (size < CANDIDATES_MIN + 2 * this.#count) return;
    const sorted = this.#candidates.sort((a, b) => this.#compare(a.key, b.key));
    const bound = this.#bound = sorted[this.#count - 1].key;
    this.#candidates = sorted.filter(({ key }) =>
      this.#compare(key, bound) <= 0
    );
    // With many ties, only the later keys decide.
    if (this.#candidates.length > size / 2) this.flush();
  }

  flush(): void {
    for (const { row } of this.#candidates.splice(0)) this.next(row);
  }
}
