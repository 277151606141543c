import { deepEqual } from "node:assert/strict";
import { MINUTE_MS } from "../../core/platform/base/units.ts";
import { testBothWays } from "../../core/testing/fixtures/mirror_world.ts";

testBothWays(
  "the state store forgets a topic only when it has long been deleted on both clusters",
  { keys: ["emit.heartbeats.enabled=false"] },
  async (world) => {
    const { a, b } = world;
    const storedTopics = async () => {
      const lines = await b.read("kq-mirror.a.internal", "-o ndjson");
      const records = lines.map((line) => JSON.parse(line));
      const values = new Map(records.map(({ key, value }) => [key, value]));
      const topics = [...values.keys()].filter((key) =>
        values.get(key) !== null
      )
        .flatMap((key) => /^\w+ (\w+)/.exec(key)?.[1] ?? []);
      return [...new Set(topics)].sort();
    };
    for (const topic of ["gone", "orphan"]) await a.write(topic, ["x"]);
    const mirror = world.start();
    await world.caughtUp();
    await a.kq("topic delete gone orphan --yes");
    await world.sleep(3000);
    await b.kq("topic delete gone --yes");
    await world.sleep(5000);
    deepEqual(await storedTopics(), ["gone", "orphan"]);
    mirror.machine.clock.jumpWall(10 * MINUTE_MS);
    await world.sleep(3000);
    deepEqual(await storedTopics(), ["orphan"]);

    await a.write("gone", ["y"]);
    await world.sleep(5000);
    deepEqual(await b.read("gone"), ["y"]);
    await mirror.stop();
  },
);
