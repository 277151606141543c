// Transactions and groups on replicated partitions: their state survives a leader change.
import { moveIn } from "../../testing/fixtures/cluster_fixture.ts";

import { deepEqual, equal, ok } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import { createConsumer } from "../../client/consumer.ts";
import { createGroupConsumer } from "../../client/group_consumer.ts";
import { createProducer, type Producer } from "../../client/producer.ts";
import { until } from "../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";

const OWN_TOPICS = ["__consumer_offsets", "__transaction_state"];

/** Runs transactions in sequence, aborting every third; returns the committed values. */
async function runTransactions(
  producer: Producer,
  { from, count }: { readonly from: number; readonly count: number },
): Promise<string[]> {
  const committed: string[] = [];
  for (let number = from; number < from + count; number++) {
    producer.beginTransaction();
    for (const partition of [0, 1]) {
      const value = `${number}/${partition}`;
      producer.sendNoWait({ topic: "t", partition, value });
      if (number % 3 !== 0) committed.push(value);
    }
    await producer.flush();
    if (number % 3 !== 0) await producer.commitTransaction();
    else await producer.abortTransaction();
  }
  return committed;
}

/** Reads what read_committed consumers see from the beginning, and expects nothing after it. */
async function readCommitted(
  world: BrokerWorld,
  count: number,
): Promise<string[]> {
  const consumer = createConsumer(world.zk.host, {
    "bootstrap.servers": world.bootstrap,
    "isolation.level": "read_committed",
    "auto.offset.reset": "earliest",
  });
  consumer.assign([0, 1].map((partition) => ({ topic: "t", partition })));
  const values: string[] = [];
  for (let rest = 100; rest > 0; rest--) {
    for (const { records } of await consumer.poll(500)) {
      for (const { value } of records) values.push(decodeUtf8(value!));
    }
    // Any surplus records would arrive by the next poll.
    if (values.length >= count) rest = Math.min(rest, 2);
  }
  consumer.close();
  return values.sort();
}

/** What a broker knows of the transactions in a partition. */
function transactionsIn(world: BrokerWorld, id: number, partition: number) {
  const log = world.broker(id).broker.partitions.get("t", partition).log!;
  const { abortedTransactions } = log.read(0, {
    maxBytes: 2 ** 20,
    minOneBatch: true,
    upToOffset: log.lastStableOffset,
    withAborted: true,
  });
  return {
    endOffset: log.logEndOffset,
    lastStableOffset: log.lastStableOffset,
    producers: [...log.producers.snapshot()],
    aborted: abortedTransactions,
  };
}

Deno.test("producers and aborted transactions are the same on every replica, whichever leads", () =>
  withBrokers(3, async (world) => {
    const assignments = new Map([[0, [1, 2, 3]], [1, [2, 3, 1]]]);
    const { cluster } = world.broker(1).broker;
    await cluster.createTopic({ name: "t", assignments });
    const producer = createProducer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
      "transactional.id": "x",
    });
    await producer.initTransactions();
    const committed = await runTransactions(producer, { from: 0, count: 6 });
    for (const killed of [1, 2]) {
      // A transaction is open in the partitions that the killed broker leads.
      producer.beginTransaction();
      for (const partition of [0, 1]) {
        const value = `open/${killed}/${partition}`;
        await producer.send({ topic: "t", partition, value });
        committed.push(value);
      }
      world.kill(killed);
      await producer.commitTransaction();
      const from = 6 * killed;
      committed.push(
        ...await runTransactions(producer, { from, count: 6 }),
      );
      await world.start(killed);
      await world.untilAll(({ broker }) =>
        broker.cluster.image.topics.get("t")!.partitions
          .every(({ isr }) => isr.length === 3)
      );
    }
    await producer.close();
    deepEqual(await readCommitted(world, committed.length), committed.sort());
    for (const partition of [0, 1]) {
      const all = () =>
        [1, 2, 3].map((id) => transactionsIn(world, id, partition));
      await until(world.zk.host, () => {
        const ends = all().map(({ lastStableOffset }) => lastStableOffset);
        return new Set(ends).size === 1 && ends[0] === all()[0].endOffset;
      });
      const [one, two, three] = all();
      deepEqual(two, one);
      deepEqual(three, one);
      equal(one.aborted?.length, 6);
      ok(one.producers.length > 0);
    }
  }, { overridesOf: () => ({ "min.insync.replicas": 2 }) }));

Deno.test("groups and transactions of a cluster that began with one broker outlive that broker", () =>
  withBrokers(3, async (world) => {
    for (const id of [3, 2]) await world.broker(id).stop();
    const [{ broker: { cluster } }] = world.brokers;
    await until(world.zk.host, () => cluster.image.brokers.size === 1);
    await cluster.createTopic({
      name: "t",
      partitionCount: 2,
      replicationFactor: 1,
    });
    const client = { "bootstrap.servers": world.bootstrap };
    const producer = createProducer(world.zk.host, {
      ...client,
      "transactional.id": "x",
    });
    await producer.initTransactions();
    const consumer = createGroupConsumer(world.zk.host, {
      ...client,
      "group.id": "g",
      "isolation.level": "read_committed",
      "auto.offset.reset": "earliest",
    });
    const read: string[] = [];
    let assignedCount = 0;
    consumer.subscribe(["t"], {
      onAssigned: () => void assignedCount++,
    });
    const untilRead = async (values: readonly string[]) => {
      while (read.length < values.length) {
        for (const { records } of await consumer.poll(200)) {
          for (const { value } of records) read.push(decodeUtf8(value!));
        }
        await consumer.commitSync();
      }
      deepEqual([...read].sort(), [...values].sort());
    };
    const committed = await runTransactions(producer, { from: 0, count: 6 });
    await untilRead(committed);

    for (const id of [2, 3]) await world.start(id);
    const moves = [0, 1].map((index) => ({ index, replicas: [1, 2, 3] }));
    deepEqual(await moveIn(cluster, "t", moves), [null, null]);
    // Clients continue while the replicas are created.
    committed.push(...await runTransactions(producer, { from: 6, count: 6 }));
    await untilRead(committed);
    await until(
      world.zk.host,
      () =>
        ["t", ...OWN_TOPICS].every((name) =>
          cluster.image.topics.get(name)!.partitions
            .every(({ isr }) => isr.length === 3)
        ),
    );

    world.kill(1);
    committed.push(...await runTransactions(producer, { from: 12, count: 6 }));
    await untilRead(committed);
    equal(assignedCount, 1, "no rebalance, whoever coordinates the group");
    await consumer.close();
    await producer.close();
    await world.start(1);
  }));
