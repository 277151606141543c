// Starts an image with Testcontainers' Kafka module, writes one record from outside the
// container, and prints the log end offset.

import { createRequire } from "node:module";
import process from "node:process";

// These are installed next to a copy of this file, and are no dependencies of kq.
const require = createRequire(import.meta.url);
const { KafkaContainer } = require("@testcontainers/kafka");
const kafkajs = require("kafkajs");

const container = await new KafkaContainer(process.argv[2]).withKraft().start();
const kafka = new kafkajs.Kafka({
  brokers: [`${container.getHost()}:${container.getMappedPort(9093)}`],
  logLevel: kafkajs.logLevel.NOTHING,
});
const [admin, producer] = [kafka.admin(), kafka.producer()];
try {
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic: "orders" }] });
  await producer.send({ topic: "orders", messages: [{ value: "a" }] });
  const [{ high }] = await admin.fetchTopicOffsets("orders");
  console.log(high);
} finally {
  await Promise.all([admin.disconnect(), producer.disconnect()]);
  await container.stop();
}
