// An example program that uses kq as a library, in Deno and, compiled, in Node.
// scripts/packaging/installed runs it against the installed package.
//
//   node example.js 127.0.0.1:9092 TOPIC       prints what it has read

import {
  createAdmin,
  createConsumer,
  createGroupConsumer,
  createProducer,
  KafkaError,
  type RecordMetadata,
} from "kq";
import process from "node:process";

const [server, topic] = process.argv.slice(2);
const config = { "bootstrap.servers": server };
const read: string[] = [];
const text = (bytes: Uint8Array | null) =>
  bytes === null ? "none" : new TextDecoder().decode(bytes);

const admin = createAdmin(config);
const topics = [{ name: topic, partitionCount: 1 }];
for (let round = 0; round < 2; round++) {
  const [{ error }] = await admin.createTopics(topics);
  read.push(error instanceof KafkaError ? error.errorName : "created");
}

const producer = createProducer({ ...config, "compression.type": "gzip" });
const sent: RecordMetadata[] = await Promise.all([
  producer.send({ topic, key: "7", value: "two apples" }),
  producer.send({ topic, key: "8", value: "a pear" }),
]);
read.push(...sent.map(({ offset }) => String(offset)));
await producer.close();

const consumer = createConsumer(config);
consumer.assign([{ topic, partition: 0 }]);
consumer.seekToBeginning();
const member = createGroupConsumer({
  ...config,
  "group.id": topic,
  "auto.offset.reset": "earliest",
});
member.subscribe([topic]);
for (const reader of [consumer, member]) {
  for (let count = 0; count < sent.length;) {
    for (const { records } of await reader.poll(1000)) {
      count += records.length;
      read.push(...records.map(({ value }) => text(value)));
    }
  }
}
await member.commitSync();
await member.close();
consumer.close();
admin.close();
console.log(read.join(", "));
