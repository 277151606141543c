import { equal, match, rejects } from "node:assert/strict";
import { CommandCluster } from "../../testing/scenarios/commands/world.ts";
import { createConsumer } from "../consumer.ts";
import { createGroupConsumer } from "../group_consumer.ts";
import { createProducer } from "../producer.ts";
import { createStreams } from "../../processing/streams/runtime/streams.ts";
import { wordCount } from "../../testing/fixtures/streams_fixture.ts";
import { MemoryDatabases } from "../../testing/fixtures/memory_databases.ts";

const TENANT = {
  "bootstrap.servers": "b1:9093",
  "security.protocol": "SASL_PLAINTEXT",
  "sasl.mechanism": "PLAIN",
  "sasl.username": "tenant",
  "sasl.password": "pw",
  "auto.offset.reset": "earliest",
};
const MEMBER = { ...TENANT, "group.id": "billing" };

Deno.test("each member warns of a denied topic, and reads it once it may", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("orders");
    await cluster.kq("topic create other");
    await cluster.kq("acl add tenant read --group billing --topic other");
    const warnings: string[] = [];
    const host = {
      ...cluster.terminal.host,
      warn: (line: string) => void warnings.push(line),
    };
    const members = [1, 2].map(() => createGroupConsumer(host, MEMBER));
    for (const member of members) member.subscribe(["orders", "other"]);
    const poll = (ms: number) =>
      Promise.all(members.map((member) => member.poll(ms)));
    await poll(500);
    equal(warnings.length, 2);
    match(warnings[1], /^Not authorized to access topics: \[orders\]/);
    await poll(70_000);
    equal(warnings.length, 4);
    await cluster.kq("acl add tenant read --topic orders");
    equal((await poll(30_000)).flat()[0].topic, "orders");
    equal(warnings.length, 4);
    for (const member of members) await member.close();
  }));

Deno.test("a denied topic fails a stream application, and a consumer with throw.on.denied.topic", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.fill("orders");
    await cluster.kq("topic create counts");
    await cluster.kq(
      "acl add tenant all --group billing --topic billing --topic counts --transactional-id billing- --prefix",
    );
    const { host } = cluster.terminal;
    const consumer = createGroupConsumer(host, {
      ...MEMBER,
      "throw.on.denied.topic": "true",
    });
    consumer.subscribe("orders");
    await rejects(consumer.poll(500), {
      errorName: "TOPIC_AUTHORIZATION_FAILED",
    });
    await consumer.close();
    await rejects(
      createStreams(
        { ...host, databases: new MemoryDatabases() },
        wordCount("orders"),
        {
          ...TENANT,
          "application.id": "billing",
        },
      ).start(),
      /Not authorized.*orders/,
    );
  }));

Deno.test("a wrong password looks neither like an idle topic nor like an outage", () =>
  CommandCluster.run(async (cluster) => {
    const warnings: string[] = [];
    const host = {
      ...cluster.terminal.host,
      warn: (line: string) => void warnings.push(line),
    };
    const config = {
      ...TENANT,
      "sasl.password": "wrong",
      "max.block.ms": "3000",
    };
    const consumer = createConsumer(host, config);
    consumer.assign([{ topic: "orders", partition: 0 }]);
    await consumer.poll(3000);
    await consumer.close();
    equal(warnings.length, 1);
    match(warnings[0], /password/);
    const producer = createProducer(host, config);
    await rejects(producer.send({ topic: "orders", value: null }), {
      errorName: "SASL_AUTHENTICATION_FAILED",
    });
    await producer.close();
  }));
