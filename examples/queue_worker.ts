// A worker of the share group "mailers". Start several: they share the records of "emails",
// also of a single partition.
//
//   deno run --allow-all examples/queue_worker.ts

// deno-lint-ignore-file kq/world -- an application has its own process

import { createShareConsumer } from "kq";
import process from "node:process";

const consumer = createShareConsumer({
  "bootstrap.servers": process.env.KAFKA_BOOTSTRAP_SERVERS ?? "localhost:9092",
  "group.id": "mailers",
});
process.once("SIGTERM", () => consumer.close());

consumer.subscribe(["emails"]);
for await (const record of consumer) {
  const address = new TextDecoder().decode(record.value ?? undefined);
  if (!address.includes("@")) {
    // Another attempt would not help: it goes to the dead-letter topic, if the group has one.
    consumer.acknowledge(record, "reject");
    continue;
  }
  try {
    await send(address);
    // The loop accepts the record when it asks for the next one.
  } catch (error) {
    console.error(
      `attempt ${record.deliveryCount} for ${address} failed: ${error}`,
    );
    consumer.acknowledge(record, "release");
  }
}

function send(address: string): Promise<void> {
  console.log(`sent to ${address}`);
  return Promise.resolve();
}
