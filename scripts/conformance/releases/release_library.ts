// Tests of kq's client library on each release, beyond what its commands cover.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { createGroupConsumer } from "../../../core/client/group_consumer.ts";
import { createProducer } from "../../../core/client/producer.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { type CommandScene, withAdmin } from "./release_commands.ts";
import type { ReleaseRow } from "./release_rows.ts";

const LIMIT_MS = 60_000;

/** Reads records as a group member, commits them, and leaves the group. */
async function readAsMember(
  { bootstrap }: CommandScene,
  topic: string,
  count: number,
  config: Readonly<Record<string, string>>,
): Promise<string[]> {
  const consumer = createGroupConsumer(denoHost(), {
    "bootstrap.servers": bootstrap,
    "auto.offset.reset": "earliest",
    ...config,
  });
  const values: string[] = [];
  const endMs = Date.now() + LIMIT_MS;
  try {
    consumer.subscribe([topic]);
    while (values.length < count && Date.now() < endMs) {
      for (const { records } of await consumer.poll(500)) {
        values.push(
          ...records.map(({ value }) => new TextDecoder().decode(value!)),
        );
      }
    }
    await consumer.commitSync();
  } finally {
    await consumer.close();
  }
  return values;
}

async function endedTransactions(scene: CommandScene): Promise<void> {
  const producer = createProducer(denoHost(), {
    "bootstrap.servers": scene.bootstrap,
    "transactional.id": "library",
  });
  try {
    await producer.initTransactions();
    for (const [value, offset] of [["kept", 1], ["dropped", 2]] as const) {
      producer.beginTransaction();
      await producer.send({ topic: "ended", value });
      await producer.sendOffsets(
        [{ topic: "orders", partition: 0, offset }],
        { groupId: "of-transactions" },
      );
      if (value === "kept") await producer.commitTransaction();
      else await producer.abortTransaction();
    }
    // The consumer must read past the aborted record to reach this one.
    producer.beginTransaction();
    await producer.send({ topic: "ended", value: "last" });
    await producer.commitTransaction();
  } finally {
    await producer.close();
  }
  const config = { "group.id": "r", "isolation.level": "read_committed" };
  const read = await readAsMember(scene, "ended", 2, config);
  deepStrictEqual(read, ["kept", "last"]);
  await withAdmin(scene, async (admin) => {
    const [{ error, value }] = await admin.listGroupOffsets([
      { group: "of-transactions", partitions: null },
    ]);
    strictEqual(error, null);
    deepStrictEqual(value!.map(({ offset }) => offset), [1]);
  });
}

export const libraryRows: readonly ReleaseRow[] = [
  {
    feature: "library: send without idempotence, acks=1",
    run: async (scene) => {
      const producer = createProducer(denoHost(), {
        "bootstrap.servers": scene.bootstrap,
        "enable.idempotence": "false",
        "acks": "1",
      });
      const { offset } = await producer.send({ topic: "sent", value: "a" });
      await producer.close();
      strictEqual(offset, 0);
    },
  },
  {
    feature: "library: subscribe in a group",
    run: async (scene) => {
      const config = { "group.id": "library" };
      const values = await readAsMember(scene, "orders", 4, config);
      deepStrictEqual(values, ["1", "2", "3", "4"]);
    },
  },
  {
    feature: "library: group.instance.id",
    since: "2.3",
    run: async (scene) => {
      const config = { "group.id": "static", "group.instance.id": "one" };
      const values = await readAsMember(scene, "orders", 4, config);
      strictEqual(values.length, 4);
    },
  },
  {
    feature: "library: transactions with offsets",
    since: "0.11",
    run: endedTransactions,
  },
  {
    feature: "library: topics and offsets",
    run: (scene) =>
      withAdmin(scene, async (admin) => {
        const [topic] = await admin.describeTopics(["orders"]);
        strictEqual(topic.partitions.length, 1);
        const [{ value }] = await admin.listOffsets([
          { topic: "orders", partition: 0, timestampMs: -1 },
        ]);
        strictEqual(value!.offset, 4);
      }),
  },
];
