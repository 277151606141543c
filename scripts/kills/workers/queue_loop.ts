// The worker loop of docs/develop/queues.md with default settings, for worker_kills.ts. Its target is
// a file, to which each finished job appends its number.
//
// usage: queue_loop.ts BOOTSTRAP TARGET_FILE OUTAGE_FILE

import { appendFileSync, existsSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { createShareConsumer, type ShareRecord } from "../../../library.ts";

const [bootstrap, target, outage] = process.argv.slice(2);

async function send({ value, deliveryCount }: ShareRecord): Promise<boolean> {
  const id = Number(new TextDecoder().decode(value!));
  if (id % 4 === 0) await sleep(1);
  if (existsSync(outage) || (id % 10 === 0 && deliveryCount === 1)) {
    return false;
  }
  appendFileSync(target, `${id}\n`);
  return true;
}

const consumer = createShareConsumer({
  "bootstrap.servers": bootstrap,
  "group.id": "workers",
});
process.once("SIGTERM", () => consumer.close());
consumer.subscribe(["jobs"]);
for await (const record of consumer) {
  if (!await send(record)) consumer.acknowledge(record, "release");
}
