import { equal, ok } from "node:assert/strict";
import { sum } from "../../platform/base/sum.ts";
import { MIB } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import { batchOf, produceOne } from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";

for (const directories of ["/a", "/a,/b"]) {
  Deno.test(`a follower that catches up on slow disks (${directories}) queues its budget and one response for each at most`, () =>
    withBrokers(2, async (world) => {
      const indexes = Array.from({ length: 16 }, (_, index) => index);
      await world.broker(1).broker.cluster.createTopic({
        name: "t",
        assignments: new Map(indexes.map((index) => [index, [1, 2]])),
      });
      await world.untilAll(({ broker }) =>
        Boolean(broker.logDirs.log("t", 15))
      );
      const { clock } = world.zk.host;
      const { logDirs, budgets } = world.broker(2).broker;
      const writers = logDirs.directories.map(({ writer }) => writer!);
      for (const writer of writers) writer.start();
      await sleep(clock, 1000);
      Object.assign(world.machines[1].disk.writers!, {
        delayMs: [1000, 1000],
        lateChance: 1,
      });
      const client = await world.broker(1).connect();
      const records = batchOf(["x".repeat(MIB / 2)]);
      for (const partition of indexes) {
        const options = { partition, acks: 1 };
        equal((await produceOne(client, "t", records, options)).errorCode, 0);
      }
      const isBehind = (index: number) =>
        logDirs.log("t", index)!.writtenEndOffset === 0;
      let peakBytes = 0;
      while (indexes.some(isBehind)) {
        peakBytes = Math.max(
          peakBytes,
          sum(writers.map((each) => each.queuedBytes)),
        );
        await sleep(clock, 10);
      }
      ok(peakBytes >= budgets.queuedWriteBytes, `${peakBytes} bytes`);
      ok(
        peakBytes <= budgets.queuedWriteBytes + writers.length * 1.5 * MIB,
        `${peakBytes} bytes`,
      );
    }, {
      overridesOf: () => ({
        "log.dirs": directories,
        "memory.limit.bytes": 200 * MIB,
        "replica.fetch.response.max.bytes": MIB,
        "log.retention.ms": -1,
      }),
    }));
}
