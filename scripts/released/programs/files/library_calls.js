// Prints what the library returns, one line per call.

import { inspect, isDeepStrictEqual } from "node:util";
import * as kq from "kq";

const config = { "bootstrap.servers": Deno.env.get("KQ_BOOTSTRAP_SERVER") };

// A record that never arrives must not block the test.
Deno.unrefTimer(setTimeout(() => Deno.exit(124), 120_000));

async function show(name, call) {
  try {
    const options = {
      depth: null,
      breakLength: Infinity,
      compact: true,
      sorted: true,
    };
    console.log(`${name}: ${inspect(await call(), options)}`);
  } catch (error) {
    console.log(`${name}: throws ${error.name}`);
  }
}

const sent = new TextEncoder().encode("hello");
const producer = kq.createProducer(config);
await show(
  "send",
  () =>
    producer.send({
      topic: "t",
      key: "k",
      value: sent,
      timestampMs: 1000,
      headers: { a: "b" },
    }),
);
await producer.close();

const consumer = kq.createConsumer({
  ...config,
  "auto.offset.reset": "earliest",
});
consumer.assign([{ topic: "t", partition: 0 }]);
for await (const record of consumer) {
  await show("equal bytes", () => isDeepStrictEqual(record.value, sent));
  await show("bytes as text", () => String(record.value));
  await show("record", () => JSON.stringify(record));
  break;
}
await consumer.close();

for (const subscriptions of [["a", "b"], ["a", /a.*/], [/^orders/]]) {
  const member = kq.createGroupConsumer({ ...config, "group.id": "g" });
  await show(
    `subscribe ${subscriptions}`,
    () => subscriptions.forEach((topics) => member.subscribe(topics)),
  );
  await member.close();
}

function mapJson(json, map) {
  const text = { key: kq.serdes.string, value: kq.serdes.string };
  const builder = kq.streamsBuilder({ ...text, value: kq.serdes.json() });
  builder.stream("in").mapValues(map).to("out");
  const driver = kq.testDriver(builder.build());
  driver.input("in", text).send("k", json, 1);
  return driver.output("out", text).read()[0].value;
}
await show("plain JSON", () => mapJson('{"a":[1.50,1e3,null,"é"]}', (v) => v));
await show(
  "long decimal",
  () =>
    mapJson(
      '{"shop":"a","rate":0.3333333333333333333333333333}',
      (v) => v.shop,
    ),
);
await show(
  "long integer",
  () => mapJson('{"id":1234567890123456789}', (v) => v.id),
);
