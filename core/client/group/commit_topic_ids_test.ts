// An offset of a deleted topic must not skip records of a new topic with the same name.

import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { createAdmin } from "../admin.ts";
import { createGroupConsumer, type GroupConsumer } from "../group_consumer.ts";
import { createProducer, type Producer } from "../producer.ts";

const READ = [{ topic: "t", partition: 0, offset: 5 }];

const COMMITS: Record<
  string,
  (consumer: GroupConsumer, producer: Producer) => Promise<void>
> = {
  "positions": (consumer) => consumer.commitSync(),
  "given offsets": (consumer) => consumer.commitSync(READ),
  "given offsets, after the position is reset": async (consumer) => {
    await consumer.poll(5000);
    strictEqual(consumer.currentPosition(READ[0]), 0);
    await consumer.commitSync(READ);
  },
  "a paused partition, on close": async (consumer) => {
    consumer.pause(READ);
    await consumer.poll(0);
    await consumer.close();
  },
  "a transaction": async (consumer, producer) => {
    await producer.initTransactions();
    producer.beginTransaction();
    await rejects(
      producer.sendOffsets(READ, consumer.groupMetadata()),
      /^AbortableTransactionError: .* t-0/,
    );
    await producer.abortTransaction();
    await consumer.poll(5000);
    producer.beginTransaction();
    await producer.sendOffsets(consumer.positions(), consumer.groupMetadata());
    await producer.commitTransaction();
    strictEqual((await consumer.committed(READ))[0].offset, 0);
  },
};

for (const [name, commit] of Object.entries(COMMITS)) {
  Deno.test(`a commit skips nothing in a recreated topic: ${name}`, () =>
    withBrokers(1, async ({ bootstrap, zk: { host } }) => {
      const config = {
        "bootstrap.servers": bootstrap,
        "allow.auto.create.topics": false,
      };
      const admin = createAdmin(host, config);
      const producer = createProducer(host, config);
      const transactional = createProducer(host, {
        ...config,
        "transactional.id": "x",
      });
      const consumer = createGroupConsumer(host, {
        ...config,
        "group.id": "g",
        "auto.offset.reset": "earliest",
      });
      const sendAndRead = async (count: number): Promise<void> => {
        for (let i = 0; i < count; i++) {
          await producer.send({ topic: "t", value: "" });
        }
        while (consumer.positions()[0]?.offset !== count) {
          await consumer.poll(1000);
        }
      };
      const committed = async (): Promise<number[]> => {
        const [{ value }] = await admin.listGroupOffsets([{
          group: "g",
          partitions: null,
        }]);
        return (value ?? []).map(({ offset }) => offset).filter((offset) =>
          offset > 0
        );
      };
      await admin.createTopics([{ name: "t", partitionCount: 1 }]);
      consumer.subscribe("t");
      await sendAndRead(5);
      await admin.deleteTopics(["t"]);
      await sleep(host.clock, 1000);
      await rejects(consumer.commitAsync(), {
        errorName: "UNKNOWN_TOPIC_OR_PARTITION",
      });
      await admin.createTopics([{ name: "t", partitionCount: 1 }]);

      await commit(consumer, transactional);
      deepStrictEqual(await committed(), []);

      if (consumer.generationId >= 0) {
        await sendAndRead(3);
        await consumer.commitSync();
        deepStrictEqual(await committed(), [3]);
      }
      await Promise.all(
        [consumer, producer, transactional, admin].map((client) =>
          client.close()
        ),
      );
    }, {
      overridesOf: () => ({
        "auto.create.topics.enable": "false",
        "transaction.state.log.num.partitions": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.min.isr": 1,
      }),
    }));
}
