// What programs get at run time from `kq/testing`, and from the import paths that the
// manual names for use in a clone.

import { deepStrictEqual, equal } from "node:assert/strict";
import * as testing from "../../testing.ts";
import type { Offers } from "./offers.ts";
import { fieldsOf } from "./outcomes.ts";

const ROOT = new URL("../../", import.meta.url);

/** Released paths by function. Do not update them when code moves: add a re-export. */
const RELEASED_PATHS = {
  denoHost: "core/host/deno_host.ts",
  createAdmin: "core/client/admin.ts",
  createConsumer: "core/client/consumer.ts",
  createGroupConsumer: "core/client/group_consumer.ts",
  createProducer: "core/client/producer.ts",
  createShareConsumer: "core/client/share/share_consumer.ts",
};

/** Starts a test cluster, and uses it with the clients from the released paths. */
export async function offersOfLibrary(): Promise<Offers> {
  await using broker = await testing.startBroker({
    topics: ["orders"],
    faults: true,
  });
  const fault = await broker.faults.add({ api: "Produce", delayMs: 1 });
  await useReleasedPaths(broker.bootstrapServers);
  equal(await fault.hits(), 1);
  const { log: _log, ...fields } = broker;
  return {
    "kq/testing": Object.keys(testing),
    "kq/testing TestBroker": [...Object.keys(broker), ...fieldsOf(fields)],
    "kq/testing Fault": Object.keys(fault),
    "kq/testing ActiveFault": fieldsOf(await broker.faults.list()),
    ...Object.fromEntries(
      Object.entries(RELEASED_PATHS).map(([name, path]) => [
        `import ${path}`,
        [name],
      ]),
    ),
  };
}

async function useReleasedPaths(bootstrapServers: string): Promise<void> {
  const load = async (name: keyof typeof RELEASED_PATHS) =>
    (await import(new URL(RELEASED_PATHS[name], ROOT).href))[name];
  const host = (await load("denoHost"))();
  const create = async (name: keyof typeof RELEASED_PATHS, config = {}) =>
    (await load(name))(host, {
      "bootstrap.servers": bootstrapServers,
      ...config,
    });

  const producer = await create("createProducer");
  await producer.send({ topic: "orders", partition: 0, value: "a" });
  await producer.close();

  const consumer = await create("createConsumer");
  consumer.assign([{ topic: "orders", partition: 0 }]);
  consumer.seekToBeginning();
  let chunks = [];
  while (chunks.length === 0) chunks = await consumer.poll(1000);
  await consumer.close();
  deepStrictEqual([...chunks[0].records[0].value], ["a".charCodeAt(0)]);

  const group = { "group.id": "billing" };
  await (await create("createAdmin")).close();
  await (await create("createGroupConsumer", group)).close();
  await (await create("createShareConsumer", group)).close();
}
