// Invalid results of a program's own functions.

import { deepStrictEqual, throws } from "node:assert/strict";
import { type KStream, serdes, streamsBuilder, testDriver } from "../mod.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const later = () => Promise.resolve() as never;
const name = "mine";

const PROMISING: Record<string, (lines: KStream<string, string>) => unknown> = {
  process: (lines) => lines.process(() => ({ process: later }), { name }),
  init: (lines) =>
    lines.process(() => ({ init: later, process() {} }), { name }),
  timer: (lines) =>
    lines.process(
      () => ({
        init: (context) => void context.every(1, "stream", later),
        process() {},
      }),
      { name },
    ),
  topic: (lines) => lines.to(later, { name }),
  partition: (lines) => lines.to("out", { name, partition: later }),
};

for (const [where, add] of Object.entries(PROMISING)) {
  Deno.test(`a promise is rejected with the operator's name: ${where}`, () => {
    const builder = streamsBuilder(TEXT);
    add(builder.stream("in"));
    throws(
      () => testDriver(builder.build()).input("in", TEXT).send("a", "b", 1),
      /mine: got a promise/,
    );
  });
}

Deno.test("a timestamp that is not a number makes a bad record", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in", { timestamp: ({ value }) => Date.parse(value) }).to(
    "out",
  );
  throws(
    () => testDriver(builder.build()).input("in", TEXT).send("a", "soon"),
    /`timestamp` option gave NaN.*in-0, offset 0/,
  );
});

Deno.test("a record from the future closes all windows, unless its timestamp is limited", () => {
  const countsWith = (limitMs: number) => {
    const builder = streamsBuilder(TEXT);
    builder.stream("in", {
      timestamp: ({ timestampMs }) => timestampMs > limitMs ? -1 : timestampMs,
    })
      .groupByKey().windowedBy({ sizeMs: 10, graceMs: 0 }).count().toStream()
      .map((count, { startMs }) => ["", `${startMs}: ${count}`]).to("out");
    const driver = testDriver(builder.build());
    for (const timeMs of [1, 9e15, 2]) {
      driver.input("in", TEXT).send("a", "", timeMs);
    }
    return driver.output("out", TEXT).read().map(({ value }) => value);
  };
  deepStrictEqual(countsWith(Infinity), ["0: 1", "9000000000000000: 1"]);
  deepStrictEqual(countsWith(1000), ["0: 1", "0: 2"]);
});
