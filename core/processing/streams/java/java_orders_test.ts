// Iteration orders, compared with Java's.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import {
  hashOfLatin1Bytes,
  hashOfText,
  inHashOrder,
  JavaHashSet,
} from "./hash_set.ts";
import { JavaPriorityQueue } from "./priority_queue.ts";
import { JavaTreeSet } from "./tree_set.ts";

Deno.test("strings and bytes have the same hashes as in Java", () => {
  strictEqual(hashOfText("kafka"), 101807910);
  strictEqual(hashOfText("KSTREAM-SOURCE-0000000000"), 1861603632);
  strictEqual(hashOfLatin1Bytes("\xff\x01"), 931);
});

Deno.test("a hash set iterates in Java's order", () => {
  deepStrictEqual(
    inHashOrder(["orders", "lines", "counts", "orders", "b", "a"]),
    [
      "a",
      "b",
      "counts",
      "orders",
      "lines",
    ],
  );
  const many = Array.from({ length: 14 }, (_, i) => `store-${i}`);
  deepStrictEqual(inHashOrder(many).slice(0, 4), [
    "store-10",
    "store-0",
    "store-11",
    "store-1",
  ]);
});

Deno.test("a hash set drops deleted items", () => {
  const set = new JavaHashSet(["a", "b"]);
  set.delete("a");
  set.delete("c");
  deepStrictEqual([[...set], set.size], [["b"], 1]);
  set.clear();
  strictEqual(set.size, 0);
});

Deno.test("a tree set is sorted if its order does not change", async () => {
  await fc.assert(fc.property(fc.array(fc.integer()), (numbers) => {
    const set = new JavaTreeSet<number>((a, b) => a - b);
    for (const number of numbers) set.add(number);
    deepStrictEqual([...set], [...new Set(numbers)].sort((a, b) => a - b));
  }));
});

Deno.test("a priority queue returns the least item first", async () => {
  await fc.assert(fc.property(fc.array(fc.integer()), (numbers) => {
    const queue = new JavaPriorityQueue<number>((a, b) => a - b);
    for (const number of numbers) queue.add(number);
    const polled = numbers.map(() => queue.poll());
    deepStrictEqual(polled, numbers.toSorted((a, b) => a - b));
    strictEqual(queue.poll(), undefined);
  }));
});

Deno.test("a priority queue returns equal items in Java's order", () => {
  const queue = new JavaPriorityQueue<[number, string]>(([a], [b]) => a - b);
  for (const name of "abcdef") queue.add([name === "a" ? 0 : 1, name]);
  const names = Array.from({ length: 6 }, () => queue.poll()![1]);
  strictEqual(names.join(""), "afedcb");
});
