// The application of applications.ts, with KafkaJS.

import { createRequire } from "node:module";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

const [modules, bootstrap, name] = process.argv.slice(2);
const { Kafka } = createRequire(`${modules}/`)("kafkajs");
const kafka = new Kafka({ brokers: bootstrap.split(",") });
const producer = kafka.producer();
const admin = kafka.admin();

async function subscribe(topic, onValue) {
  const consumer = kafka.consumer({ groupId: topic });
  consumer.on(consumer.events.CRASH, ({ payload: { error, restart } }) => {
    if (!restart) console.log(`error read: ${error}`);
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => onValue(message.value) });
  return consumer;
}

async function write(number) {
  const startMs = Date.now();
  await producer.send({
    topic: name,
    messages: [{ key: `${number}`, value: `${number}` }],
  });
  console.log(`acked ${number} ${Date.now() - startMs}`);
}

async function create(number) {
  const topic = `${name}-${number}`;
  await admin.createTopics({
    topics: [{ topic, numPartitions: 1, replicationFactor: 3 }],
  });
  await producer.send({ topic, messages: [{ value: "first" }] });
  let subscribed;
  await new Promise((resolve, reject) =>
    (subscribed = subscribe(topic, resolve)).catch(reject)
  );
  console.log(`created ${number}`);
  // This takes as long as the fetch in flight, up to five seconds.
  (await subscribed).disconnect().catch((error) =>
    console.log(`error create: ${error}`)
  );
}

async function repeat(step, intervalMs) {
  for (let number = 0;; number++) {
    await sleep(intervalMs);
    await step(number).catch((error) =>
      console.log(`error ${step.name}: ${error} ${error.errors ?? ""}`)
    );
  }
}

await producer.connect();
await admin.connect();
await subscribe(name, (value) => console.log(`read ${value}`));
await Promise.all([repeat(write, 100), repeat(create, 3000)]);
