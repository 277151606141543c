import { equal } from "node:assert/strict";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { keepRegistration, registrationPath } from "./fenced_brokers.ts";

Deno.test("a registration is kept if its set overtakes its create, as after a lost connection", async () => {
  const data = Uint8Array.of(1);
  const stored = new Map<string, Uint8Array>();
  const znodes = {
    get: () => Promise.resolve({ data }),
    create: async (path: string, value: Uint8Array) => {
      await Promise.resolve();
      if (stored.has(path)) throw new ZkError("NODE_EXISTS", path);
      stored.set(path, value);
    },
    set: (path: string, value: Uint8Array) =>
      stored.has(path)
        ? Promise.resolve(stored.set(path, value))
        : Promise.reject(new ZkError("NO_NODE", path)),
  };
  await keepRegistration(znodes as unknown as ZnodeClient, 2);
  equal(stored.get(registrationPath(2)), data);
});
