import { deepStrictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { PartitionQueue, ProducerBatch } from "./producer_batch.ts";
import type { DeliveryCallback } from "./producer_record.ts";

Deno.test("each record's own callback gets its offset and timestamp", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.nat(2), { maxLength: 50, size: "max" }),
      (owners) => {
        const reported: number[][] = [];
        const callbacks = [0, 1].map(
          (owner): DeliveryCallback => (_, metadata) => {
            reported.push([owner, metadata!.offset, metadata!.timestampMs]);
          },
        );
        const batch = new ProducerBatch({ topic: "t", partition: 0 }, {
          serial: 0,
          createdMs: 0,
          reservedBytes: 0,
          format: { maxBytes: 10_000, compression: "none" },
        });
        owners.forEach((owner, i) =>
          batch.tryAppend(
            { key: null, value: null, timestampMs: 1e12 - i },
            callbacks[owner],
          )
        );
        batch.succeed(7, -1);
        deepStrictEqual(
          reported,
          owners.flatMap((owner, i) =>
            owner === 2 ? [] : [[owner, 7 + i, 1e12 - i]]
          ),
        );
      },
    ),
  );
});

Deno.test("the open span starts at the oldest batch without a response", () => {
  const queue = new PartitionQueue("t", 0);
  const batches = [0, 1, 2, 3].map((serial) =>
    new ProducerBatch(queue, {
      serial,
      createdMs: 0,
      reservedBytes: 0,
      format: { maxBytes: 100, compression: "none" },
    })
  );
  queue.waiting.push(...batches);
  for (const batch of batches) queue.took(batch);
  const spans = [0, 2, 1, 3].map((index) => {
    queue.landed(batches[index]);
    return queue.openSpan;
  });
  deepStrictEqual(spans, [3, 3, 1, 0]);
});
