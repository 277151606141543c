import { deepEqual, equal, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { batchOf, produceOne } from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

const LOG = "/data/logs/t-0/00000000000000000000.log";
/** By then the recovery points are checkpointed. */
const CHECKPOINT_MS = 61_000;

for (const wasLeader of [true, false]) {
  Deno.test(
    `a replica that is corrupt below its recovery point is rebuilt from another one (${
      wasLeader ? "its leader" : "a follower"
    })`,
    () =>
      withBrokers(3, async (world) => {
        const { brokers } = world;
        await brokers[0].createTopic("t", { replicationFactor: 3 });
        const { leaderId } =
          brokers[0].broker.partitions.get("t", 0).leadership;
        const leader = await brokers[leaderId - 1].connect();
        const produce = async (value: string) => {
          const response = await produceOne(leader, "t", batchOf([value]));
          equal(response.errorCode, ErrorCode.NONE);
        };
        for (const value of ["a", "b", "c"]) await produce(value);
        await sleep(world.zk.host.clock, CHECKPOINT_MS);
        await produce("d");

        const id = wasLeader ? leaderId : leaderId % 3 + 1;
        const machine = world.machines[id - 1];
        machine.crash("power");
        machine.restart();
        machine.disk.flipBit(LOG, 100, 3);
        await world.start(id);
        const { broker, lines } = world.brokers[id - 1];
        ok(lines.some((line) => line.startsWith("The log of t-0 is corrupt")));
        const seen = new Set<number>();
        await world.untilAll(({ broker: each }) => {
          const { leaderId: now, isr } = each.partitions.get("t", 0).leadership;
          const log = broker.partitions.get("t", 0).log;
          if (log === null || log.logEndOffset < 4) seen.add(now);
          return isr.length === 3 && log?.logEndOffset === 4;
        });
        ok(!seen.has(id) || wasLeader, "it does not lead without its records");
        const { log } = broker.partitions.get("t", 0);
        deepEqual([log!.isCorrupt, log!.logStartOffset], [false, 0]);
        const names = machine.host.disk.list("/data/logs");
        equal(names.filter((name) => name.endsWith("-stray")).length, 1);
      }, {
        overridesOf: () => ({
          "log.flush.interval.messages": 1,
          "log.retention.ms": -1,
        }),
      }),
  );
}
