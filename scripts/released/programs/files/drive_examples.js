// Prints the output of a release's example applications, which are in examples/.

import { serdes, testDriver } from "kq";

const serdesOf = (value) => ({ key: serdes.string, value });
const order = (amount) => ["orders", JSON.stringify({ customer: "k", amount })];

/** @param inputs The topic and value of each record. They are 40 seconds apart. */
async function drive(name, inputs, output, outputSerde = serdes.string) {
  const driver = testDriver((await import(`./examples/${name}.ts`)).default);
  // idle_devices.ts gives the time 0 a special meaning.
  driver.advance(1);
  for (const [index, [topic, value]] of inputs.entries()) {
    const serde = typeof value === "number" ? serdes.double : serdes.string;
    driver.input(topic, serdesOf(serde)).send("k", value, index * 40_000);
  }
  driver.advance(70_000);
  for (
    const { key, value } of driver.output(output, serdesOf(outputSerde)).read()
  ) console.log(name, key, value);
}

await drive(
  "word_count",
  [["lines", "To be or not to be"]],
  "counts",
  serdes.long,
);
await drive("exactly_once_copy", [order(2.5), order(-1)], "checked-orders");
await drive(
  "enrichment",
  [["customers", '{"name":"Ada","region":"eu"}'], order(2.5), order(4)],
  "turnover",
  serdes.double,
);
await drive(
  "late_records",
  [20, 23, 19].map((reading) => ["temperatures", reading]),
  "highest",
);
await drive("idle_devices", [["signals", "on"]], "device-states");
