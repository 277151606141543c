import { deepStrictEqual } from "node:assert/strict";
import { TimeOrder } from "./time_order.ts";

const at = (...times: number[]) =>
  times.map((timestampMs) => ({ timestampMs }));
const shown = (taken: readonly [string, { readonly timestampMs: number }][]) =>
  taken.map(([place, { timestampMs }]) => `${place}${timestampMs}`).join(" ");

Deno.test("records of several inputs are merged by timestamp", () => {
  const order = new TimeOrder<string, { timestampMs: number }>(["a", "b"]);
  order.add("a", at(1, 4, 9));
  deepStrictEqual([shown(order.take()), order.waitedFor], ["", ["b"]]);
  order.add("b", at(3, 4, 5));
  deepStrictEqual([shown(order.take()), order.waitedFor], [
    "a1 b3 a4 b4 b5",
    ["b"],
  ]);
  order.end("b");
  deepStrictEqual([shown(order.take()), order.isEmpty], ["a9", true]);
});

Deno.test("nothing waits for an input that may stay idle", () => {
  const order = new TimeOrder<string, { timestampMs: number }>(["a", "b"]);
  order.add("a", at(7));
  deepStrictEqual(shown(order.take(true)), "a7");
});

Deno.test("an input keeps its own order, whatever the timestamps", () => {
  const order = new TimeOrder<string, { timestampMs: number }>(["a", "b"]);
  order.add("a", at(5, 2, 8));
  order.add("b", at(4, 6));
  order.end("a");
  order.end("b");
  deepStrictEqual(shown(order.take()), "b4 a5 a2 b6 a8");
});
