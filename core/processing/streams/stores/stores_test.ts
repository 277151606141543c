// Stores under random changes, with and without a cache, compared with plain maps, and
// restored from their changelogs.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import { TaskMeters } from "../metrics/task_meters.ts";
import { serdes } from "../serdes.ts";
import { planStore, type StoreDraft } from "../topology/store_plans.ts";
import { KeyValueStore } from "./key_value_store.ts";
import { MemoryTables } from "./memory_tables.ts";
import { SessionStore } from "./session_store.ts";
import type { Change, StoreContext } from "./store_context.ts";
import { VersionedStore } from "./versioned_store.ts";
import { WindowStore } from "./window_store.ts";

const TYPES = { key: serdes.string, value: serdes.json<number[]>() };

function contextOf(cacheBytes: number): StoreContext & { changes: Change[] } {
  const changes: Change[] = [];
  return {
    changes,
    record: {
      topic: "in",
      partition: 0,
      offset: 0,
      timestampMs: 7,
      headers: NO_HEADERS,
    },
    partition: 0,
    watermarkMs: Infinity,
    budget: { bytesMax: cacheBytes, bytes: 0 },
    meters: new TaskMeters(0),
    tables: new MemoryTables(),
    changelog: "changelog",
    log: (key, value, timestampMs, headers = NO_HEADERS) => {
      changes.push({ key, value, timestampMs: timestampMs ?? 0, headers });
    },
  };
}

const plan = (draft: Partial<StoreDraft> = {}) =>
  planStore({ name: "s", of: "keyValue", ...TYPES, hasCache: true, ...draft });

const key = fc.constantFrom("", "a", "aa", "b", "ä");
const cacheBytes = fc.constantFrom(0, 300, 10_000);

Deno.test("a key-value store is a map, whatever its cache holds", async () => {
  const steps = fc.array(fc.oneof(
    fc.record({ put: key, value: fc.option(fc.nat(9)) }),
    fc.record({ from: fc.option(key), to: fc.option(key) }),
    fc.constant("flush" as const),
  ));
  await fc.assert(fc.property(steps, cacheBytes, (steps, bytes) => {
    const context = contextOf(bytes);
    const store = new KeyValueStore<string, number[]>(plan(), context);
    const model = new Map<string, number[]>();
    for (const step of steps) {
      if (step === "flush") store.flush();
      else if ("put" in step) {
        const value = step.value === null ? null : [step.value];
        store.put(step.put, value);
        if (value === null) model.delete(step.put);
        else model.set(step.put, value);
        deepStrictEqual(store.get(step.put), value);
      } else {
        const { from, to } = step;
        const expected = [...model].sort(([a], [b]) => a < b ? -1 : 1)
          .filter(([key]) =>
            (from === null || key >= from) && (to === null || key <= to)
          );
        deepStrictEqual([...store.range(from, to)], expected);
        const descending = [...store.range(from, to, "descending")];
        deepStrictEqual(descending, expected.reverse());
      }
    }
    store.flush();
    const restored = new KeyValueStore<string, number[]>(plan(), contextOf(0));
    restored.restore(context.changes);
    deepStrictEqual([...restored.entries()], [...store.entries()]);
  }));
});

Deno.test("a cache writes only the last change of each key, in their order", () => {
  const context = contextOf(10_000);
  const store = new KeyValueStore<string, number[]>(plan(), context);
  const reported: [string, number[] | undefined, number[] | undefined][] = [];
  store.onChange((key, value, old) => {
    reported.push([key, value?.value, old?.value]);
  }, true);
  store.put("a", [1]);
  store.put("b", [2]);
  store.put("a", [3]);
  strictEqual(context.changes.length, 0);
  store.flush();
  store.put("a", [4]);
  store.put("c", null);
  store.flush();
  deepStrictEqual(reported, [
    ["b", [2], undefined],
    ["a", [3], undefined],
    ["a", [4], [3]],
  ]);
  strictEqual(context.changes.length, 3);
});

Deno.test("caches of a task stay within their bytes", () => {
  const context = contextOf(200);
  const store = new KeyValueStore<string, number[]>(plan(), context);
  for (let i = 0; i < 100; i++) {
    store.put(`key-${i}`, [i]);
    strictEqual(context.budget.bytes <= 200, true);
  }
  for (let i = 0; i < 100; i++) deepStrictEqual(store.get(`key-${i}`), [i]);
});

Deno.test("windows are read by key and by time, cached or not", async () => {
  const steps = fc.array(fc.oneof(
    fc.record({
      key,
      startMs: fc.nat(50),
      value: fc.option(fc.nat(9)),
    }),
    fc.constant("flush" as const),
  ));
  await fc.assert(
    fc.property(steps, cacheBytes, fc.boolean(), (steps, bytes, isByTime) => {
      const draft = { of: "window", retentionMs: 1000, windowMs: 10, isByTime };
      const context = contextOf(bytes);
      const windows = plan(draft as Partial<StoreDraft>);
      const store = new WindowStore<string, number[]>(windows, context);
      const model = new Map<string, Map<number, number[]>>();
      for (const step of steps) {
        if (step === "flush") {
          store.flush();
          continue;
        }
        const { key, startMs, value } = step;
        store.put(key, value === null ? null : [value], startMs);
        const known = model.get(key) ?? new Map();
        model.set(key, known);
        if (value === null) known.delete(startMs);
        else known.set(startMs, [value]);
      }
      for (const [key, known] of model) {
        const found = store.windows(key, 10, 40)
          .map(({ startMs, value }) => [startMs, value]);
        const expected = [...known].sort(([a], [b]) => a - b)
          .filter(([startMs]) => startMs >= 10 && startMs <= 40);
        deepStrictEqual(found, expected);
      }
      const all = [...store.all(0, 100)]
        .map(([key, { startMs }]) => [startMs, key]);
      const expected = [...model].flatMap(([key, known]) =>
        [...known.keys()].map((startMs): [number, string] => [startMs, key])
      ).sort(([a, x], [b, y]) => a - b || (x < y ? -1 : 1));
      deepStrictEqual(all, expected);
    }),
  );
});

Deno.test("expired windows are not read, and their segments are dropped whole", () => {
  const context = contextOf(0);
  const draft = { of: "window" as const, retentionMs: 100, windowMs: 10 };
  const store = new WindowStore<string, number[]>(plan(draft), context);
  store.put("a", [1], 0);
  store.put("a", [2], 200);
  strictEqual(store.get("a", 0), null);
  store.put("a", [3], 200_000);
  deepStrictEqual(context.tables.names("s:"), ["s:180000"]);
});

Deno.test("sessions are read by key and by end time", () => {
  for (const isByTime of [false, true]) {
    const draft = { of: "session" as const, retentionMs: 1000, isByTime };
    const store = new SessionStore<string, number[]>(plan(draft), contextOf(0));
    const session = (key: string, startMs: number, endMs: number) => {
      store.put({ key, startMs, endMs }, [startMs]);
    };
    session("a", 30, 40);
    session("b", 5, 50);
    session("a", 10, 20);
    store.put({ key: "a", startMs: 30, endMs: 40 }, [9]);
    const found = store.sessions("a", 15, 35);
    deepStrictEqual(found.map(([{ endMs }, value]) => [endMs, value]), [
      [20, [10]],
      [40, [9]],
    ]);
    deepStrictEqual(store.sessions("a", 21, 29), []);
    const ended = [...store.ended(20, 50)].map(([{ key }]) => key);
    deepStrictEqual(ended, ["a", "a", "b"]);
  }
});

Deno.test("a versioned store knows what was valid when", () => {
  const context = contextOf(0);
  const draft = { of: "versioned" as const, retentionMs: 100 };
  const store = new VersionedStore<string, number[]>(plan(draft), context);
  strictEqual(store.put("a", [1], 10), true);
  strictEqual(store.put("a", [3], 30), true);
  strictEqual(store.put("a", [2], 20), false);
  strictEqual(store.put("a", null, 40), true);
  deepStrictEqual([5, 10, 25, 30, 45].map((timeMs) => store.get("a", timeMs)), [
    null,
    [1],
    [2],
    [3],
    null,
  ]);
  strictEqual(store.get("a"), null);
  strictEqual(store.put("b", [4], 200), true);
  strictEqual(store.put("a", [5], 90), null, "older than the history");
  strictEqual(context.changes.length, 6);
});
