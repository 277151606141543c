// Jest needs no configuration for kq, with or without ts-jest.
//
//   npx jest --testRegex jest.test.cjs

const { createGroupConsumer, createProducer } = require("kq");
const { startBroker } = require("kq/testing");

let broker;
beforeAll(async () => {
  broker = await startBroker({ topics: ["orders"] });
}, 60_000);
afterAll(() => broker.stop(), 60_000);

test("a record that is produced is consumed", async () => {
  const producer = createProducer(broker.clientConfig);
  await producer.send({ topic: "orders", value: Buffer.from("two apples") });
  await producer.close();

  const consumer = createGroupConsumer({
    ...broker.clientConfig,
    "group.id": "billing",
    "auto.offset.reset": "earliest",
  });
  consumer.subscribe("orders");
  for await (const { value } of consumer) {
    expect(new TextDecoder().decode(value)).toBe("two apples");
    break;
  }
  await consumer.close();
}, 60_000);
