import { equal, match, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { NewestValues } from "./newest_values.ts";

type Entry = readonly [key: number, partition: number, timestampMs: number];

/** The partitioner puts every key into partition 0. */
function doubtOf(entries: readonly Entry[], size = 64): string | null {
  const values = new NewestValues(() => 0, 3, size);
  for (const [key, partition, timestampMs] of entries) {
    values.note(partition, {
      key: Uint8Array.of(0x61 + key),
      value: null,
      headers: [],
      offset: 0,
      timestampMs,
    });
  }
  return values.doubt("t");
}

Deno.test("only a key's last record must be newer than those in other partitions", () => {
  equal(doubtOf([[0, 1, 5], [0, 0, 6]]), null);
  equal(doubtOf([[0, 0, 5], [0, 0, 5], [0, 0, 2], [0, 0, -1]]), null);
  equal(doubtOf([[0, 1, 5], [0, 0, 5], [0, 0, 6]]), null);
  for (const [firstMs, lastMs] of [[5, 5], [6, 5], [-1, 5], [5, -1]]) {
    match(doubtOf([[0, 1, firstMs], [0, 0, lastMs]])!, /has 1 key in .* "a"/);
  }
});

Deno.test("forgotten keys cause no doubt if the timestamps ascend, or no key has moved", () => {
  const keys = Array.from({ length: 300 }, (_, index) => index % 50);
  equal(doubtOf(keys.map((key, at) => [key, at % 3, at]), 2), null);
  equal(doubtOf(keys.map((key) => [key, 0, 7]), 2), null);
  match(doubtOf(keys.map((key, at) => [key, at % 3, 7]), 2)!, /may have keys/);
});

Deno.test("a key that may end with an older value never passes, however little is remembered", async () => {
  const entry = fc.tuple(fc.nat(7), fc.nat(2), fc.integer({ min: -1, max: 3 }));
  await fc.assert(
    fc.property(
      fc.array(entry, { maxLength: 16, size: "max" }),
      fc.constantFrom(1, 2, 4, 64),
      (drawn, size) => {
        const entries = drawn.map(([key, partition, shiftMs], at): Entry => [
          key,
          partition,
          shiftMs < 0 ? -1 : at + 2 * shiftMs,
        ]);
        const isDecided = [...Map.groupBy(entries, ([key]) => key).values()]
          .every((own) => {
            const [, last, lastMs] = own.at(-1)!;
            const rivals = new Map(own.map(([, at, timeMs]) => [at, timeMs]));
            rivals.delete(last);
            return rivals.values().every((ms) => ms >= 0 && ms < lastMs);
          });
        ok(isDecided || doubtOf(entries, size) !== null);
      },
    ),
    { numRuns: 3000 },
  );
});
