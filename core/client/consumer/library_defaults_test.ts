import { deepEqual, match } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import { createAdmin } from "../admin.ts";
import { createGroupConsumer } from "../group_consumer.ts";
import { createProducer } from "../producer.ts";

const PLACE = { topic: "t", partition: 0 };

/** What a new group reads in ten seconds, and its warnings. */
async function read(
  world: BrokerWorld,
  group: string,
  { offset, config = {}, hasLibraryDefaults = true }: {
    /** The group's committed offset. */
    readonly offset?: number;
    readonly config?: Record<string, string>;
    readonly hasLibraryDefaults?: boolean;
  },
): Promise<{ values: string[]; warnings: string[] }> {
  const { host } = world.zk;
  const cluster = { "bootstrap.servers": world.bootstrap };
  const admin = createAdmin(host, cluster);
  if (offset !== undefined) {
    await admin.alterGroupOffsets(group, [{ ...PLACE, offset }]);
  }
  admin.close();
  const values: string[] = [], warnings: string[] = [];
  const consumer = createGroupConsumer(
    { ...host, warn: (line) => warnings.push(line) },
    { ...cluster, "group.id": group, ...config },
    undefined,
    { hasLibraryDefaults },
  );
  consumer.subscribe(["t"]);
  const untilMs = host.clock.monotonicMs() + 10_000;
  while (host.clock.monotonicMs() < untilMs) {
    for (const { records } of await consumer.poll(1000)) {
      values.push(...records.map(({ value }) => decodeUtf8(value!)));
    }
  }
  await consumer.close();
  return { values, warnings };
}

Deno.test("the library's consumers skip aborted records, unless the program chooses otherwise", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("t", [1]);
    const producer = createProducer(world.zk.host, {
      "bootstrap.servers": world.bootstrap,
      "transactional.id": "x",
    });
    await producer.initTransactions();
    for (const value of ["a", "aborted", "b"]) {
      producer.beginTransaction();
      await producer.send({ topic: "t", value });
      if (value === "aborted") await producer.abortTransaction();
      else await producer.commitTransaction();
    }
    await producer.close();
    deepEqual(await read(world, "default", { offset: 0 }), {
      values: ["a", "b"],
      warnings: [],
    });
    const all = ["a", "aborted", "b"];
    const config = { "isolation.level": "read_uncommitted" };
    deepEqual((await read(world, "chosen", { offset: 0, config })).values, all);
    const ofJava = { offset: 0, hasLibraryDefaults: false };
    deepEqual((await read(world, "script", ofJava)).values, all);
  }));

Deno.test("the library's consumers continue at the oldest record if their offset is deleted", () =>
  withBrokers(1, async (world) => {
    const { host } = world.zk;
    const cluster = { "bootstrap.servers": world.bootstrap };
    await world.createTopic("t", [1]);
    const producer = createProducer(host, cluster);
    for (const value of "abcde") await producer.send({ topic: "t", value });
    await producer.close();
    const admin = createAdmin(host, cluster);
    await admin.deleteRecords([{ ...PLACE, beforeOffset: 3 }]);
    admin.close();

    const { values, warnings } = await read(world, "default", { offset: 1 });
    deepEqual(values, ["d", "e"]);
    match(String(warnings), /^Offset 1 of t-0 .* oldest record, offset 3$/);
    const atEnd = {
      chosen: { offset: 1, config: { "auto.offset.reset": "latest" } },
      script: { offset: 1, hasLibraryDefaults: false },
      beyond: { offset: 9 },
      new: {},
    };
    for (const [group, options] of Object.entries(atEnd)) {
      deepEqual((await read(world, group, options)).values, [], group);
    }
  }));
