// A redrive holds a limited number of bytes, however large and widespread the originals are.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createConsumer } from "../../core/client/consumer.ts";
import { MIB } from "../../core/platform/base/units.ts";
import {
  type SimSite,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import type { DeadLetterSource } from "../../core/tools/queues/dead_letters.ts";
import { Originals } from "./_originals.ts";

const VALUE = "x".repeat(0.875 * MIB);
const PARTITION_COUNT = 40;

async function writeOriginals(site: SimSite, count: number): Promise<void> {
  await site.kq(`topic create orders -p ${count}`);
  for (let partition = 0; partition < count; partition++) {
    await site.write("orders", [VALUE], `-p ${partition} -z zstd`);
  }
}

Deno.test("a redrive forgets the polls of the partitions that it has used least recently", () =>
  withSites({}, async ({ a, user: { host } }) => {
    await writeOriginals(a, PARTITION_COUNT);
    const consumer = createConsumer(host, { "bootstrap.servers": a.bootstrap });
    const poll = consumer.poll.bind(consumer);
    let hasPolled = false;
    consumer.poll = (timeoutMs) => (hasPolled = true, poll(timeoutMs));
    const originals = new Originals(consumer);
    const letter = {
      offset: 0,
      timestampMs: Infinity,
      key: null,
      value: null,
      headers: [],
    };
    const needsPoll = async (partition: number): Promise<boolean> => {
      hasPolled = false;
      const source = { topic: "orders", partition, offset: 0 };
      const restored = await originals.restore(
        letter,
        source as DeadLetterSource,
      );
      // A view would keep the whole batch in memory.
      equal(restored!.value!.buffer.byteLength, VALUE.length);
      return hasPolled;
    };
    for (let partition = 0; partition < PARTITION_COUNT; partition++) {
      ok(await needsPoll(partition));
      ok(!await needsPoll(0));
    }
    deepEqual([await needsPoll(PARTITION_COUNT - 1), await needsPoll(1)], [
      false,
      true,
    ]);
    await consumer.close();
  }));

Deno.test("small dead letters of large originals are sent in several batches, each once", () =>
  withSites({}, async ({ a }) => {
    await writeOriginals(a, 1);
    await a.write(
      "dlq",
      Array(12).fill(""),
      "-Z -H __dlq.errors.topic=orders -H __dlq.errors.partition=0 -H __dlq.errors.offset=0",
    );
    // The topic also has the group's metadata, whose keys have version 2.
    const commitCount = async (): Promise<number> =>
      (await a.read("__consumer_offsets", "--decode none -f %k{hex}\\n"))
        .filter((key) => key.startsWith("0001")).length;
    await a.kq("queue redrive dlq --source orders");
    // Each batch stores the progress before and after it is sent.
    equal(await commitCount(), 4);
    await a.kq("queue redrive dlq --source orders");
    equal((await a.read("orders", "-f %o\\n")).length, 13);
  }));
