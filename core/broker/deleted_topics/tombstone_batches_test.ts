// Expired tombstones move into batches, and still prove that their topics were deleted.

import { deepEqual, equal, ok } from "node:assert/strict";
import { brokerZnodes } from "../../client/zookeeper/broker_znodes.ts";
import { decodeUtf8Lossy, encodeBase64Url } from "../../platform/base/bytes.ts";
import { DAY_MS, MINUTE_MS } from "../../platform/base/units.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { type Host, sleep } from "../../platform/host/host.ts";
import { createIfMissing } from "../../replication/controller/metadata_recovery/history.ts";
import {
  addKnowledge,
  applyCopy,
} from "../../replication/controller/metadata_recovery/merge.ts";
import {
  encodeBatch,
  isBatchPath,
  readBatchedIds,
} from "../../replication/metadata/tombstone_batches.ts";
import {
  encodeTombstone,
  newTombstone,
  parseTombstone,
  type Tombstone,
  tombstonePath,
  TOMBSTONES,
} from "../../replication/metadata/tombstones.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  until,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { loadLazyModules } from "../../testing/lazy_modules.ts";
import { simHost } from "../../testing/sim/host.ts";
import { BATCH_SIZE } from "./tombstone_pruner.ts";

await loadLazyModules();

function emptyTombstone(topicId: string, deletedMs: number): Tombstone {
  return newTombstone({
    name: "gone",
    topicId,
    config: new Map(),
    partitions: [],
  }, deletedMs);
}

/** Stores tombstones with their own znodes. @returns Their topic ids. */
async function plant(
  host: Host,
  znodes: ZnodeClient,
  count: number,
  ageMs: number,
): Promise<string[]> {
  await createIfMissing(znodes, TOMBSTONES);
  const ids = Array.from(
    { length: count },
    () => encodeBase64Url(host.randomBytes(16)),
  );
  await znodes.multi(ids.map((id) => ({
    kind: "create",
    mode: "persistent",
    path: tombstonePath(id),
    data: encodeTombstone(emptyTombstone(id, host.clock.wallMs() - ageMs)),
  })));
  return ids;
}

async function countZnodes(
  znodes: ZnodeClient,
): Promise<{ own: number; batches: number }> {
  const paths = (await znodes.children(TOMBSTONES)).names.map(tombstonePath);
  const batches = paths.filter(isBatchPath).length;
  return { own: paths.length - batches, batches };
}

Deno.test("Expired tombstones move into batches, survive a restart, and are removed on time", async () => {
  const sim = simHost(1);
  const { host } = sim;
  await sim.run(async () => {
    let broker = await TestBroker.start(host);
    let znodes = await broker.connectZnodes();
    const ids = [
      ...await plant(host, znodes, 2 * BATCH_SIZE, 31 * DAY_MS - 4 * MINUTE_MS),
      ...await plant(host, znodes, 10, 2 * DAY_MS),
      ...await plant(host, znodes, BATCH_SIZE, 0),
    ];
    await sleep(host.clock, 5000);
    deepEqual(await countZnodes(znodes), { own: ids.length, batches: 2 });
    await sleep(host.clock, MINUTE_MS);
    const rest = { own: BATCH_SIZE + 10, batches: 2 };
    deepEqual(await countZnodes(znodes), rest);

    await broker.stop();
    broker = await TestBroker.start(host);
    znodes = await broker.connectZnodes();
    await sleep(host.clock, MINUTE_MS);
    deepEqual(await countZnodes(znodes), rest);
    const batched = await readBatchedIds(znodes);
    deepEqual([...batched].sort(), ids.slice(0, 2 * BATCH_SIZE).sort());
    await sleep(host.clock, 2 * MINUTE_MS);
    deepEqual(await countZnodes(znodes), { ...rest, batches: 0 });
    deepEqual(broker.warnings, []);
    await broker.stop();
  });
});

for (const absence of ["stopped", "paused"] as const) {
  Deno.test(`A broker that was ${absence} deletes a log whose tombstone is in a batch`, () =>
    withBrokers(2, async (world) => {
      const { host } = world.zk;
      const { cluster, config } = world.broker(1).broker;
      const znodes = await brokerZnodes(host, config, () => {});
      await world.createTopic("gone", [2]);
      await produceOne(await world.broker(2).connect(), "gone", batchOf(["a"]));
      const { topicId } = cluster.image.topics.get("gone")!;
      if (absence === "stopped") await world.broker(2).stop();
      else world.machines[1].stall(2 * MINUTE_MS);
      await until(
        host,
        () => !cluster.image.brokers.has(2) && cluster.isController,
      );
      await cluster.deleteTopic({ name: "gone" });
      await until(host, () => !cluster.image.topics.has("gone"));
      const aged = emptyTombstone(topicId, host.clock.wallMs() - 2 * DAY_MS);
      await znodes.set(tombstonePath(topicId), encodeTombstone(aged), -1);
      await plant(host, znodes, BATCH_SIZE - 1, 2 * DAY_MS);
      await sleep(host.clock, 70_000);
      deepEqual(await countZnodes(znodes), { own: 0, batches: 1 });

      if (absence === "stopped") await world.start(2);
      await sleep(host.clock, 3 * MINUTE_MS);
      deepEqual(
        world.host(2).disk.list("/data/logs").filter((name) =>
          name.startsWith("gone")
        ),
        [],
      );
      for (const { lines, broker } of world.brokers) {
        deepEqual(lines.filter((line) => /set aside|recovery/.test(line)), []);
        equal(broker.cluster.image.topics.size, 0);
      }
      await znodes.close();
    }));
}

Deno.test("A metadata recovery does not bring back a topic whose tombstone is in a batch", () => {
  const tombstone = emptyTombstone("A".repeat(21) + "Q", 1);
  const { topic } = tombstone;
  const { path, data } = encodeBatch([tombstone]);
  const text = decodeUtf8Lossy(data);
  equal(parseTombstone(text), null, "earlier releases ignore a batch");
  const counters = {
    controllerEpoch: 1,
    lastProducerId: -1,
    brokerSequence: 0,
  };
  const before = {
    ...counters,
    topics: new Map([[topic.name, topic]]),
    znodes: new Map(),
  };
  const after = {
    ...counters,
    topics: new Map(),
    znodes: new Map([[path, text]]),
  };
  for (const merged of [applyCopy(before, after), applyCopy(after, before)]) {
    equal(merged.topics.size, 0);
    ok(merged.znodes.has(path));
  }
  const logs = [{
    topic: topic.name,
    topicId: topic.topicId,
    partition: 0,
    leaderEpoch: 0,
  }];
  equal(addKnowledge(after, { brokerId: 1, copy: null, logs }).topics.size, 0);
});
