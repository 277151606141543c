// The coordinators' records that wait for no disk: a repeated offset commit, and a transaction's final state.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { sleep } from "../../platform/host/host.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import {
  NEWER_PRODUCE,
  OLDER_PRODUCE,
  TestProducer,
} from "../../testing/test_transactions.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";

const SYNC_MS = 100;
const OFFSETS = "__consumer_offsets";
const STATE = "__transaction_state";

/** Broker 1 leads `t` and both coordinators' topics. */
function withTopics(
  ids: number[],
  test: (world: BrokerWorld) => Promise<void>,
): Promise<void> {
  return withBrokers(ids.length, async (world) => {
    for (const name of ["t", OFFSETS, STATE]) {
      await world.broker(1).broker.cluster.createTopic({
        name,
        assignments: new Map([[0, ids]]),
      });
    }
    await sleep(world.zk.host.clock, 1000);
    await test(world);
  }, { overridesOf: () => ({ "log.retention.ms": -1 }) });
}

/** @returns How long the response took. */
async function commit(
  world: BrokerWorld,
  committedOffset: number,
  committedMetadata = "",
): Promise<number> {
  const { clock } = world.zk.host;
  const client = await world.broker(1).connect();
  const beganMs = clock.monotonicMs();
  const { topics } = await client.call(
    [offsetCommitRequest, offsetCommitResponse],
    8,
    {
      groupId: "g",
      memberId: "",
      topics: [{
        name: "t",
        partitions: [{ partitionIndex: 0, committedOffset, committedMetadata }],
      }],
    },
  );
  equal(topics[0].partitions[0].errorCode, 0);
  return clock.monotonicMs() - beganMs;
}

/**
 * Cuts the power once the high watermarks are saved, while a topic's last record is not synced.
 * If broker 3 starts after the election, it has that record.
 */
async function cutBeforeSync(
  world: BrokerWorld,
  ids: number[],
  topic: string,
  isThirdLate: boolean,
): Promise<void> {
  const { clock } = world.zk.host;
  for (const machine of world.machines) machine.disk.syncDelayMs = 0;
  // Followers learn the high watermark when their fetch ends.
  await sleep(clock, 600);
  const { logEndOffset } = world.broker(1).broker.logDirs.log(topic, 0)!;
  for (const id of ids) {
    const { logDirs } = world.broker(id).broker;
    await logDirs.checkpoint("highWatermark");
    const log = logDirs.log(topic, 0)!;
    equal(log.highWatermark, logEndOffset);
    equal(log.durableEnd.offset, logEndOffset - 1);
    if (id === 3 && isThirdLate) {
      await log.flush().then(() => logDirs.checkpoint("highWatermark"));
    }
  }
  for (const machine of world.machines) machine.crash("power", "lost");
  for (const machine of world.machines) machine.restart();
  await Promise.all(
    ids.slice(0, isThirdLate ? 2 : 3).map((id) => world.start(id)),
  );
  await sleep(clock, 60_000);
  if (isThirdLate) await world.start(3);
  await sleep(clock, 15_000);
  for (const id of ids) {
    const { metrics, cluster } = world.broker(id).broker;
    deepEqual(metrics.replication.losses.all(), []);
    deepEqual(
      world.broker(id).warnings.filter((line) => /\blost\b|Aborted/.test(line)),
      [],
    );
    equal(
      cluster.image.topics.get(topic)!.partitions[0].isr.length,
      ids.length,
    );
  }
}

for (
  const [ids, isThirdLate] of [[[1], false], [[1, 2, 3], false], [
    [1, 2, 3],
    true,
  ]] as [number[], boolean][]
) {
  const setup = `${ids.length} brokers${isThirdLate ? ", one late" : ""}`;
  Deno.test(`only a repeated offset commit waits for no disk, and losing it is no loss (${setup})`, () =>
    withTopics(ids, async (world) => {
      await commit(world, 0, "first");
      await sleep(world.zk.host.clock, 1000);
      for (const machine of world.machines) machine.disk.syncDelayMs = SYNC_MS;
      const changed = commit(world, 0);
      await sleep(world.zk.host.clock, 10);
      ok(await commit(world, 0) > SYNC_MS / 2, "it waits for the first one");
      ok(await changed >= SYNC_MS);
      await sleep(world.zk.host.clock, 61_000);
      ok(
        await commit(world, 0) >= SYNC_MS,
        "it may keep the offset from expiring",
      );
      await sleep(world.zk.host.clock, 2000);
      ok(await commit(world, 0) < SYNC_MS / 4);
      await cutBeforeSync(world, ids, OFFSETS, isThirdLate);
      const admin = createAdmin(world.zk.host, {
        "bootstrap.servers": world.bootstrap,
      });
      const [{ value }] = await admin.listGroupOffsets([{
        group: "g",
        partitions: null,
      }]);
      admin.close();
      deepEqual(value?.map(({ offset, metadata }) => [offset, metadata]), [[
        0,
        "",
      ]]);
    }));

  for (const version of [OLDER_PRODUCE, NEWER_PRODUCE]) {
    Deno.test(`a transaction whose final state is lost stays committed (Produce v${version}, ${setup})`, () =>
      withTopics(ids, async (world) => {
        const before = await TestProducer.begin(world.broker(1), "x", version);
        for (const value of ["first", "second"]) {
          equal(await before.write([value]), 0);
          equal(await before.end(true), 0);
          if (value === "first") await sleep(world.zk.host.clock, 2000);
        }
        await cutBeforeSync(world, ids, STATE, isThirdLate);
        for (const id of ids) {
          const log = world.broker(id).broker.logDirs.log("t", 0)!;
          // Without an epoch for each transaction, the repeated marker is written again.
          equal(log.logEndOffset, version === OLDER_PRODUCE ? 5 : 4);
          equal(log.lastStableOffset, log.logEndOffset);
          deepEqual(log.segments.active.transactions.entries, []);
        }
      }));
  }
}
