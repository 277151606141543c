// What each value of `acks` waits for on brokers with default settings, whose disks need long for a sync.

import { deepEqual, equal, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../testing/fixtures/broker_world.ts";
import {
  readAll,
  testBatch,
  valuesOf,
} from "../../testing/fixtures/log_fixture.ts";
import { produceOne } from "../../testing/fixtures/broker_fixture.ts";

const SYNC_MS = 200;

interface Scene {
  readonly world: BrokerWorld;
  /** @returns How long the response took. */
  readonly produce: (value: string, acks: number) => Promise<number>;
  readonly highWatermark: () => number;
  readonly wait: (durationMs: number) => Promise<void>;
}

/** Broker 1 leads `t`, which has one record, and is on all brokers. */
function withSlowDisks(
  { ids, slowIds }: { ids: number[]; slowIds: number[] },
  test: (scene: Scene) => Promise<void>,
): Promise<void> {
  return withBrokers(ids.length, async (world) => {
    const { clock } = world.zk.host;
    const wait = (durationMs: number) => sleep(clock, durationMs);
    const produce = async (value: string, acks: number) => {
      const client = await world.broker(1).connect();
      const beganMs = clock.monotonicMs();
      const response = await produceOne(client, "t", testBatch([value]), {
        acks,
      });
      equal(response.errorCode, 0);
      return clock.monotonicMs() - beganMs;
    };
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, ids]]),
    });
    await wait(1000);
    await produce("first", -1);
    await wait(1000);
    for (const id of slowIds) world.machines[id - 1].disk.syncDelayMs = SYNC_MS;
    const highWatermark = () =>
      world.broker(1).broker.logDirs.log("t", 0)!.highWatermark;
    await test({ world, produce, highWatermark, wait });
  }, { overridesOf: () => ({ "log.retention.ms": -1 }) });
}

for (const slowId of [1, 3]) {
  Deno.test(`acks=all waits once for the disk of broker ${slowId}, and survives a power cut of all`, () =>
    withSlowDisks({ ids: [1, 2, 3], slowIds: [slowId] }, async (scene) => {
      const { world } = scene;
      const durationMs = await scene.produce("second", -1);
      ok(durationMs >= SYNC_MS && durationMs < 1.5 * SYNC_MS, `${durationMs}`);
      for (const machine of world.machines) {
        machine.crash("power", "lost");
        machine.restart();
        machine.disk.syncDelayMs = 0;
      }
      for (const id of [1, 2, 3]) {
        const { broker } = await world.start(id);
        const values = valuesOf(readAll(broker.logDirs.log("t", 0)!));
        deepEqual(values, ["first", "second"]);
      }
    }));
}

for (const ids of [[1], [1, 2, 3]]) {
  Deno.test(`acks=1 is acknowledged and visible without a sync (${ids.length} brokers)`, () =>
    withSlowDisks({ ids, slowIds: ids }, async (scene) => {
      ok(await scene.produce("second", 1) < SYNC_MS / 4);
      await scene.wait(SYNC_MS / 4);
      equal(scene.highWatermark(), 2);
    }));

  Deno.test(`acks=1 does not expose an earlier record that waits for the disk (${ids.length} brokers)`, () =>
    withSlowDisks({ ids, slowIds: [1] }, async (scene) => {
      const awaited = scene.produce("second", -1);
      await scene.wait(SYNC_MS / 4);
      ok(await scene.produce("third", 1) < SYNC_MS / 4);
      await scene.wait(SYNC_MS / 4);
      equal(scene.highWatermark(), 1);
      await awaited;
      equal(scene.highWatermark(), 3);
    }));
}
