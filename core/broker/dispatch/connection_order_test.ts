import { deepEqual, equal } from "node:assert/strict";
import { requestOrderScenario } from "../../testing/scenarios/request_order.ts";
import { expectCaught, replace } from "../../testing/scenarios/safeguards.ts";
import { ConnectionOrder, type RequestKind } from "./connection_order.ts";

Deno.test("Produce requests overlap each other, also after they were queued, and nothing else", async () => {
  const order = new ConnectionOrder(() => undefined);
  const kinds: RequestKind[] = [
    "poll",
    "poll",
    "produce",
    "produce",
    "exclusive",
    "produce",
  ];
  let startedCount = 0;
  for (const kind of kinds) {
    order.enqueue(kind, () => {
      startedCount++;
      order.beginWait(kind);
    });
  }
  const counts = [startedCount];
  while (counts.length < kinds.length) {
    equal(order.mayStart("produce"), false);
    order.endWait();
    await Promise.resolve();
    counts.push(startedCount);
  }
  deepEqual(counts, [1, 2, 4, 4, 5, 6]);
  equal(order.mayStart("produce"), true);
  equal(order.mayStart("coordination"), false);
});

Deno.test("the simulation catches a request that starts before its turn", () =>
  expectCaught(
    requestOrderScenario,
    /returned offset \d+ after a response with high watermark/,
    () => replace(ConnectionOrder, "mayStart", () => () => true),
  ));
