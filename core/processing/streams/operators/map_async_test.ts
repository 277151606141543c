// mapValuesAsync, serdes that wait, and promises where nothing waits.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
  throws,
} from "node:assert/strict";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { sleep } from "../../../platform/host/host.ts";
import {
  StreamsInstance,
  withWords,
} from "../../../testing/fixtures/streams_fixture.ts";
import { type Serde, serdes, streamsBuilder, testDriver } from "../mod.ts";

const TEXT = { key: serdes.string, value: serdes.string };

async function ticks(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await undefined;
}

Deno.test("calls overlap up to the limit, never for one key, and results keep their order", async () => {
  const running = new Set<string>();
  let most = 0;
  const builder = streamsBuilder(TEXT);
  builder.stream("in").mapValuesAsync(async (value, key) => {
    ok(!running.has(key));
    most = Math.max(most, running.add(key).size);
    await ticks(Number(value) * 7 % 23);
    running.delete(key);
    return `${value}!`;
  }, { concurrency: 3 }).to("out");
  const driver = testDriver(builder.build());
  const values = Array.from({ length: 100 }, (_, i) => `${i}`);
  for (const value of values) {
    driver.input("in", TEXT).send(`k${+value % 5}`, value);
  }
  throws(() => driver.output("out", TEXT).read(), /await driver.settle/);
  await driver.settle();
  deepStrictEqual(
    driver.output("out", TEXT).read().map(({ value }) => value),
    values.map((value) => `${value}!`),
  );
  strictEqual(most, 3);
});

Deno.test("a table update does not overtake a record in flight", async () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in").mapValuesAsync((value) => Promise.resolve(value))
    .join(builder.table("prices"), (value, price) => `${value} ${price}`)
    .to("out");
  const driver = testDriver(builder.build());
  driver.input("prices", TEXT).send("k", "old", 1);
  driver.input("in", TEXT).send("k", "first", 2);
  driver.input("prices", TEXT).send("k", "new", 3);
  driver.input("in", TEXT).send("k", "second", 4);
  await driver.settle();
  deepStrictEqual(
    driver.output("out", TEXT).read().map(({ value }) => value),
    ["first old", "second new"],
  );
});

Deno.test("a rejected call fails with its record's position", async () => {
  const builder = streamsBuilder(TEXT);
  builder.stream("in").mapValuesAsync((value) =>
    value === "bad" ? Promise.reject(new Error("no such row")) : value
  ).to("out");
  const driver = testDriver(builder.build());
  for (const value of ["a", "bad", "b"]) {
    driver.input("in", TEXT).send(value, value);
  }
  await rejects(driver.settle(), /no such row.*in-0, offset 1/);
  throws(
    () => builder.stream("other").mapValuesAsync((v) => v, { concurrency: 0 }),
    /options.concurrency must be a positive integer, got 0/,
  );
  throws(
    () =>
      builder.stream("third").mapValuesAsync((v) => v, { timeout: 5 } as never),
    /options.timeout is unknown/,
  );
});

Deno.test("a promise from a serde, or inside a JSON value, is an error", () => {
  const waiting = {
    encode: (value: string) => Promise.resolve(serdes.string.encode(value, "")),
    decode: (bytes: Uint8Array) => Promise.resolve(decodeUtf8(bytes)),
  } as unknown as Serde<string>;
  const builder = streamsBuilder(TEXT);
  builder.stream("decode", { value: waiting }).to("out");
  builder.stream("encode").to("out", { value: waiting });
  builder.stream("nested").mapValues((value) => ({
    user: Promise.resolve(value),
  }))
    .to("out", { value: serdes.json() });
  const topology = builder.build();
  for (const topic of ["decode", "encode", "nested"]) {
    throws(
      () => testDriver(topology).input(topic, TEXT).send("k", "v"),
      /got a promise/,
    );
  }
  strictEqual(decodeUtf8(serdes.json().encode({ a: {} }, "")), '{"a":{}}');
});

for (const seed of [1, 2, 3]) {
  Deno.test(`exactly once holds across kills with calls in flight (seed ${seed})`, () =>
    withWords(async (scene, world) => {
      const { clock } = world.zk.host;
      let calls = 0;
      const topology = () => {
        const builder = streamsBuilder(TEXT);
        builder.stream("lines").mapValuesAsync(async (line) => {
          await sleep(clock, ++calls * 37 % 150);
          return line;
        }, { concurrency: 4 })
          .flatMapValues((line) => line.split(" "))
          .groupBy((word) => word, { name: "words" })
          .count({ store: "counts", cache: false })
          .toStream().mapValues(String).to("counts");
        return builder.build();
      };
      const instance = new StreamsInstance(world, "app1", seed);
      for (let round = 0; round < 3; round++) {
        await instance.run(topology());
        await scene.feed(60, 5 * seed);
        instance.kill();
      }
      const streams = await instance.run(topology());
      await scene.expectCounted();
      ok(calls > 180, "no call was in flight at a kill");
      await streams.close();
    }, seed));
}

Deno.test("a call that hangs times out, and a handler may skip its record", () =>
  withWords(async (scene, world) => {
    const builder = streamsBuilder(TEXT);
    builder.stream("lines").mapValuesAsync(
      (value) => value === "hang" ? new Promise<string>(() => {}) : value,
      { timeoutMs: 500 },
    ).to("counts", { partition: () => 0 });
    const errors: string[] = [];
    const streams = await new StreamsInstance(world, "app1", 1).run(
      builder.build(),
      {},
      {
        onBadRecord(_step, { message }) {
          errors.push(message);
          return "skip";
        },
      },
    );
    await scene.send(
      ...["hang", "a"].map((value) => ({
        topic: "lines",
        partition: 1,
        value,
      })),
    );
    deepStrictEqual(await scene.output(1), ["0 a"]);
    match(errors.join(), /timeoutMs=500.*lines-1, offset 0/);
    await streams.close();
  }));

Deno.test("serdes are prepared for each topic that they write, and before they decode", () =>
  withWords(async (scene, world) => {
    const { clock } = world.zk.host;
    const prepared = new Set<string>();
    const fetched = new Set<string>();
    const value: Serde<string> = {
      async prepare(topic, part) {
        await sleep(clock, 10);
        prepared.add(`${topic}-${part}`);
      },
      async prepareDecode(encoded) {
        await sleep(clock, 10);
        for (const bytes of encoded) fetched.add(decodeUtf8(bytes));
      },
      encode(text, topic) {
        ok(prepared.has(`${topic}-value`), topic);
        return serdes.string.encode(text, topic);
      },
      decode(bytes) {
        ok(fetched.has(decodeUtf8(bytes)));
        return decodeUtf8(bytes);
      },
    };
    const builder = streamsBuilder({ key: serdes.string, value });
    builder.stream("lines").groupBy(() => "all", { name: "all" })
      .reduce((_, last) => last, { store: "last" })
      .toStream().to("counts", { partition: () => 0 });
    const streams = await new StreamsInstance(world, "app1", 1).run(
      builder.build(),
    );
    await scene.send({ topic: "lines", value: "a" });
    deepStrictEqual(await scene.output(1), ["0 a"]);
    deepStrictEqual([...prepared].sort(), [
      "app-all-repartition-value",
      "app-last-changelog-value",
      "counts-value",
    ]);
    await streams.close();
  }));
