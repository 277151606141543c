// The share consumer on three simulated brokers.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { type Admin, createAdmin } from "../admin.ts";
import type { ShareCounts } from "../admin/types.ts";
import type { SettingValue } from "../client_settings.ts";
import { createProducer } from "../producer.ts";
import {
  createShareConsumer,
  type ShareConsumer,
  type ShareRecord,
} from "./share_consumer.ts";

const EXPLICIT = {
  "share.acknowledgement.mode": "explicit",
  "share.acquire.mode": "record_limit",
};
const LOCK_MS = 30_000;

const NO_RENEWAL = { ...EXPLICIT, "share.lock.renewal.enable": false };

interface Queue {
  readonly world: BrokerWorld;
  readonly admin: Admin;
  join(settings?: Record<string, SettingValue>): ShareConsumer;
  /** Sends each value to the partition `value % partitionCount`. */
  produce(...values: number[]): Promise<void>;
  wait(delayMs: number): Promise<void>;
  lag(): Promise<number>;
  /** The counts of the first partition. */
  counts(): Promise<ShareCounts>;
  readonly warnings: readonly string[];
}

function withQueue(
  partitionCount: number,
  test: (queue: Queue) => Promise<void>,
) {
  return withBrokers(3, async (world) => {
    const warnings: string[] = [];
    const host = {
      ...world.zk.host,
      warn: (line: string) => warnings.push(line),
    };
    const config = { "bootstrap.servers": world.bootstrap };
    const admin = createAdmin(host, config);
    const producer = createProducer(host, config);
    const consumers: ShareConsumer[] = [];
    await admin.createTopics([{
      name: "t",
      partitionCount,
      replicationFactor: 3,
    }]);
    await admin.alterConfigs([{
      resource: { type: 32, name: "g" },
      configs: { "share.auto.offset.reset": "earliest" },
    }]);
    await test({
      world,
      admin,
      join: (settings) => {
        const consumer = createShareConsumer(host, {
          ...config,
          "group.id": "g",
          ...settings,
        });
        consumer.subscribe(["t"]);
        consumers.push(consumer);
        return consumer;
      },
      produce: async (...values) => {
        await Promise.all(
          values.map((value) =>
            producer.send({
              topic: "t",
              partition: value % partitionCount,
              value: `${value}`,
            })
          ),
        );
      },
      wait: (delayMs) => sleep(host.clock, delayMs),
      warnings,
      counts: async () =>
        (await admin.listShareGroupOffsets(["g"]))[0].value![0].counts!,
      lag: async () =>
        (await admin.listShareGroupOffsets(["g"]))[0].value!.reduce(
          (sum, { lag }) => sum + lag!,
          0,
        ),
    });
    await Promise.all([producer, ...consumers].map((each) => each.close()));
    admin.close();
  }, {
    overridesOf: () => ({
      "offsets.topic.replication.factor": 3,
      "share.coordinator.state.topic.replication.factor": 3,
      "share.coordinator.state.topic.num.partitions": 3,
    }),
  });
}

function shown(records: readonly ShareRecord[]): string[] {
  return records.map(({ value, deliveryCount }) =>
    `${decodeUtf8Lossy(value!)}@${deliveryCount}`
  ).sort();
}

async function take(
  consumer: ShareConsumer,
  count: number,
): Promise<ShareRecord[]> {
  const records: ShareRecord[] = [];
  while (records.length < count) {
    const polled = await consumer.poll(60_000, {
      maxRecords: count - records.length,
    });
    ok(polled.length > 0, `only ${shown(records)} arrived`);
    records.push(...polled);
  }
  return records;
}

Deno.test("implicit mode accepts at the next poll or commit; close releases", () =>
  withQueue(1, async ({ join, produce, lag }) => {
    await produce(0, 1);
    const first = join();
    await take(first, 2);
    await produce(2);
    deepEqual(shown(await take(first, 1)), ["2@1"]);
    await first.close();
    const second = join();
    equal((await take(second, 1))[0].offset, 2);
    await second.commitSync();
    equal(await lag(), 0);
  }));

Deno.test("explicit mode accepts, releases and rejects, in any order", () =>
  withQueue(1, async ({ join, produce, lag }) => {
    await produce(0, 1, 2, 3);
    const consumer = join(EXPLICIT);
    const [a, b, c, d] = await take(consumer, 4);
    equal(consumer.acquisitionLockTimeoutMs, LOCK_MS);
    consumer.acknowledge(d, "reject");
    consumer.acknowledge(b, "release");
    equal(await consumer.acknowledge(c), null);
    deepEqual(shown(await take(consumer, 1)), ["1@2"]);
    consumer.acknowledge(a);
    await consumer.commitSync();
    equal(await lag(), 1);
    ok(await consumer.acknowledge(a) !== null);
    await rejects(consumer.commitSync(), /already acknowledged/);
  }));

Deno.test("with a record limit, no more is acquired from three leaders than was asked for", () =>
  withQueue(3, async ({ join, produce, wait }) => {
    await produce(0, 1, 2, 3, 4, 5);
    const consumer = join(NO_RENEWAL);
    const held = await take(consumer, 1);
    consumer.acknowledge(held[0]);
    // Any other acquired record would lose its lock.
    await wait(2 * LOCK_MS);
    const rest = await take(consumer, 5);
    deepEqual(shown([...held, ...rest]), [
      "0@1",
      "1@1",
      "2@1",
      "3@1",
      "4@1",
      "5@1",
    ]);
  }));

Deno.test("an expired lock fails only its own record", () =>
  withQueue(1, async ({ join, produce, wait }) => {
    await produce(0, 1);
    const consumer = join(NO_RENEWAL);
    const [old] = await take(consumer, 1);
    await wait(LOCK_MS / 2);
    const [young] = await take(consumer, 1);
    await wait(LOCK_MS / 2 + 2000);
    const errors = await Promise.all([
      consumer.acknowledge(old),
      consumer.acknowledge(young),
    ]);
    deepEqual(errors.map((error) => error !== null), [true, false]);
    deepEqual(shown(await take(consumer, 1)), ["0@2"]);
  }));

Deno.test("locks are renewed up to max.poll.interval.ms", () =>
  withQueue(1, async ({ join, produce }) => {
    await produce(0, 1);
    const slow = join({
      ...EXPLICIT,

      "max.poll.interval.ms": 3 * LOCK_MS,
    });
    const [finished] = await take(slow, 2);
    const other = join(EXPLICIT);
    deepEqual(await other.poll(3 * LOCK_MS), []);
    equal(await slow.acknowledge(finished), null);
    deepEqual(shown(await take(other, 1)), ["1@2"]);
  }));

Deno.test("for await accepts as it goes, and releases the record that it is left at", () =>
  withQueue(1, async ({ join, produce, warnings }) => {
    await produce(0, 1, 2, 3);
    const consumer = join();
    const seen: ShareRecord[] = [];
    for await (const record of consumer) {
      seen.push(record);
      if (record.offset === 0) consumer.acknowledge(record, "reject");
      if (record.offset === 2) break;
    }
    await consumer.commitSync();
    for await (const record of consumer) {
      if (seen.push(record) === 5) consumer.close();
    }
    deepEqual(shown(seen), ["0@1", "1@1", "2@1", "2@2", "3@1"]);
    match(warnings.join(), /t:0 offset 0, attempt 1: the record is discarded/);
  }));

Deno.test("after its leader is killed, a held record is delivered again and a confirmed one is not", () =>
  withQueue(1, async ({ world, admin, join, produce, lag }) => {
    await produce(0, 1);
    const consumer = join(EXPLICIT);
    const [confirmed, held] = await take(consumer, 2);
    equal(await consumer.acknowledge(confirmed), null);
    const { leader } = (await admin.describeTopics(["t"]))[0].partitions[0];
    world.kill(leader);
    ok(await consumer.acknowledge(held) !== null);
    const [again] = await take(consumer, 1);
    equal(again.offset, 1);
    equal(await consumer.acknowledge(again), null);
    equal(await lag(), 0);
    await world.start(leader);
  }));

Deno.test("a recreated topic is read from its start", () =>
  withQueue(1, async ({ admin, join, produce, wait }) => {
    await produce(0);
    const consumer = join();
    await take(consumer, 1);
    await consumer.commitSync();
    await admin.deleteTopics(["t"]);
    await wait(1000);
    await admin.createTopics([{ name: "t", partitionCount: 1 }]);
    await produce(7);
    deepEqual(shown(await take(consumer, 1)), ["7@1"]);
  }));

Deno.test("a drained member hands over its partitions, and can still acknowledge", () =>
  withQueue(3, async ({ join, produce }) => {
    await produce(0, 1, 2);
    const leaving = join(EXPLICIT);
    const held = await take(leaving, 1);
    held.push(...await leaving.drain());
    const rest = await take(join(EXPLICIT), 3 - held.length);
    deepEqual(shown([...held, ...rest]), ["0@1", "1@1", "2@1"]);
    equal(await leaving.acknowledge(held[0]), null);
    await rejects(leaving.poll(0), /drained/);
  }));

const upTo = (count: number) => [...Array(count).keys()];

Deno.test("a slow loop uses up no attempt of records that it has not seen", () =>
  withQueue(1, async ({ join, produce, wait }) => {
    await produce(...upTo(700));
    const counts: number[] = [];
    // Each consumer is fast at first, so it prefetches; then it is slow, and is closed.
    for (const end of [600, 700]) {
      const consumer = join();
      for await (const { deliveryCount } of consumer) {
        counts.push(deliveryCount);
        if (counts.length === 590) await wait(2 * LOCK_MS);
        if (counts.length === end) void consumer.close();
      }
      await consumer.close();
    }
    deepEqual(counts, Array(700).fill(1));
  }));

Deno.test("finished records are acknowledged before an exception leaves the loop", () =>
  withQueue(1, async ({ join, produce, lag, wait, counts }) => {
    await produce(...upTo(100));
    const consumer = join();
    await rejects(async () => {
      for await (const { offset } of consumer) {
        if (offset === 50) throw new Error("handler");
      }
    }, /handler/);
    consumer.cluster.close();
    await wait(100);
    equal(await lag(), 50);
    equal((await counts()).retried, 1);
  }));

Deno.test("a loop loses no record while its target is down for two minutes", async () => {
  for (const recordCount of [1, 2, 7, 300]) {
    await withQueue(1, async ({ world, join, produce, counts }) => {
      await produce(...upTo(recordCount));
      const { clock } = world.zk.host;
      const upAtMs = clock.monotonicMs() + 120_000;
      const consumer = join();
      let doneCount = 0;
      for await (const record of consumer) {
        if (clock.monotonicMs() < upAtMs) {
          await consumer.acknowledge(record, "release");
        } else if (++doneCount === recordCount) void consumer.close();
      }
      await consumer.close();
      const { discarded, retried } = await counts();
      equal(discarded, 0);
      ok(retried <= 20, `${retried} retries`);
    });
  }
});

Deno.test("the last attempt gets the longest delay, unless there is a dead-letter topic", async () => {
  const cases: [Record<string, string>, number[]][] = [
    [{}, [1, 2, 4, 120]],
    [{ "share.delivery.count.limit": "2" }, [120]],
    [{ "errors.deadletterqueue.topic.name": "dlq.t" }, [1, 2, 4, 8]],
  ];
  for (const [configs, expectedSeconds] of cases) {
    await withQueue(1, async ({ world, admin, join, produce }) => {
      await admin.createTopics([{
        name: "dlq.t",
        configs: { "errors.deadletterqueue.group.enable": "true" },
      }]);
      await admin.alterConfigs([{
        resource: { type: 32, name: "g" },
        configs: { "share.auto.offset.reset": "earliest", ...configs },
      }]);
      await produce(0);
      const timesMs: number[] = [];
      const consumer = join();
      for await (const record of consumer) {
        timesMs.push(world.zk.host.clock.monotonicMs());
        if (timesMs.length > expectedSeconds.length) break;
        consumer.acknowledge(record, "release");
      }
      deepEqual(
        timesMs.slice(1).map((atMs, i) =>
          Math.floor((atMs - timesMs[i]) / 1000)
        ),
        expectedSeconds,
      );
    });
  }
});

Deno.test("probes spare last attempts through an outage of half an hour, and a restart", () =>
  withQueue(1, async ({ world, join, produce, counts, warnings }) => {
    await produce(...upTo(40));
    const { clock } = world.zk.host;
    const startMs = clock.monotonicMs();
    const minute = () => (clock.monotonicMs() - startMs) / 60_000;
    let doneCount = 0;
    // A new worker does not know of the outage before five jobs have failed.
    for (const [endMinute, lostCount] of [[25, 0], [Infinity, 5]]) {
      const consumer = join();
      for await (const record of consumer) {
        if (minute() < 30) consumer.acknowledge(record, "release");
        else doneCount++;
        if (minute() >= endMinute || doneCount === 35) void consumer.close();
      }
      await consumer.close();
      equal((await counts()).discarded, lostCount);
    }
    ok(!warnings.join().includes("not finished within"));
  }));

Deno.test("a stream cannot read a share consumer", () =>
  withQueue(1, ({ join }) =>
    rejects(
      ReadableStream.from(join()).getReader().read(),
      /A stream reads ahead .*would be accepted/,
    )));

Deno.test("a discarded record is reported, and the totals survive a restart of all brokers", () =>
  withQueue(1, async ({ world, admin, join, produce, counts, warnings }) => {
    await produce(0, 1, 2, 3);

    const consumer = join();
    for await (const record of consumer) {
      if (record.offset !== 1) continue;
      if (record.deliveryCount === 5) {
        equal((await counts()).inFlight, 1);
        void consumer.close();
      }
      consumer.acknowledge(record, "release");
    }
    await consumer.close();
    match(warnings.join(), /t:0 offset 1, attempt 5: .*is discarded/);
    await produce(4, 5, 6);
    await admin.deleteRecords([{ topic: "t", partition: 0, beforeOffset: 6 }]);
    for (const id of [1, 2, 3]) world.kill(id);
    await Promise.all([1, 2, 3].map((id) => world.start(id)));
    deepEqual(shown(await take(join(), 1)), ["6@1"]);
    const { lastLossMs, ...rest } = await counts();
    deepEqual(rest, {
      inFlight: 1,
      retried: 4,
      deadLettered: 0,
      discarded: 1,
      expired: 2,
    });
    ok(lastLossMs! > 0);
  }));

Deno.test("a second member helps with a backlog in one partition", () =>
  withQueue(3, async ({ join, produce, wait }) => {
    const consumers = [join(), join()];
    await wait(20_000);
    await produce(...upTo(60).map((value) => 3 * value));
    const counts = [0, 0];
    await Promise.all(consumers.map(async (consumer, index) => {
      for await (const _ of consumer) {
        await wait(1000);
        counts[index]++;
        if (counts[0] + counts[1] === 60) {
          consumers.forEach((each) => each.close());
        }
      }
    }));
    ok(Math.min(...counts) >= 25, `${counts}`);
  }));

Deno.test("a copy of a record can be released, in a loop and after a poll", () =>
  withQueue(1, async ({ join, produce }) => {
    await produce(0);
    const consumer = join();
    const [first] = await take(consumer, 1);
    equal(await consumer.acknowledge({ ...first }, "release"), null);
    const counts: number[] = [];
    for await (const record of consumer) {
      counts.push(record.deliveryCount);
      ok(await consumer.acknowledge({ ...first }) !== null);
      if (counts.length === 2) break;
      equal(await consumer.acknowledge({ ...record }, "release"), null);
    }
    deepEqual(counts, [2, 3]);
  }));

Deno.test("a handler that outlasts max.poll.interval.ms is reported once", () =>
  withQueue(1, async ({ join, produce, wait, warnings }) => {
    await produce(0);
    for await (const _ of join({ "max.poll.interval.ms": LOCK_MS })) {
      await wait(LOCK_MS - 1000);
      equal(warnings.length, 0);
      await wait(3 * LOCK_MS);
      equal(warnings.length, 1);
      break;
    }
    match(warnings[0], /t:0 offset 0, attempt 1: not finished within/);
  }));

Deno.test("close reports a record whose body hangs in its last attempt", () =>
  withQueue(1, async ({ join, produce, wait, warnings, counts }) => {
    await produce(0);
    const consumer = join();
    for await (const record of consumer) {
      if (record.deliveryCount < 5) consumer.acknowledge(record, "release");
      else {
        void consumer.close({ timeoutMs: 2000 });
        await wait(5000);
      }
    }
    equal((await counts()).discarded, 1);
    match(warnings.join(), /attempt 5: .*is discarded/);
  }));
