// Runs every JavaScript and TypeScript example of the manual's library pages, in Node, with the
// installed package. An example that is a fragment gets the names that it uses from PRELUDES.
//
// usage: node manual_examples.mjs DOCS_FOLDER

import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { promisify } from "node:util";
import { createAdmin } from "kq";
import { startBroker } from "kq/testing";

// It is installed next to a copy of this file, and is no dependency of kq.
const { transformSync } = createRequire(import.meta.url)("esbuild");

const PAGES = ["client-library", "queues", "streams", "use-in-tests"];

const CLIENTS = `
  const producer = kq.createProducer(CONFIG);
  const consumer = kq.createGroupConsumer({ ...CONFIG, "group.id": "g" + process.pid, "auto.offset.reset": "earliest" });`;
const BUILDER = `
  const builder = kq.streamsBuilder({ key: kq.serdes.string, value: kq.serdes.json() });`;
/** Ends a loop as its user would, after the first record. */
const signalAtOutput = (signal) => `
  const log = console.log;
  console.log = (...parts) => { log(...parts); ${signal}; };`;

/** By a text that only that example has: the code before and after it, and what it must print. */
const PRELUDES = {
  "apples": {
    before: signalAtOutput('process.kill(process.pid, "SIGINT")'),
    output: /0 0 \{"apples":2\}/,
  },
  "consumer.poll(1000)": {
    before: `${CLIENTS}
      consumer.assign([{ topic: "orders", partition: 0 }]);
      await consumer.position(consumer.assignment[0]);`,
    after: "await consumer.close(); await producer.close();",
    output: /orders 0 1/,
  },
  "orders.serialize": {
    before: `${CLIENTS}
      const { createSchemaRegistry } = kq;
      consumer.assign([{ topic: "orders", partition: 0 }]);
      consumer.seek(consumer.assignment[0], 1);
      ${signalAtOutput("consumer.close()")}`,
    after: "await producer.close();",
    output: /id: 7/,
  },
  "createShareConsumer": {
    before: `${signalAtOutput('process.kill(process.pid, "SIGTERM")')}
      const producer = kq.createProducer(CONFIG);
      await producer.send({ topic: "emails", value: "ada" });
      await producer.close();
      const send = (value) => (console.log(new TextDecoder().decode(value)), true);`,
    output: /ada/,
  },
  "export default builder.build()": { file: "word_count.mjs" },
  "words.start()": {},
  "mapValuesAsync": {
    before: `${BUILDER} const findCustomer = async (id) => "customer " + id;`,
    after: `
      const driver = kq.testDriver(builder.build());
      const json = { key: kq.serdes.string, value: kq.serdes.json() };
      driver.input("orders", json).send("k", { customerId: 7 });
      await driver.settle();
      console.log(driver.output("enriched", json).read()[0].value);`,
    output: /customer 7/,
  },
  "totalSchema": {
    before: `${BUILDER}
      const { createSchemaRegistry } = kq;
      const totalSchema = { type: "record", name: "Total", fields: [{ name: "total", type: "double" }] };`,
    after: "await kq.testDriver(builder.build()).prepare();",
  },
  "testDriver(topology)": {
    after: 'console.log(driver.store("counts").get("a"));',
    output: /^2$/m,
  },
  "import { startBroker }": {},
  "broker.faults.add": {
    before: `
      import { startBroker } from "kq/testing";
      const broker = await startBroker({ topics: ["t"], faults: true });`,
    after: `
      const producer = kq.createProducer(broker.clientConfig);
      console.log((await producer.send({ topic: "t", value: "" })).offset, await fault.hits());
      await producer.close();
      await broker.stop();`,
    output: /0 1/,
  },
};

const examples = PAGES.flatMap((page) =>
  [
    ...readFileSync(`${process.argv[2]}/${page}.md`, "utf8").matchAll(
      /^```[jt]s\n(.*?)^```/gms,
    ),
  ]
    .map(([, code], index) => ({ name: `${page}-${index + 1}`, code }))
);
const broker = await startBroker({
  topics: ["orders", "emails", "lines", "counts"],
  registry: true,
});
const admin = createAdmin(broker.clientConfig);
await admin.alterShareGroupOffsets("mailers", [{
  topic: "emails",
  partition: 0,
  offset: 0,
}]);
admin.close();

let failedCount = 0;
for (const { name, code } of examples) {
  try {
    const prelude = Object.entries(PRELUDES).find(([text]) =>
      code.includes(text)
    )?.[1];
    if (prelude === undefined) throw new Error("add it to PRELUDES");
    const { before = "", after = "", output = /(?:)/, file = `${name}.mjs` } =
      prelude;
    const source = `import * as kq from "kq"; const CONFIG = ${
      JSON.stringify(broker.clientConfig)
    };\n${before}\n${code}\n${after}`
      .replaceAll(/(127\.0\.0\.1|localhost):9092/g, broker.bootstrapServers)
      .replaceAll("http://127.0.0.1:8081", broker.registryUrl)
      .replaceAll("word_count.ts", "word_count.mjs");
    writeFileSync(file, transformSync(source, { loader: "ts" }).code);
    const { stdout } = await promisify(execFile)(process.execPath, [file], {
      timeout: 120_000,
      killSignal: "SIGKILL",
    });
    if (!output.test(stdout)) {
      throw new Error(`it printed ${JSON.stringify(stdout)}`);
    }
  } catch (error) {
    failedCount++;
    console.log(`FAIL ${name}: ${error.message}`);
  }
}
await broker.stop();
console.log(`${examples.length - failedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount === 0 ? 0 : 1;
