// How long KIP-848 members may be silent, or keep partitions that they must revoke.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import {
  testConsumerBeat as beat,
  testTopics,
} from "../../../testing/fixtures/consumer_group_fixture.ts";
import {
  openTestCoordinator,
  type TestCoordinator,
  withTestCoordinator,
} from "../../../testing/fixtures/group_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { ConsumerGroup } from "./consumer_group.ts";

const VIEW = testTopics({ t: 4 });

function membersOf({ shard }: TestCoordinator): string[] | null {
  const group = shard.state.groups.get("g");
  return group instanceof ConsumerGroup ? [...group.members.keys()] : null;
}

Deno.test("silent members are removed once the log accepts the write, which is retried every second", async () => {
  let isFull = false;
  let tries = 0;
  await withTestCoordinator(async (test, { host: { clock } }) => {
    await beat(test, "n");
    isFull = true;
    await sleep(clock, 45_000 + 3500);
    strictEqual(tries, 4);
    deepStrictEqual(membersOf(test), ["n"]);
    isFull = false;
    await sleep(clock, 1000);
    deepStrictEqual(membersOf(test), []);
  }, {
    topics: () => VIEW,
    beforeAppend: () => {
      if (!isFull) return;
      tries++;
      throw new KafkaError("KAFKA_STORAGE_ERROR");
    },
  });
});

Deno.test("a member that had to revoke partitions gets its full timeout again after a restart", async () => {
  const sim = simHost(705);
  await sim.run(async () => {
    const { clock } = sim.host;
    const options = { topics: () => VIEW };
    const before = await openTestCoordinator(sim.host, options);
    await beat(before, "a");
    await beat(before, "b");
    await beat(before, "a", { memberEpoch: 2 });
    await sleep(clock, 15_000);
    before.coordinator.close();
    await before.logDirs.close({ brokerEpoch: 1 });

    const test = await openTestCoordinator(sim.host, options);
    const live = async (ms: number) => {
      await sleep(clock, ms);
      await beat(test, "a", { memberEpoch: 2 });
      await beat(test, "b", { memberEpoch: 3 });
    };
    await live(10_000);
    await live(9900);
    await sleep(clock, 200);
    deepStrictEqual(membersOf(test), ["b"], "a has not let go");
    const { memberEpoch } = await beat(test, "b", { memberEpoch: 3 });
    await sleep(clock, 30_000);
    await beat(test, "b", { memberEpoch });
    deepStrictEqual(membersOf(test), ["b"]);
    test.coordinator.close();
    await test.logDirs.close({ brokerEpoch: 1 });
  });
});
