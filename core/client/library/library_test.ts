// What JavaScript programs pass to the library, and `for await` over a consumer.

import {
  deepStrictEqual,
  match,
  ok,
  rejects,
  strictEqual,
  throws,
} from "node:assert/strict";
import { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { createAdmin } from "../admin.ts";
import { configMap } from "../client_settings.ts";
import { createGroupConsumer, type GroupConsumer } from "../group_consumer.ts";
import { createProducer, type Producer } from "../producer.ts";
import {
  ADMIN_ARGUMENTS,
  GROUP_CONSUMER_ARGUMENTS,
  withCheckedArguments,
} from "./arguments.ts";
import {
  unknownClientSettings,
  unknownStreamsSettings,
} from "./unknown_settings.ts";

interface Scene {
  readonly world: BrokerWorld;
  readonly producer: Producer;
  member(commitsItself?: boolean): GroupConsumer;
}

function withScene(run: (scene: Scene) => Promise<void>): Promise<void> {
  return withBrokers(1, async (world) => {
    await world.createTopic("ab", [1]);
    const config = { "bootstrap.servers": [world.bootstrap] };
    const producer = createProducer(world.zk.host, {
      ...config,
      "linger.ms": 5,
    });
    const member = (commitsItself = true): GroupConsumer => {
      const consumer = withCheckedArguments(
        createGroupConsumer(world.zk.host, {
          ...config,
          "group.id": "g",
          "auto.offset.reset": "earliest",
          "enable.auto.commit": commitsItself,
        }),
        GROUP_CONSUMER_ARGUMENTS,
      );
      consumer.subscribe("ab");
      return consumer;
    };
    await run({ world, producer, member });
    await producer.close();
  }, { overridesOf: () => ({ "group.initial.rebalance.delay.ms": 0 }) });
}

async function send(producer: Producer, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    producer.sendNoWait({ topic: "ab", value: `${i}` });
  }
  await producer.flush();
}

async function firstOffset(consumer: GroupConsumer): Promise<number> {
  const { value } = await consumer[Symbol.asyncIterator]().next();
  await consumer.close();
  return value!.offset;
}

Deno.test("settings may be numbers, booleans and arrays", () => {
  deepStrictEqual(
    Object.fromEntries(
      configMap({ a: 5, b: false, c: ["x", "y"], d: undefined }),
    ),
    { a: "5", b: "false", c: "x,y" },
  );
  throws(
    () => configMap({ ssl: {} } as never),
    /^TypeError: config\["ssl"\] must be .*got an object/,
  );
  throws(
    () => configMap(undefined as never),
    /config must be an object of settings/,
  );
});

Deno.test("unknown settings are named, with a suggestion", () => {
  deepStrictEqual(
    unknownClientSettings({ "linger.m": 5, brokers: "a:1", "group.id": "g" }),
    [
      'Unknown setting "linger.m" is ignored, did you mean "linger.ms"?',
      'Unknown setting "brokers" is ignored, did you mean "bootstrap.servers"?',
    ],
  );
  deepStrictEqual(
    unknownStreamsSettings({
      "commit.interval.m": 1,
      "producer.linger.ms": 1,
      "topic.retention.ms": 1,
    }),
    ['Unknown setting "commit.interval.m" is ignored, did you mean "commit.interval.ms"?'],
  );
});

Deno.test("headers may be strings and objects", () =>
  withScene(async ({ producer, member }) => {
    await producer.send({
      topic: "ab",
      value: "",
      headers: [{ key: "a", value: "wéb" }],
    });
    await producer.send({
      topic: "ab",
      value: "",
      headers: { a: ["1", 2], b: null, c: undefined },
    });
    const seen: string[] = [];
    const consumer = member();
    for await (const { headers, offset } of consumer) {
      seen.push(
        headers.map(({ key, value }) => `${key}=${value && decodeUtf8(value)}`)
          .join(),
      );
      if (offset === 1) await consumer.close();
    }
    deepStrictEqual(seen, ["a=wéb", "a=1,a=2,b=null"]);
  }));

Deno.test("a malformed record is rejected by the name of its field, and nothing is written", () =>
  withScene(async ({ producer }) => {
    const cases: [unknown, RegExp][] = [
      [
        { topic: "ab", key: "k", messages: [{ value: "v" }] },
        /record.value is missing.*messages/,
      ],
      [{ topic: "ab", key: "k" }, /pass null for a tombstone/],
      [
        { topic: "ab", value: { id: 1 } },
        /record.value must be .*got an object/,
      ],
      [
        { topic: "ab", value: Promise.resolve("v") },
        /record.value .*got a promise/,
      ],
      [{ topic: "ab", key: 7, value: "v" }, /record.key .*the number 7/],
      [
        { topic: "ab", value: "v", partition: "0" },
        /record.partition must be an integer/,
      ],
      [{ topic: "ab", value: "v", timestamp: 5 }, /use timestampMs/],
      [
        { topic: "ab", value: "v", timestampMs: new Date(0) },
        /record.timestampMs/,
      ],
      [
        { topic: "ab", value: "v", headers: { a: {} } },
        /record.headers\["a"\]/,
      ],
      [{ value: "v" }, /record.topic must be a string, got undefined/],
      [[{ topic: "ab", value: "v" }], /record must be one object/],
    ];
    for (const [record, message] of cases) {
      await rejects(producer.send(record as never), {
        name: "TypeError",
        message,
      });
    }
    strictEqual((await producer.send({ topic: "ab", value: null })).offset, 0);
  }));

Deno.test("methods name the argument that is wrong, and take one item for a list", () =>
  withScene(async ({ world, member }) => {
    const consumer = member();
    throws(
      () => consumer.subscribe({ topic: "ab" } as never),
      /^TypeError: subscribe: topics must be/,
    );
    throws(
      () => consumer.seek({ topic: "ab", partition: 0 }, "5" as never),
      /seek: offset must be an integer/,
    );
    await rejects(
      consumer.poll(undefined as never),
      /poll: timeoutMs must be a number/,
    );
    await consumer.close();
    const admin = withCheckedArguments(
      createAdmin(world.zk.host, { "bootstrap.servers": world.bootstrap }),
      ADMIN_ARGUMENTS,
    );
    await rejects(
      admin.createTopics([{ name: "a", numPartitions: 3 } as never]),
      /createTopics: topics\[0\].numPartitions is not a field: use partitionCount/,
    );
    await rejects(
      admin.incrementalAlterConfigs([{
        resource: { type: 2, name: "ab" },
        changes: [{ name: "retention.ms", value: "1" } as never],
      }]),
      /changes\[0\].operation must be "set", "delete", "append" or "subtract"/,
    );
    await rejects(
      admin.incrementalAlterConfigs([{
        resource: { type: 2, name: "ab" },
        changes: [{ name: "retention.ms", operation: "put" } as never],
      }]),
      /or "subtract", got "put"/,
    );
    const created = await admin.createTopics([
      { name: "a", configs: { "retention.ms": 1000 as never } },
    ]);
    strictEqual(created[0].error, null);
    await admin.deleteTopics("ab" as never);
    deepStrictEqual((await admin.listTopics()).map(({ name }) => name), ["a"]);
    admin.close();
  }));

Deno.test("for await yields every record in order, and ends when the consumer is closed", () =>
  withScene(async ({ world, producer, member }) => {
    await send(producer, 1200);
    const consumer = member();
    const closed = sleep(world.zk.host.clock, 20_500).then(() =>
      consumer.close()
    );
    let count = 0;
    for await (const { topic, partition, offset, value } of consumer) {
      deepStrictEqual([topic, partition, offset, decodeUtf8(value!)], [
        "ab",
        0,
        count,
        `${count++}`,
      ]);
    }
    await closed;
    strictEqual(count, 1200);
    await send(producer, 1);
    strictEqual(await firstOffset(member()), 1200);
  }));

Deno.test("a record whose loop body throws is not committed", () =>
  withScene(async ({ producer, member }) => {
    await send(producer, 10);
    const consumer = member();
    await rejects(async () => {
      for await (const { offset } of consumer) {
        if (offset === 3) throw new Error("handler");
      }
    }, /handler/);
    await consumer.close();
    strictEqual(await firstOffset(member()), 3);
  }));

Deno.test("commitSync and seek in the loop apply to the current record", () =>
  withScene(async ({ producer, member }) => {
    await send(producer, 10);
    const consumer = member();
    const seen: number[] = [];
    for await (const record of consumer) {
      seen.push(record.offset);
      if (record.offset === 1) consumer.seek(record, 6);
      if (record.offset < 7) continue;
      await consumer.commitSync();
      break;
    }
    await consumer.close();
    deepStrictEqual(seen, [0, 1, 6, 7]);
    strictEqual(await firstOffset(member()), 8);
  }));

Deno.test("after an exception, a new loop and a commit start at the failed record", () =>
  withScene(async ({ producer, member }) => {
    await send(producer, 10);
    const consumer = member();
    await rejects(async () => {
      for await (const { offset } of consumer) {
        if (offset === 3) throw new Error("handler");
      }
    }, /handler/);
    await consumer.commitSync();
    strictEqual((await consumer.committed(consumer.assignment))[0].offset, 3);
    strictEqual(await firstOffset(consumer), 3);
  }));

Deno.test("close waits for the loop body, within a limit", () =>
  withScene(async ({ world, producer, member }) => {
    const { clock } = world.zk.host;
    await send(producer, 10);
    for (const [bodyMs, next] of [[60_000, 0], [3000, 1]]) {
      const consumer = member();
      let closed: Promise<unknown> | undefined;
      for await (const _ of consumer) {
        void consumer.close();
        closed = consumer.close().then(() =>
          strictEqual(consumer.generationId, -1)
        );
        await sleep(clock, bodyMs);
      }
      await closed;
      strictEqual(await firstOffset(member()), next);
    }
  }));

Deno.test("a commit in onRevoked excludes the record of a body that outlasts close", () =>
  withScene(async ({ world, producer, member }) => {
    await send(producer, 10);
    const consumer = member(false);
    consumer.subscribe("ab", { onRevoked: () => consumer.commitSync() });
    for await (const { offset } of consumer) {
      if (offset < 2) continue;
      void consumer.close();
      await sleep(world.zk.host.clock, 60_000);
    }
    strictEqual(await firstOffset(member()), 2);
  }));

Deno.test("close does not wait for a loop body that awaits it", () =>
  withScene(async function body({ world, producer, member }) {
    const { clock } = world.zk.host;
    await send(producer, 1);
    const consumer = member();
    for await (const _ of consumer) {
      const startMs = clock.monotonicMs();
      await consumer.close();
      ok(clock.monotonicMs() - startMs < 1000);
    }
  }));

Deno.test("close does not wait for an anonymous loop body that awaits it, but waits for others", () =>
  withScene(async ({ world, producer, member }) => {
    const { clock } = world.zk.host;
    await send(producer, 1);
    const consumer = member();
    for await (const _ of consumer) {
      const startMs = clock.monotonicMs();
      await consumer.close();
      ok(clock.monotonicMs() - startMs < 1000);
    }
    const other = member();
    let state = "waiting";
    void (async () => {
      for await (const _ of other) {
        state = "running";
        await sleep(clock, 3000);
        state = "finished";
      }
    })();
    while (state === "waiting") await sleep(clock, 100);
    await other.close();
    strictEqual(state, "finished");
  }));

Deno.test("a loop without a subscription throws", () =>
  withScene(async ({ member }) => {
    const consumer = member();
    await consumer.unsubscribe();
    await rejects(firstOffset(consumer), /call subscribe or assign first/);
    await consumer.close();
  }));

Deno.test("readers that read ahead are rejected if commits are automatic", () =>
  withScene(async ({ producer, member }) => {
    await send(producer, 3);
    const consumer = member();
    async function* offsets() {
      for await (const { offset } of consumer) yield offset;
    }
    const sink = () => new Writable({ objectMode: true, write: () => {} });
    for (
      const read of [
        () => Readable.from(consumer).toArray(),
        () => Readable.from(offsets()).toArray(),
        () => pipeline(consumer, sink()),
        () => pipeline(offsets(), sink()),
        () => ReadableStream.from(consumer).pipeTo(new WritableStream()),
      ]
    ) await rejects(read, /^TypeError: A stream reads ahead/);
    const records = consumer[Symbol.asyncIterator]();
    const first = records.next();
    await rejects(records.next(), /Calls of next\(\) overlap/);
    await first;
    await records.return();
    await consumer.close();
    strictEqual(await firstOffset(member()), 0);
  }));

Deno.test("a stream may read a consumer that commits explicit offsets", () =>
  withScene(async ({ producer, member }) => {
    await send(producer, 3);
    const consumer = member(false);
    for await (const record of ReadableStream.from(consumer)) {
      await rejects(consumer.commitSync(), /Pass the offsets/);
      await consumer.commitSync([{ ...record, offset: record.offset + 1 }]);
      break;
    }
    await consumer.close();
    strictEqual(await firstOffset(member()), 1);
  }));

Deno.test("a loop continues after an outage of five minutes", () =>
  withScene(async ({ world, producer, member }) => {
    await send(producer, 1);
    const consumer = member();
    for await (const { offset } of consumer) {
      if (offset === 1) break;
      if (world.zk.host.clock.monotonicMs() > 300_000) continue;
      world.kill(1);
      void sleep(world.zk.host.clock, 300_000).then(() => world.start(1)).then(
        () => send(producer, 1),
      );
    }
    strictEqual(await firstOffset(consumer), 1);
  }));

Deno.test("flush and close throw the failures that no callback received", () =>
  withScene(async ({ producer }) => {
    const large = { topic: "ab", value: new Uint8Array(2_000_000) };
    producer.sendNoWait(large, () => {});
    await rejects(producer.send(large));
    await producer.flush();
    producer.sendNoWait(large);
    producer.sendNoWait({ topic: "ab", partition: 9, value: "" });
    await rejects(producer.flush(), {
      errorName: "MESSAGE_TOO_LARGE",
      message: /failed to deliver 2 records/,
    });
    producer.sendNoWait(large);
    await rejects(producer.close(), /failed to deliver 1 record:/);
  }));

Deno.test("a loop body that outlasts max.poll.interval.ms is reported, with both protocols", () =>
  withScene(async ({ world, producer }) => {
    await send(producer, 1);
    for (const protocol of ["classic", "consumer"]) {
      const warnings: string[] = [];
      const host = {
        ...world.zk.host,
        warn: (line: string) => warnings.push(line),
      };
      const consumer = createGroupConsumer(host, {
        "bootstrap.servers": world.bootstrap,
        "group.id": protocol,
        "group.protocol": protocol,
        "auto.offset.reset": "earliest",
        "max.poll.interval.ms": 10_000,
      });
      consumer.subscribe("ab");
      for await (const _ of consumer) {
        if (warnings.length > 0) break;
        await sleep(host.clock, 20_000);
        match(warnings.join(), /leaves group .*max.poll.interval.ms=10000/);
      }
      await consumer.close();
      strictEqual(warnings.length, 2);
      match(warnings[1], /lost its partitions/);
    }
  }));

Deno.test("close does not commit the last poll, unless the program has committed it", () =>
  withScene(async ({ world, producer, member }) => {
    await send(producer, 6);
    const place = { topic: "ab", partition: 0 };
    const cases: [(consumer: GroupConsumer) => unknown, number, number][] = [
      [() => {}, 2, 1],
      [(consumer) => consumer.commitSync([{ ...place, offset: 3 }]), 3, 1],
      [(consumer) => consumer.commitSync(), 4, 0],
      [(consumer) => consumer.seek(place, 3), 3, 0],
    ];
    for (const [index, [finish, offset, warningCount]] of cases.entries()) {
      const warnings: string[] = [];
      const warn = (line: string) => void warnings.push(line);
      const consumer = createGroupConsumer({ ...world.zk.host, warn }, {
        "bootstrap.servers": world.bootstrap,
        "group.id": "g",
        "max.poll.records": 2,
      });
      consumer.assign([place]);
      consumer.seek(place, 0);
      await consumer.poll(5000);
      await consumer.poll(5000);
      await finish(consumer);
      await consumer.close();
      deepStrictEqual([index, await firstOffset(member()), warnings.length], [
        index,
        offset,
        warningCount,
      ]);
    }
  }));

Deno.test("a consumer warns when an offset is out of range, but not after a seek to the end", () =>
  withScene(async ({ world, producer }) => {
    await send(producer, 2);
    const warnings: string[] = [];
    const host = {
      ...world.zk.host,
      warn: (line: string) => void warnings.push(line),
    };
    const consumer = createGroupConsumer(host, {
      "bootstrap.servers": world.bootstrap,
      "group.id": "g",
    });
    const partition = { topic: "ab", partition: 0 };
    consumer.assign([partition]);
    consumer.seek(partition, 0);
    consumer.seekToEnd();
    await consumer.poll(2000);
    consumer.seek(partition, 7);
    await consumer.poll(2000);
    deepStrictEqual(warnings, [
      "Offset 7 of ab-0 is out of range; with auto.offset.reset=latest, the consumer goes back to offset 2",
    ]);
    await consumer.close();
  }));
