import { deepEqual, equal } from "node:assert/strict";
import * as fc from "fast-check";
import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import {
  shardLogOf,
  withTestCoordinator,
} from "../../testing/fixtures/group_fixture.ts";
import { loadShard } from "./load_shard.ts";

type Entry = readonly [key: string, value: string | null];

/** A tombstone stands for any record that depends on the earlier ones: it copies the state. */
class Values {
  readonly current = new Map<string, string>();
  readonly copies: Entry[][] = [];
  appliedCount = 0;

  apply([key, value]: Entry): void {
    this.appliedCount++;
    if (value !== null) return void this.current.set(key, value);
    this.copies.push([...this.current]);
    this.current.delete(key);
  }
}

/** Compares a load with applying every record, and returns how many the load applied. */
async function checkLoad(batches: readonly Entry[][]): Promise<number> {
  const expected = new Values();
  const loaded = new Values();
  await withTestCoordinator(async ({ log }, { host: { clock } }) => {
    for (const entries of batches) {
      entries.forEach((entry) => expected.apply(entry));
      const records = entries.map(([key, value]) => ({
        key: encodeUtf8(key),
        value: value === null ? null : encodeUtf8(value),
        timestampMs: 0,
      }));
      shardLogOf(log).append(encodeBatch({ records }), 0, null);
    }
    await loadShard<Values, Entry>(
      shardLogOf(log),
      {
        decode: (key, value) => [decodeUtf8(key), value && decodeUtf8(value)],
        apply: (state, entry) => state.apply(entry),
        isReplaceable: () => true,
      },
      loaded,
      {
        clock,
        fromOffset: 0,
        bufferBytes: 1000,
        isWanted: () => true,
        report: () => {},
      },
    );
  });
  deepEqual([...loaded.current], [...expected.current]);
  deepEqual(loaded.copies, expected.copies);
  return loaded.appliedCount;
}

Deno.test("a load that skips replaced records reaches the same states", async () => {
  // The first two keys have the same hash, and so do the next two.
  const key = fc.constantFrom(
    "costarring",
    "liquid",
    "declinate",
    "macallums",
    "other",
  );
  const entry = fc.tuple(
    key,
    fc.option(fc.string({ minLength: 2 }), { freq: 15 }),
  );
  const batches = fc.array(fc.array(entry, { minLength: 1, maxLength: 4 }), {
    minLength: 30,
  });
  await fc.assert(
    fc.property(batches, async (each) => void await checkLoad(each)),
    { numRuns: 15 },
  );
});

Deno.test("a load applies one record per key, at one and ten times the length of the log", async () => {
  for (const length of [100, 1000]) {
    equal(
      await checkLoad(
        Array.from({ length }, (_, i) => [[`k${i % 10}`, `v${i}`]]),
      ),
      10,
    );
  }
});

Deno.test("a load loses nothing when the latest records exceed their memory", async () => {
  await checkLoad(
    Array.from(
      { length: 40 },
      (_, i) => [[`k${i % 30}`, `${i}`.padEnd(100_000)]],
    ),
  );
});
