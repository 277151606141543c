// Starts an image with Testcontainers' Kafka module, writes one record from outside the
// container, and prints the log end offset.

import process from "node:process";
import { KafkaContainer } from "@testcontainers/kafka";
import kafkajs from "kafkajs";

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
