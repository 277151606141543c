import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { SimRandom } from "../../testing/sim/random.ts";
import { BATCHES_KEPT, type ProducerEntry } from "./producer_entry.ts";
import { ProducerTable } from "./producer_table.ts";

/** By id, the offsets of the last batches, newest first. */
type Model = Map<number, readonly number[]>;

function write(table: ProducerTable, producerId: number, offset: number): void {
  table.edit(producerId, 1).addBatch({
    producerId,
    producerEpoch: 0,
    baseSequence: 0,
    baseOffset: offset,
    lastOffset: offset,
    maxTimestampMs: 1,
    isTransactional: false,
    marker: null,
  });
}

function offsetsOf(entry: ProducerEntry): number[] {
  return Array.from(
    { length: entry.batchCount },
    (_, index) => entry.batch(index).lastOffset,
  );
}

Deno.test("a table and each of its copies match a map, whatever is done to the others", () => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = new SimRandom(seed);
    const pairs: [ProducerTable, Model][] = [[new ProducerTable(), new Map()]];
    for (let offset = 0; offset < 20_000; offset++) {
      const [table, model] = random.chance(0.9) ? pairs[0] : random.pick(pairs);
      const id = random.pick([
        random.below(300),
        random.below(1e6),
        2 ** 52 + offset,
      ]);
      const known = table.get(id);
      strictEqual(known && offsetsOf(known).join(), model.get(id)?.join());
      write(table, id, offset);
      model.set(id, [offset, ...model.get(id) ?? []].slice(0, BATCHES_KEPT));
      if (random.chance(0.0003)) pairs.push([table.copy(), new Map(model)]);
      if (!random.chance(0.0003)) continue;
      const limit = random.pick([offset / 9, offset / 2, Infinity]);
      for (let from: number | null = 0; from !== null;) {
        from = table.removeSome(from, (entry) => entry.lastWriteOffset < limit);
      }
      for (const [id, [last]] of model) if (last < limit) model.delete(id);
    }
    for (const [table, model] of pairs) {
      strictEqual(table.count, model.size);
      deepStrictEqual(
        Array.from(
          table.entries(),
          (entry) => `${entry.producerId},${offsetsOf(entry)}`,
        ),
        [...model].sort(([a], [b]) => a - b).map(String),
      );
    }
  }
});

Deno.test("an id with one batch takes about 64 bytes, also from the id blocks of three brokers", () => {
  const table = new ProducerTable();
  for (let offset = 0; offset < 30_000; offset++) {
    const block = 3 * Math.floor(offset / 3000) + offset % 3;
    write(table, 1000 * block + Math.floor(offset / 3) % 1000, offset);
  }
  strictEqual(table.count, 30_000);
  ok(table.sizeBytes < 70 * table.count, `${table.sizeBytes} bytes`);
});
