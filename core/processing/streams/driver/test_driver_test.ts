// Behavior beyond the results that are compared with Kafka Streams: actionable errors,
// headers, store queries.

import {
  deepStrictEqual,
  match,
  ok,
  strictEqual,
  throws,
} from "node:assert/strict";
import {
  type KeyValueStore,
  serdes,
  type SessionStore,
  streamsBuilder,
  testDriver,
  type WindowStore,
} from "../mod.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const COUNTS = { key: serdes.string, value: serdes.long };

Deno.test("a word count topology counts words", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("lines").flatMapValues((line) => line.split(" "))
    .groupBy((word) => word).count({ store: "counts" })
    .toStream().to("counts", { value: serdes.long });
  const driver = testDriver(builder.build());
  driver.input("lines", TEXT).send("", "a b a", 5);
  const counts = driver.output("counts", COUNTS).read()
    .map(({ key, value }) => [key, value]);
  deepStrictEqual(counts, [["a", 1], ["b", 1], ["a", 2]]);
  const store = driver.store<KeyValueStore<string, number>>("counts");
  deepStrictEqual(store.entry("a"), { value: 2, timestampMs: 5 });
  deepStrictEqual([...store.range("a", "b")], [["a", 2], ["b", 1]]);
  strictEqual(store.get("c"), null);
  deepStrictEqual(driver.output("counts", COUNTS).read(), []);
});

Deno.test("headers go with their records", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in").mapValues((value) => value + value).to("out");
  const driver = testDriver(builder.build());
  const headers = [{ key: "trace", value: Uint8Array.of(7) }];
  driver.input("in", TEXT).send("k", "v", 1, headers);
  const [record] = driver.output("out", TEXT).read();
  deepStrictEqual(record, { key: "k", value: "vv", timestampMs: 1, headers });
});

Deno.test("window and session stores can be queried", () => {
  const builder = streamsBuilder(TEXT);
  const groups = builder.stream("in").groupByKey();
  groups.windowedBy({ sizeMs: 10, graceMs: 0 }).count({ store: "windows" });
  groups.windowedBy({ gapMs: 5, graceMs: 0 }).count({ store: "sessions" });
  const driver = testDriver(builder.build());
  for (const timeMs of [1, 3, 12]) {
    driver.input("in", TEXT).send("k", "", timeMs);
  }
  const windows = driver.store<WindowStore<string, number>>("windows");
  deepStrictEqual(
    windows.windows("k", 0, 100).map(({ startMs, value }) => [startMs, value]),
    [[0, 2], [10, 1]],
  );
  const sessions = driver.store<SessionStore<string, number>>("sessions");
  deepStrictEqual([...sessions.ended(0, 100)], [
    [{ key: "k", startMs: 1, endMs: 3 }, 2],
    [{ key: "k", startMs: 12, endMs: 12 }, 1],
  ]);
});

Deno.test("a cached session that is merged after it has expired gets a tombstone", () => {
  // In the second case, the session's segment has been dropped too.
  for (const lastMs of [1015, 70_000]) {
    const builder = streamsBuilder(TEXT);
    builder.stream("in").groupByKey().windowedBy({ gapMs: 10, graceMs: 5 })
      .count().toStream()
      .selectKey((_, { startMs, endMs }) => `${startMs}-${endMs}`)
      .to("out", { value: serdes.long });
    const driver = testDriver(builder.build());
    const timesMs = [1000];
    for (let ms = 1015; ms <= lastMs; ms += 10) timesMs.push(ms);
    const mergedKey = `1000-${timesMs.at(-1)}`;
    timesMs.push(1010);
    for (const ms of timesMs) driver.input("in", TEXT).send("k", "", ms);
    const latest = new Map(
      driver.output("out", COUNTS).read().map(({ key, value }) => [key, value]),
    );
    deepStrictEqual([...latest].filter(([, count]) => count !== null), [
      [mergedKey, timesMs.length],
    ]);
  }
});

Deno.test("a promise is rejected with the operator's name and the record's position", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in")
    .mapValues((value) => Promise.resolve(value), { name: "look-up" })
    .to("out", { value: serdes.json() });
  const driver = testDriver(builder.build());
  throws(
    () => driver.input("in", TEXT).send("k", "v", 1),
    /^ProcessingError: look-up: got a promise.*in-0, offset 0/,
  );
});

Deno.test("a value that its serde cannot write is named", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in").mapValues((value) => value.length).to("out");
  const driver = testDriver(builder.build());
  throws(
    () => driver.input("in", TEXT).send("k", "v", 1),
    /KSTREAM-SINK-0000000002: expected a text, got 1 \(number\): give the operator/,
  );
});

Deno.test("a topology without a serde is not built", () => {
  const builder = streamsBuilder();
  builder.stream("in").to("out");
  throws(
    () => builder.build(),
    /KSTREAM-SOURCE-0000000000: no serde for its keys/,
  );
});

Deno.test("a build error says what to change", () => {
  const reject = (
    build: (builder: ReturnType<typeof streamsBuilder<string, string>>) => void,
    reason: RegExp,
  ) =>
    throws(() => {
      const builder = streamsBuilder(TEXT);
      build(builder);
      builder.build({ named: true });
    }, reason);
  reject((builder) => {
    builder.stream("in").to("out");
    builder.table("in");
  }, /in is already read by KSTREAM-SOURCE-0000000000/);
  reject((builder) => {
    builder.stream("in").groupByKey().count();
  }, /KSTREAM-AGGREGATE-STATE-STORE-\d+-changelog: the names change/);
  reject((builder) => {
    builder.table("in").suppress({ until: "close" });
  }, /needs a table with windows/);
  reject((builder) => {
    builder.stream("in").split({ 1: () => true });
  }, /a branch cannot be called 1/);
  reject((builder) => {
    builder.stream("in").filter(() => true, { name: "a/b" });
  }, /"a\/b" cannot be a name/);
  reject((builder) => {
    builder.stream("in").groupByKey().windowedBy({
      sizeMs: 5,
      advanceMs: 6,
      graceMs: 0,
    });
  }, /advanceMs is 6, more than sizeMs/);
  reject((builder) => {
    builder.table("in", { kind: "versioned" }).toStream().toTable({
      store: "s",
    });
    builder.stream("other").join(builder.table("x", { store: "x" }), (a) => a, {
      graceMs: 5,
    });
  }, /graceMs needs a table with a history/);
});

Deno.test("a topology is built once", () => {
  const builder = streamsBuilder(TEXT);
  const stream = builder.stream("in");
  const topology = builder.build();
  strictEqual(builder.build(), topology);
  stream.to("out");
  throws(() => builder.build(), /build\(\) was called before/);
});

Deno.test("the time of a record may come from the record", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in", { timestamp: ({ value }) => Number(value) }).to("out");
  const driver = testDriver(builder.build());
  for (const value of ["30", "-1", "20"]) {
    driver.input("in", TEXT).send("k", value, 5);
  }
  const times = driver.output("out", TEXT).read().map(({ timestampMs }) =>
    timestampMs
  );
  deepStrictEqual(times, [30, 20]);
  const plain = streamsBuilder(TEXT);
  plain.stream("in").to("out");
  const other = testDriver(plain.build());
  throws(() => other.input("in", TEXT).send("k", "v", -5), /has the time -5/);
});

Deno.test("unreadable records may be skipped, and then do not advance stream time", () => {
  const numbers = { key: serdes.string, value: serdes.int32 };
  const builder = streamsBuilder(numbers);
  const times: number[] = [];
  builder.stream("in").process(() => {
    let now: () => number;
    return {
      init: (context) => void (now = () => context.streamTimeMs),
      process: () => void times.push(now()),
    };
  });
  const skipped: string[] = [];
  const driver = testDriver(builder.build(), {}, {
    onBadRecord(step, error, { offset }, { value }) {
      skipped.push(`${step} ${offset} ${value?.length} ${error.message}`);
      return "skip";
    },
  });
  const input = driver.input("in", numbers);
  input.send("k", 1, 5);
  driver.input("in", TEXT).send("k", "not a number", 1000);
  input.send("k", 1, -7);
  input.send("k", 1, 6);
  deepStrictEqual(times, [5, 6]);
  strictEqual(skipped.length, 2);
  match(skipped[0], /^decode 1 12 KSTREAM-SOURCE-0000000000: .*in-0, offset 1/);
  match(skipped[1], /^decode 2 4 .*has the time -7.*in-0, offset 2/);
});

Deno.test("an unreadable record is named in the error if nothing skips it", () => {
  const numbers = { key: serdes.string, value: serdes.int32 };
  const builder = streamsBuilder(numbers);
  builder.stream("in", { timestamp: ({ value }) => value! }).to("out");
  const driver = testDriver(builder.build());
  throws(
    () => driver.input("in", TEXT).send("k", "not a number", 1),
    /^ProcessingError: KSTREAM-SOURCE-0000000000: .*in-0, offset 0/,
  );
});

Deno.test("topics may be selected by a regular expression", () => {
  const builder = streamsBuilder(TEXT);
  builder.stream(/log-.*/).to((_, key) => `by-${key}`);
  const driver = testDriver(builder.build());
  driver.input("log-a", TEXT).send("x", "1", 1);
  driver.input("log-b", TEXT).send("x", "2", 2);
  strictEqual(driver.output("by-x", TEXT).read().length, 2);
  throws(() => driver.input("my-log-a", TEXT), /does not read my-log-a/);
});

Deno.test("a processor sees its record's source, and is closed with the driver", () => {
  const builder = streamsBuilder(TEXT);
  let isClosed = false;
  const places: unknown[] = [];
  builder.stream("in").process(() => {
    let place: () => unknown;
    return {
      init(context) {
        place = () => ({ ...context.source, taskId: context.taskId });
        throws(() => context.store("none"), /there is no store none/);
        throws(() => context.every(0, "wall", () => {}), /at least 1 ms/);
      },
      process: () => void places.push(place()),
      close() {
        isClosed = true;
      },
    };
  });
  const driver = testDriver(builder.build());
  driver.input("in", TEXT).send("k", "v", 1);
  deepStrictEqual(places, [
    { topic: "in", partition: 0, offset: 0, taskId: "0_0" },
  ]);
  driver.close();
  ok(isClosed);
});

Deno.test("finish() emits the results that wait for later records", () => {
  const builder = streamsBuilder(TEXT);
  const [left, right] = [builder.stream("left"), builder.stream("right")];
  const windows = { sizeMs: 10, graceMs: 5 };
  const groups = left.groupByKey();
  const counts = groups.windowedBy(windows).count().suppress({
    until: "close",
  });
  counts.toStream().selectKey((_, { key }) => key)
    .to("suppressed", { value: serdes.long });
  for (
    const [name, { emit, ...kind }] of Object.entries({
      time: { ...windows, emit: "close" as const },
      sliding: { differenceMs: 10, graceMs: 5, emit: "close" as const },
      session: { gapMs: 10, graceMs: 5, emit: "close" as const },
    })
  ) {
    groups.windowedBy(kind as typeof windows, { emit }).count().toStream()
      .selectKey((_, { key }) => key).to(name, { value: serdes.long });
  }
  left.leftJoin(right, (a, b) => `${a}+${b}`, {
    beforeMs: 5,
    afterMs: 5,
    graceMs: 5,
  }).to("joined");
  const driver = testDriver(builder.build());
  driver.input("left", TEXT).send("k", "v", 20);
  const outputs = ["joined", "session", "sliding", "suppressed", "time"];
  const read = () =>
    outputs.map((topic) =>
      driver.output(topic, { ...TEXT, value: serdes.bytes }).read().length
    );
  deepStrictEqual(read(), [0, 0, 0, 0, 0]);
  driver.finish();
  deepStrictEqual(read(), [1, 1, 1, 1, 1]);
  driver.finish();
  deepStrictEqual(read(), [0, 0, 0, 0, 0]);
});

Deno.test("a fold may change its aggregate in place", () => {
  const builder = streamsBuilder(TEXT);
  const groups = builder.stream("in").groupByKey();
  const lists = {
    value: serdes.json<string[]>(),
    from: (): string[] => [],
    add: (list: string[], value: string) => {
      list.push(value);
      return list;
    },
  };
  const grouped = { key: serdes.string, value: serdes.string };
  groups.aggregate(lists)
    .groupBy((list, key) => [key, list.join("")], grouped)
    .reduce((a, b) => `${a}+${b}`, (a, b) => `${a}-${b}`).toStream().to(
      "tables",
    );
  groups.windowedBy({ differenceMs: 5, graceMs: 10 }).aggregate(lists)
    .toStream()
    .map((list, { key, startMs }) => [key, `${startMs}:${list?.join("")}`])
    .to("sliding");
  const driver = testDriver(builder.build(), {
    "statestore.cache.max.bytes": "0",
  });
  const input = driver.input("in", TEXT);
  for (const [value, timeMs] of [["a", 10], ["c", 14], ["b", 12]] as const) {
    input.send("k", value, timeMs);
  }
  const valuesOf = (topic: string) =>
    driver.output(topic, TEXT).read().map(({ value }) => value);
  deepStrictEqual(valuesOf("tables"), ["a", "a-a+ac", "a-a+ac-ac+acb"]);
  deepStrictEqual(valuesOf("sliding").slice(-4), [
    "11:cb",
    "9:acb",
    "7:ab",
    "13:c",
  ]);
});
