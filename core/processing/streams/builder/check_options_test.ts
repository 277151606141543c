// Mistakes in the options of a program that has no type check.

import { match, throws } from "node:assert/strict";
import { serdes, streamsBuilder } from "../mod.ts";
import type { Any } from "./parts.ts";
import { warningsOf } from "../../../testing/fixtures/process_warnings.ts";

const TEXT = { key: serdes.string, value: serdes.string };

Deno.test("misspelled, misplaced and missing options are rejected", () => {
  const builder: Any = streamsBuilder(TEXT);
  const [stream, table] = [builder.stream("a"), builder.table("b")];
  const group = stream.groupByKey();
  const add = () => "";
  const windows = { sizeMs: 10, graceMs: 0 };
  const sessions = { gapMs: 10, graceMs: 0 };
  const cases: [() => unknown, RegExp][] = [
    [() => builder.stream("c", { timestmap: add }), /did you mean "timestamp"/],
    [() => stream.to("c", { valeu: serdes.long }), /did you mean "value"/],
    [() => stream.toTable({ kind: "in-memory" }), /kind must be persistent or/],
    [() => group.windowedBy({ ...windows, advance: 5 }), /option "advance"/],
    [() => group.windowedBy({ ...windows, emit: "close" }), /second argument/],
    [() => group.windowedBy(windows, { emit: "final" }), /update or close/],
    [() => group.aggregate({ add }), /"from" is required/],
    [() => group.cogroup(add).aggregate({ from: "" }), /"from" is required/],
    [() => group.windowedBy(sessions).aggregate({ from: add, add }), /"merge"/],
    [() => table.groupBy(add).aggregate({ from: add, add }), /"subtract"/],
    [() => table.suppress({ maxRecords: 1 }), /expected until/],
    [() => table.outerJoin(table, add, { on: add }), /needs join or leftJoin/],
    [() => stream.join(table, add, { on: add }), /call selectKey first/],
  ];
  for (const [call, message] of cases) throws(call, message);
});

Deno.test("an ignored option that leaves the results right is a warning", () => {
  const builder: Any = streamsBuilder(TEXT);
  const group = builder.stream("a").groupByKey();
  const cases: [() => unknown, RegExp][] = [
    [() => group.count({ stor: "s" }), /count: .*"stor", did you mean "store"/],
    [() => group.count("s"), /expected an object of options, got a string/],
    [() => builder.stream("b", { topic: "b" }), /unknown option "topic"/],
    [() => builder.build({ optimise: true }), /did you mean "optimize"/],
  ];
  for (const [call, message] of cases) match(warningsOf(call).join(), message);
});

Deno.test("operators can share an object of options", () => {
  const builder = streamsBuilder(TEXT);
  const options = { ...TEXT, store: "latest" };
  builder.stream("a", options).groupByKey(options).reduce(
    (_, value) => value,
    options,
  );
  builder.build();
});
