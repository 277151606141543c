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

for (
  const [name, value] of Object.entries({ string: "é", long: 5, double: 0.1 })
) {
  const bytes = kq.serdes[name].encode(value, "t");
  await show(
    `serde ${name}`,
    () => [[...bytes], kq.serdes[name].decode(bytes, "t")],
  );
}

const place = { topic: "t", partition: 0 };
const member = kq.createGroupConsumer({
  ...config,
  "group.id": "g",
  "auto.offset.reset": "earliest",
});
member.subscribe("t");
while ((await member.poll(1000)).length === 0);
await show("group assignment", () => member.assignment);
await show("group commit", () => member.commitSync());
await member.close();

const writer = kq.createProducer({ ...config, "transactional.id": "x" });
await writer.initTransactions();
writer.beginTransaction();
await show(
  "transaction send",
  () => writer.send({ ...place, value: null, timestampMs: 2000 }),
);
await show("transaction commit", () => writer.commitTransaction());
await writer.close();

const admin = kq.createAdmin(config);
const results = {
  created: await admin.createTopics([{ name: "u", partitionCount: 2 }, {
    name: "t",
  }]),
  topics: await admin.describeTopics(["t", "missing"]),
  offsets: await admin.listOffsets([{ ...place, timestampMs: 1500 }]),
  groups: await admin.describeGroups(["g"]),
  committed: await admin.listGroupOffsets([{ group: "g", partitions: null }]),
  deletedGroups: await admin.deleteGroups(["g", "missing"]),
  deletedTopics: await admin.deleteTopics(["u"]),
};
await admin.close();
Deno.writeTextFileSync(
  "admin.json",
  JSON.stringify(results, (key, value) => {
    // Ids are random, and a release may add settings.
    if (key === "topicId" || key === "configs") return typeof value;
    return value instanceof Error ? value.errorName : value;
  }),
);
