// All brokers lose power during a transaction.

import { deepEqual, equal } from "node:assert/strict";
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

const STATE = "__transaction_state";

/** Broker 1 leads the topic `t`, and the transaction coordinator's. With `isCached`, only `t` asks for durability. */
function withTopics(
  ids: number[],
  isCached: boolean,
  test: (world: BrokerWorld) => Promise<void>,
): Promise<void> {
  return withBrokers(ids.length, async (world) => {
    for (const name of ["t", STATE]) {
      await world.broker(1).broker.cluster.createTopic({
        name,
        assignments: new Map([[0, ids]]),
        config: new Map(
          isCached && name === "t" ? [["flush.messages", "1"]] : [],
        ),
      });
    }
    await sleep(world.zk.host.clock, 1000);
    await test(world);
  }, {
    overridesOf: () => ({
      "log.retention.ms": -1,
      "write.caching": String(isCached),
    }),
  });
}

for (const version of [OLDER_PRODUCE, NEWER_PRODUCE]) {
  for (
    const [ids, isCached] of [[[1], false], [[1], true], [
      [1, 2, 3],
      false,
    ]] as [number[], boolean][]
  ) {
    Deno.test(`the next producer aborts a transaction that was open in a power cut (Produce v${version}, ${ids.length} brokers, write.caching=${isCached})`, () =>
      withTopics(ids, isCached, async (world) => {
        const before = await TestProducer.begin(world.broker(1), "x", version);
        equal(await before.write(["first"]), 0);
        equal(await before.end(true), 0);
        equal(await before.write(["uncommitted"]), 0);
        for (const machine of world.machines) machine.crash("power", "lost");
        for (const machine of world.machines) machine.restart();
        await Promise.all(ids.map((id) => world.start(id)));
        await sleep(world.zk.host.clock, 5000);
        const after = await TestProducer.begin(world.broker(1), "x", version);
        equal(await after.write(["next"]), 0);
        equal(await after.end(true), 0);
        const log = world.broker(1).broker.logDirs.log("t", 0)!;
        equal(log.lastStableOffset, 6);
        deepEqual(
          log.segments.active.transactions.entries.map(({ firstOffset }) =>
            firstOffset
          ),
          [2],
        );
      }));
  }
}
