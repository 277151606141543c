// One node's wall clock is wrong.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { DAY_MS, HOUR_MS } from "../../platform/base/units.ts";
import {
  type ReplicatedTopic,
  withReplicatedTopic,
} from "../../testing/fixtures/replicated_topic.ts";
import { clusterHealth } from "../../tools/health/cluster_health.ts";

const settings = {
  "log.retention.check.interval.ms": 100,
  "log.initial.task.delay.ms": 0,
};

async function problems({ admin }: ReplicatedTopic): Promise<string> {
  const health = await clusterHealth(admin);
  ok(
    !health.problems.join().includes("clock"),
    "it would stop a rolling restart",
  );
  return [...health.problems, ...health.dataProblems].join("\n");
}

for (
  const [skewMs, text] of [[8 * DAY_MS, "691200 s ahead of"], [
    -2 * HOUR_MS,
    "7200 s behind",
  ]] as const
) {
  Deno.test(`a leader whose clock is ${text} the others' serves, deletes nothing and is reported`, () =>
    withReplicatedTopic({ settings }, async (topic) => {
      const { world } = topic;
      equal(await topic.write("k", "a"), 0);
      world.machine(1).clock.jumpWall(skewMs);
      await topic.wait(2000);
      equal(await topic.write("k", "b"), 0);
      await world.stop(1);
      await world.start([1]);
      await topic.untilLedBy(1);
      await topic.wait(2000);
      for (const id of world.ids) deepEqual(topic.values(id), ["a", "b"]);
      match(
        await problems(topic),
        new RegExp(`^broker 1: its clock is ${text} other brokers' clocks .*$`),
      );
      world.machine(1).clock.jumpWall(-skewMs);
      equal(await problems(topic), "");
    }));
}

Deno.test("of two clocks that disagree, the earlier one decides what expires", () =>
  withReplicatedTopic({ settings }, async (topic) => {
    equal(await topic.write("k", "a"), 0);
    await topic.world.stop(3);
    topic.world.machine(1).clock.jumpWall(8 * DAY_MS);
    await topic.wait(2000);
    deepEqual(topic.values(1), ["a"]);
    match(await problems(topic), /broker 1: its clock is 691200 s ahead/);
    topic.world.machine(2).clock.jumpWall(8 * DAY_MS);
    await topic.wait(2000);
    deepEqual(topic.values(1), []);
  }));

Deno.test("a leader whose clock is behind does not hold retention back", () =>
  withReplicatedTopic({ settings }, async (topic) => {
    equal(await topic.write("k", "a"), 0);
    for (const id of [2, 3]) topic.world.machine(id).clock.jumpWall(8 * DAY_MS);
    await topic.wait(2000);
    for (const id of topic.world.ids) deepEqual(topic.values(id), []);
  }));

Deno.test("clocks that jump together cause no warning", () =>
  withReplicatedTopic({}, async (topic) => {
    const { world } = topic;
    const warningsAfterJump = async (ids: readonly number[]) => {
      for (const id of ids) world.machine(id).clock.jumpWall(HOUR_MS);
      await topic.wait(5000);
      return world.lines.filter((line) => line.includes("machine's clock"))
        .length;
    };
    equal(await warningsAfterJump(world.ids), 0);
    equal(await warningsAfterJump([1]), 1);
  }));
