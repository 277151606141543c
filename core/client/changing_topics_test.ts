// Clients that outlive a change of their topic.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { type Host, sleep } from "../platform/host/host.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../testing/fixtures/broker_world.ts";
import { type Admin, createAdmin } from "./admin.ts";
import { createGroupConsumer } from "./group_consumer.ts";
import { createProducer, type Producer } from "./producer.ts";
import { createShareConsumer } from "./share/share_consumer.ts";

const AGE_MS = 10_000;
const SHORT_AGE = { "metadata.max.age.ms": AGE_MS };

interface Scene {
  readonly world: BrokerWorld;
  readonly host: Host;
  readonly admin: Admin;
  readonly config: { readonly "bootstrap.servers": string };
}

/** The partition counts of the topic `t` before and after each change. */
const CHANGES = {
  "grows": [2, 4],
  "is recreated larger": [2, 4],
  "is recreated smaller": [4, 2],
  "appears late": [0, 4],
} as const;
type Change = keyof typeof CHANGES;

function withTopic(
  partitionCount: number,
  test: (scene: Scene) => Promise<void>,
): Promise<void> {
  return withBrokers(1, async (world) => {
    const { host } = world.zk;
    const config = { "bootstrap.servers": world.bootstrap };
    const admin = createAdmin(host, config);
    if (partitionCount > 0) {
      await admin.createTopics([{ name: "t", partitionCount }]);
    }
    await test({ world, host, admin, config });
    admin.close();
  }, {
    overridesOf: () => ({
      "auto.create.topics.enable": "false",
      "share.coordinator.state.topic.num.partitions": 1,
      "share.coordinator.state.topic.replication.factor": 1,
      "share.coordinator.state.topic.min.isr": 1,
    }),
  });
}

async function apply({ admin, host }: Scene, change: Change): Promise<void> {
  const [before, partitionCount] = CHANGES[change];
  const topics = [{ name: "t", partitionCount }];
  if (change === "grows") await admin.createPartitions(topics);
  else {
    if (before > 0) await admin.deleteTopics(["t"]);
    await sleep(host.clock, 1000);
    await admin.createTopics(topics);
  }
  await sleep(host.clock, 500);
}

/** Sends a burst of keys, and returns their partitions. */
function sendKeys(producer: Producer): Promise<number[]> {
  return Promise.all(
    Array.from(
      { length: 30 },
      async (_, key) =>
        (await producer.send({ topic: "t", key: `${key}`, value: "" }))
          .partition,
    ),
  );
}

for (const change of Object.keys(CHANGES) as Change[]) {
  const [before, after] = CHANGES[change];

  Deno.test(`idle and busy producers place keys like a new producer after a topic ${change}`, () =>
    withTopic(before, async (scene) => {
      const { host, config } = scene;
      const producers = Array.from(
        { length: 4 },
        () => createProducer(host, { ...config, ...SHORT_AGE }),
      );
      const [idle, busy, asking, fresh] = producers;
      if (before > 0) await Promise.all([idle, busy, asking].map(sendKeys));
      await apply(scene, change);
      for (let ms = 0; ms <= AGE_MS; ms += 500) {
        await busy.send({ topic: "t", partition: 0, value: "" });
        await sleep(host.clock, 500);
      }
      const expected = await sendKeys(fresh);
      equal(new Set(expected).size, after);
      deepEqual(await sendKeys(idle), expected);
      deepEqual(await sendKeys(busy), expected);
      equal((await asking.partitionsFor("t")).length, after);
      await Promise.all(producers.map((each) => each.close()));
    }));

  Deno.test(`each kind of consumer reads all partitions after a topic ${change}`, () =>
    withTopic(before, async (scene) => {
      const { host, config } = scene;
      const members = ["classic", "consumer"].flatMap((protocol) =>
        ["t", /t/].map((subscription) => {
          const member = createGroupConsumer(host, {
            ...config,
            // Nothing else tells a classic group of added partitions.
            ...protocol === "classic" && change === "grows" ? SHORT_AGE : {},
            "group.id": `${protocol}-${typeof subscription}`,
            "group.protocol": protocol,
          });
          member.subscribe(subscription);
          return member;
        })
      );
      const share = createShareConsumer(host, { ...config, "group.id": "s" });
      share.subscribe(["t"]);
      let isDone = false;
      const counts = Promise.all([...members, share].map(async (consumer) => {
        const seen = new Set<number>();
        while (!isDone) {
          for (const each of await consumer.poll(1000)) {
            seen.add(each.partition);
          }
        }
        await consumer.close();
        return seen.size;
      }));
      await sleep(host.clock, AGE_MS);
      await apply(scene, change);
      await sleep(host.clock, 3 * AGE_MS);
      const producer = createProducer(host, config);
      await sendKeys(producer);
      await producer.close();
      await sleep(host.clock, 3000);
      isDone = true;
      deepEqual(await counts, Array(5).fill(after));
    }));
}

Deno.test("a record for a partition that was just added is sent, and one for a missing partition fails", () =>
  withTopic(2, async (scene) => {
    const producer = createProducer(scene.host, scene.config);
    const send = (partition: number) =>
      producer.send({ topic: "t", partition, value: "" });
    await send(0);
    await apply(scene, "grows");
    const sent = await Promise.all([3, 0, 3, 0].map(send));
    deepEqual(sent.map(({ offset }) => offset), [0, 1, 1, 2]);
    await rejects(send(4), /has no partition 4: it has 4/);
    await producer.close();
  }));

for (const blockMaxMs of [100, 60_000]) {
  Deno.test(`with expired metadata and max.block.ms=${blockMaxMs}, a record is still buffered during an outage`, () =>
    withTopic(2, async ({ world, host, config }) => {
      const producer = createProducer(host, {
        ...config,
        ...SHORT_AGE,
        "max.block.ms": blockMaxMs,
      });
      await sendKeys(producer);
      await world.broker(1).stop();
      await sleep(host.clock, 2 * AGE_MS);
      const sent = sendKeys(producer);
      await sleep(host.clock, 70_000);
      await world.start(1);
      equal(new Set(await sent).size, 2);
      await producer.close();
    }));
}
