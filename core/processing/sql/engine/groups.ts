// GROUP BY for queries that print their rows, with each group's state in memory.
// Windows close after their grace period and are dropped.

import { jsonWriter } from "../../values/json_text.ts";
import type { State } from "../functions/aggregate.ts";
import { compileTyped } from "../plan/compile.ts";
import { graceOf, type GroupPlan } from "../plan/group_plan.ts";
import { countDrop, DROP_REASONS, type Scope } from "../plan/scope.ts";
import type { Row, SqlType, Value } from "../../values/sql_type.ts";
import { hasTimeText, withTimeKeys } from "../../values/time_keys.ts";

interface Group {
  readonly keys: Row;
  startMs: number;
  endMs: number;
  states: State[];
  hasChanged: boolean;
  /** A session that was merged into another. */
  isGone: boolean;
  isShown: boolean;
}

export interface GroupChange {
  readonly row: Row;
  readonly isGone: boolean;
  /** Stays with the group: whether its last row was printed. */
  readonly memo: { isShown: boolean };
}

/** Builds the key that identifies a group. All spellings of an ISO time have the same one. */
function keyMaker(types: readonly SqlType[]): (keys: Row) => unknown {
  const keyOf = plainKeyMaker(types);
  return types.some(hasTimeText)
    ? (keys) => keyOf(keys.map((key, index) => withTimeKeys(types[index], key)))
    : keyOf;
}

/** A single string or number is its own key. */
function plainKeyMaker(types: readonly SqlType[]): (keys: Row) => unknown {
  if (types.length === 1) {
    const { kind } = types[0];
    if (!["ARRAY", "MAP", "STRUCT", "BYTES"].includes(kind)) {
      return ([key]) => key;
    }
  }
  const writers = types.map((type) => jsonWriter(type));
  return (keys) => keys.map((key, index) => writers[index](key)).join("\n");
}

export class Groups {
  readonly #plan: GroupPlan;
  readonly #scope: Scope;
  readonly #by: readonly ((row: Row) => Value)[];
  readonly #args: readonly (readonly ((row: Row) => Value)[])[];
  readonly #keyOf: (keys: Row) => unknown;
  /** By key, then by the window's start. */
  readonly #groups = new Map<unknown, Group[]>();
  #changed: Group[] = [];
  readonly #isFinal: boolean;
  /** How long after its end a window closes. */
  readonly #lateMs: number;
  #streamMs = 0;
  #nextCloseMs = Infinity;

  /** @param emitsFinal Whether a window has a result when it closes, and not when it changes. */
  constructor(plan: GroupPlan, scope: Scope, emitsFinal: boolean) {
    const { window } = plan;
    this.#isFinal = emitsFinal && window !== null;
    this.#lateMs = window === null ? Infinity : graceOf(window, this.#isFinal) +
      (window.kind === "SESSION" ? window.sizeMs + 1 : 0);
    this.#plan = plan;
    this.#scope = scope;
    this.#by = plan.by.map((key) => compileTyped(key, scope).f);
    this.#args = plan.aggregates.map(({ args }) =>
      args.map((arg) => compileTyped(arg, scope).f)
    );
    this.#keyOf = keyMaker(plan.keys.map(({ type }) => type));
    // Without GROUP BY there is one group, even with no rows.
    if (plan.by.length === 0) {
      const all = this.#start([], 0, 0);
      this.#groups.set("", [all]);
      this.#touch(all);
    }
  }

  add(row: Row, timestampMs: number): void {
    this.#step(row, timestampMs, false);
  }

  /** Retracts a row that a table has replaced. */
  remove(row: Row, timestampMs: number): void {
    this.#step(row, timestampMs, true);
  }

  #step(row: Row, timestampMs: number, isUndone: boolean): void {
    const keys: Row = [];
    for (const by of this.#by) {
      const key = by(row);
      if (key === null) {
        return countDrop(this.#scope, DROP_REASONS.nullGroupKey);
      }
      keys.push(key);
    }
    const key = this.#keyOf(keys);
    let windows = this.#groups.get(key);
    if (windows === undefined) {
      windows = [];
      this.#groups.set(key, windows);
    }
    if (timestampMs > this.#streamMs) this.#streamMs = timestampMs;
    const { aggregates } = this.#plan;
    for (const group of this.#windowsAt(windows, keys, timestampMs)) {
      this.#touch(group);
      for (let index = 0; index < aggregates.length; index++) {
        const args: Row = [];
        for (const arg of this.#args[index]) args.push(arg(row));
        const { aggregator } = aggregates[index];
        group.states[index] = isUndone
          ? aggregator.undo!(group.states[index], args)
          : aggregator.add(group.states[index], args);
      }
    }
  }

  #start(keys: Row, startMs: number, endMs: number): Group {
    const states = this.#plan.aggregates.map(({ aggregator }) =>
      aggregator.start()
    );
    this.#nextCloseMs = Math.min(this.#nextCloseMs, endMs + this.#lateMs);
    return {
      keys,
      startMs,
      endMs,
      states,
      hasChanged: false,
      isGone: false,
      isShown: false,
    };
  }

  #touch(group: Group): void {
    if (group.hasChanged || this.#isFinal) return;
    group.hasChanged = true;
    this.#changed.push(group);
  }

  #isClosed(endMs: number): boolean {
    return endMs + this.#lateMs <= this.#streamMs;
  }

  /** The windows that contain a time, created if they are new. */
  #windowsAt(
    groups: Group[],
    keys: Row,
    timestampMs: number,
  ): readonly Group[] {
    const { window } = this.#plan;
    if (window === null) {
      if (groups.length === 0) groups.push(this.#start(keys, 0, 0));
      return groups;
    }
    if (window.kind === "SESSION") {
      return this.#session(groups, keys, timestampMs, window.sizeMs);
    }
    const { sizeMs, advanceMs } = window;
    const found: Group[] = [];
    const last = Math.floor(timestampMs / advanceMs) * advanceMs;
    for (let start = last; start > timestampMs - sizeMs; start -= advanceMs) {
      if (start < 0) break;
      if (this.#isClosed(start + sizeMs)) {
        countDrop(this.#scope, DROP_REASONS.late);
        continue;
      }
      let group = groups.findLast(({ startMs }) => startMs === start);
      if (group === undefined) {
        group = this.#start(keys, start, start + sizeMs);
        groups.push(group);
      }
      found.unshift(group);
    }
    return found;
  }

  /** The session that a time belongs to; this may merge two sessions. */
  #session(
    groups: Group[],
    keys: Row,
    timestampMs: number,
    gapMs: number,
  ): Group[] {
    const near = groups.filter(({ startMs, endMs }) =>
      timestampMs >= startMs - gapMs && timestampMs <= endMs + gapMs &&
      !this.#isClosed(endMs)
    ).sort((a, b) => a.startMs - b.startMs);
    const startMs = Math.min(timestampMs, near[0]?.startMs ?? Infinity);
    const endMs = Math.max(timestampMs, near.at(-1)?.endMs ?? 0);
    if (this.#isClosed(endMs)) {
      countDrop(this.#scope, DROP_REASONS.late);
      return [];
    }
    const [first] = near;
    // A session that has not been emitted may grow; others are retracted.
    if (
      near.length === 1 &&
      (!first.isShown || first.startMs === startMs && first.endMs === endMs)
    ) {
      return [Object.assign(first, { startMs, endMs })];
    }
    const made = this.#start(keys, startMs, endMs);
    for (const other of near) {
      made.states = other === first
        ? first.states
        : made.states.map((state, index) =>
          this.#plan.aggregates[index].aggregator.merge(
            state,
            other.states[index],
          )
        );
      other.isGone = true;
      this.#touch(other);
      groups.splice(groups.indexOf(other), 1);
    }
    groups.push(made);
    return [made];
  }

  /** Removes and returns the windows that have closed. */
  #close(): Group[] {
    if (this.#streamMs < this.#nextCloseMs) return [];
    this.#nextCloseMs = Infinity;
    const closed: Group[] = [];
    for (const [key, groups] of this.#groups) {
      const open: Group[] = [];
      for (const group of groups) {
        (this.#isClosed(group.endMs) ? closed : open).push(group);
      }
      for (const { endMs } of open) {
        this.#nextCloseMs = Math.min(this.#nextCloseMs, endMs + this.#lateMs);
      }
      if (open.length === 0) this.#groups.delete(key);
      else this.#groups.set(key, open);
    }
    return closed.sort((a, b) => a.endMs - b.endMs);
  }

  /** The groups that have changed, or closed, since the last call. */
  *changed(): Iterable<GroupChange> {
    const { aggregates, window } = this.#plan;
    const closed = this.#close();
    const groups = this.#isFinal ? closed : this.#changed;
    this.#changed = [];
    for (const group of groups) {
      group.hasChanged = false;
      const bounds = window === null
        ? [null, null]
        : [BigInt(group.startMs), BigInt(group.endMs)];
      const results = aggregates.map(({ aggregator }, index) =>
        aggregator.result(group.states[index])
      );
      yield {
        row: [...group.keys, ...bounds, ...results],
        isGone: group.isGone,
        memo: group,
      };
    }
  }
}
