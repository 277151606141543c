// Final results of windows, where Kafka Streams loses those that expire as they close.

import { deepStrictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import type { TimeWindows } from "../api.ts";
import { serdes, streamsBuilder, testDriver } from "../mod.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const COUNTS = { key: serdes.string, value: serdes.long };
const WINDOWS = {
  tumbling: { sizeMs: 10, graceMs: 5 },
  hopping: { sizeMs: 10, advanceMs: 4, graceMs: 0 },
  sliding: { differenceMs: 10, graceMs: 5 },
  session: { gapMs: 10, graceMs: 5 },
};
/** Keys, and the time relative to stream time: negative if the record is out of order. */
const records = fc.array(
  fc.tuple(
    fc.constantFrom("a", "b"),
    fc.oneof(fc.integer({ min: -20, max: 0 }), fc.nat(30), fc.nat(200_000)),
  ),
);

for (const [name, windows] of Object.entries(WINDOWS)) {
  // After the grace period, a record can extend a session that has already been emitted.
  const lateMaxMs = name === "session" ? windows.graceMs - 1 : Infinity;
  Deno.test(`each ${name} window is emitted once, with its last update`, async () => {
    await fc.assert(
      fc.property(
        records,
        fc.constantFrom("0", "100000"),
        (sent, cacheBytes) => {
          const builder = streamsBuilder(TEXT);
          const groups = builder.stream("in").groupByKey();
          for (
            const [topic, options] of [["updates", {}], ["finals", {
              emit: "close",
            }]] as const
          ) {
            groups.windowedBy(windows as TimeWindows, options).count()
              .toStream()
              .selectKey((_, { key, startMs, endMs }) =>
                `${key} ${startMs} ${endMs}`
              ).to(topic, COUNTS);
          }
          const driver = testDriver(builder.build(), {
            "statestore.cache.max.bytes": cacheBytes,
          });
          let timeMs = 1000;
          for (const [key, stepMs] of sent) {
            driver.input("in", TEXT).send(
              key,
              "v",
              timeMs + Math.max(stepMs, -lateMaxMs),
            );
            timeMs += Math.max(stepMs, 0);
          }
          driver.finish();
          const read = (topic: string) =>
            driver.output(topic, COUNTS).read().map(({ key, value }) =>
              [key, value] as const
            );
          const last = [...new Map(read("updates"))].filter(([, count]) =>
            count !== null
          );
          deepStrictEqual(read("finals").sort(), last.sort());
        },
      ),
    );
  });
}
