// A follower joins the ISR only by what its current log and registration have reported.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { fetchRequest } from "../../../platform/wire/kafka/messages/fetch.ts";
import { KafkaConnection } from "../../../platform/rpc/client.ts";
import {
  batchOf,
  produceOne,
  until,
} from "../../../testing/fixtures/broker_fixture.ts";
import {
  type BrokerWorld,
  withBrokers,
} from "../../../testing/fixtures/broker_world.ts";
import { replace } from "../../../testing/scenarios/safeguards.ts";
import type { Partition } from "../partition.ts";

const RECORD_COUNT = 40;

interface Scene {
  readonly world: BrokerWorld;
  readonly id: number;
  readonly follower: () => Partition;
}

async function restartEmpty({ world, id, follower }: Scene): Promise<void> {
  const { path } = follower().log!.place;
  await world.broker(id).stop();
  world.host(id).disk.removeTree(path);
  await world.start(id);
}

function rebuild({ world, id, follower }: Scene): void {
  world.broker(id).broker.replicas.rebuild(follower());
}

/** @param request What happens to the first request with the proposal, after the loss. */
function expectSafeJoin(
  loseLog: (scene: Scene) => void | Promise<void>,
  request: "arrives" | "is retried",
): Promise<void> {
  return withBrokers(2, async (world) => {
    const { host, net } = world.zk;
    const leaderId = world.broker(1).broker.cluster.image.controllerId;
    const id = 3 - leaderId;
    const { cluster, partitions } = world.broker(leaderId).broker;
    const follower = (): Partition =>
      world.broker(id).broker.partitions.get("t", 0);
    await cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [leaderId, id]]]),
    });
    await world.untilAll(({ broker }) =>
      broker.partitions.find("t", 0)?.leadership.leaderId === leaderId
    );
    const client = await world.broker(leaderId).connect();
    for (let i = 0; i < RECORD_COUNT; i++) {
      await produceOne(client, "t", batchOf([`${i}`]));
    }

    await world.broker(id).stop();
    const released = Promise.withResolvers<void>();
    const changeIsrs = cluster.changeIsrs.bind(cluster);
    let isPending = false;
    cluster.changeIsrs = async (...args) => {
      cluster.changeIsrs = changeIsrs;
      isPending = true;
      await released.promise;
      if (request === "is retried") throw new Error("The request was lost");
      return changeIsrs(...args);
    };
    await world.start(id);
    await until(host, () => isPending);
    net.slow(`b${id}`, `b${leaderId}`, 50);
    await loseLog({ world, id, follower });
    await until(host, () => (follower().log?.logEndOffset ?? 0) > 0);
    ok(follower().log!.logEndOffset < RECORD_COUNT / 2);
    released.resolve();

    for (let waitedMs = 0; waitedMs < 8000; waitedMs++) {
      await sleep(host.clock, 1);
      const { leadership: { isr }, log } = follower();
      if (!isr.includes(id)) continue;
      // No broker epoch fences that request, so the replica goes offline instead.
      if (log === null && loseLog === rebuild && request === "arrives") {
        continue;
      }
      strictEqual(log?.logEndOffset, RECORD_COUNT);
    }
    deepStrictEqual(partitions.get("t", 0).leadership.isr, [leaderId, id]);
    strictEqual(follower().log?.logEndOffset, RECORD_COUNT);
  }, { overridesOf: () => ({ "replica.fetch.max.bytes": 100 }) });
}

for (const request of ["arrives", "is retried"] as const) {
  Deno.test(`a restarted follower is not in sync by an earlier proposal that ${request}`, () =>
    expectSafeJoin(restartEmpty, request));

  Deno.test(`a rebuilt follower is not in sync by an earlier proposal that ${request}`, () =>
    expectSafeJoin(rebuild, request));
}

/** Followers send their broker epoch since version 15. */
function withFetchVersion(
  version: number,
  test: () => Promise<void>,
): Promise<void> {
  const undo = replace(
    KafkaConnection,
    "versionOf",
    (versionOf) =>
      function (this: KafkaConnection, schema, versionMax) {
        return Object.is(schema, fetchRequest)
          ? version
          : versionOf.call(this, schema, versionMax);
      },
  );
  return test().finally(undo);
}

Deno.test("a restarted follower that sends no broker epoch is not in sync by an earlier proposal", () =>
  withFetchVersion(14, () => expectSafeJoin(restartEmpty, "arrives")));

for (const version of [14, 15]) {
  Deno.test(`a follower that registers again without a restart rejoins an idle partition (Fetch v${version})`, () =>
    withFetchVersion(version, () =>
      withBrokers(2, async (world) => {
        const { host, net } = world.zk;
        const leaderId = world.broker(1).broker.cluster.image.controllerId;
        const id = 3 - leaderId;
        const { cluster, partitions } = world.broker(leaderId).broker;
        await cluster.createTopic({
          name: "t",
          assignments: new Map([[0, [leaderId, id]]]),
        });
        await sleep(host.clock, 1000);
        await produceOne(
          await world.broker(leaderId).connect(),
          "t",
          batchOf(["a"]),
        );
        const partition = partitions.get("t", 0);
        // Outside the ISR, its registration ends without a new leader epoch, so its fetches do not name the partition.
        const changeIsrs = cluster.changeIsrs.bind(cluster);
        cluster.changeIsrs = (proposals) =>
          Promise.resolve(
            proposals.map(() => ({
              errorCode: ErrorCode.INELIGIBLE_REPLICA,
              stored: null,
            })),
          );
        await world.broker(id).stop();
        await world.start(id);
        await sleep(host.clock, 2000);
        const { leaderEpoch } = partition.leadership;
        net.partition(`b${id}`, "zk");
        await sleep(host.clock, 8000);
        ok(!cluster.image.brokers.has(id));
        cluster.changeIsrs = changeIsrs;
        net.heal();
        await sleep(host.clock, 5000);
        deepStrictEqual(partition.leadership.isr, [leaderId, id]);
        strictEqual(partition.leadership.leaderEpoch, leaderEpoch);
      })));
}
