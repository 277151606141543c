// Arguments that would otherwise be ignored, so that a call does something else than was asked.

import { deepStrictEqual, rejects, throws } from "node:assert/strict";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { createAdmin } from "../admin.ts";
import {
  ADMIN_ARGUMENTS,
  GROUP_CONSUMER_ARGUMENTS,
  SHARE_CONSUMER_ARGUMENTS,
  withCheckedArguments,
} from "./arguments.ts";

Deno.test("a method without a dry run rejects validateOnly, and changes nothing", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    const admin = withCheckedArguments(
      createAdmin(world.zk.host, { "bootstrap.servers": world.bootstrap }),
      ADMIN_ARGUMENTS,
    );
    const options = { validateOnly: true, timeoutMs: 5000 };
    const at = [{ topic: "t", partition: 0, offset: 0, beforeOffset: 0 }];
    for (
      const call of [
        () => admin.deleteTopics(["t"], options),
        () => admin.purgeDeletedTopics(["t"], options),
        () => admin.undeleteTopic("t", options),
        () => admin.deleteRecords(at, options),
        () => admin.alterGroupOffsets("g", at, options),
      ]
    ) await rejects(call, /^TypeError: .*validateOnly is not supported/);
    await admin.createTopics([{ name: "u" }], options);
    const topics = await admin.listTopics(options);
    deepStrictEqual(topics.map(({ name }) => name), ["t"]);
    admin.close();
  }));

Deno.test("an unknown isolation level or election type is not the default", () => {
  const { listOffsets, electLeaders } = ADMIN_ARGUMENTS;
  for (const isolationLevel of ["READ_COMMITTED", 1]) {
    throws(
      () => listOffsets!.options({ isolationLevel }, "options"),
      /"read_committed"/,
    );
  }
  throws(() => electLeaders!.type("UNCLEAN", "type"), /"unclean"/);
});

Deno.test("a rebalance listener with Java's method names is rejected", () => {
  const { listener } = GROUP_CONSUMER_ARGUMENTS.subscribe!;
  throws(
    () => listener({ onPartitionsRevoked() {} }, "listener"),
    /use onRevoked/,
  );
});

Deno.test("null is not an acknowledgement type", () => {
  const { type } = SHARE_CONSUMER_ARGUMENTS.acknowledge!;
  throws(() => type(null, "type"), /got null/);
  deepStrictEqual(type(undefined, "type"), undefined);
});
