import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { sleep } from "../../platform/host/host.ts";
import { FakeCluster } from "../../testing/fakes/fake_broker.ts";
import { serveGroups } from "../../testing/fakes/fake_group.ts";
import { RunningConsumer } from "../../testing/running_consumer.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import type { GroupAssignor } from "./assignor.ts";

/**
 * An assignor that creates a topic, gives its partition 0 to the first member, and sends
 * every member the user data of all.
 */
function assignorOf(sim: SimHost, fake: FakeCluster, name: string) {
  const heard: string[] = [];
  const assignor: GroupAssignor = {
    name: "own",
    isCooperative: true,
    userData: ({ generationId }) => encodeUtf8(`${name} of ${generationId}`),
    async assign({ members }) {
      await sleep(sim.host.clock, 50);
      if (!fake.state.topics.has("made")) fake.state.createTopic("made", 1);
      const asked = members.map(({ userData }) => decodeUtf8(userData!)).sort();
      const word = encodeUtf8(asked.join(", "));
      return {
        partitions: new Map(members.map(({ memberId }, i) => [
          memberId,
          i === 0 ? [{ topic: "made", partition: 0 }] : [],
        ])),
        userData: new Map(members.map(({ memberId }) => [memberId, word])),
        partitionCounts: new Map([["made", 1]]),
      };
    },
    onAssignment: ({ userData, generationId }) =>
      void heard.push(`${generationId}: ${decodeUtf8(userData!)}`),
  };
  return { assignor, heard };
}

Deno.test("a custom assignor may be asynchronous, and exchanges data with the other members' assignors", async () => {
  const sim = simHost(7);
  const fake = new FakeCluster(sim, 2);
  serveGroups(fake, fake.broker(2));
  await sim.run(async () => {
    await fake.start();
    const config = { "bootstrap.servers": fake.bootstrap, "group.id": "g" };
    const own = assignorOf(sim, fake, "a");
    const a = new RunningConsumer(sim, config, [own.assignor]).start(["made"]);
    await sleep(sim.host.clock, 5000);
    deepStrictEqual(own.heard, ["1: a of -1"]);
    deepStrictEqual(a.events, ["+ made0"]);
    const other = assignorOf(sim, fake, "b");
    const b = new RunningConsumer(sim, config, [other.assignor])
      .start(["made"]);
    await sleep(sim.host.clock, 10_000);
    deepStrictEqual(other.heard, ["2: a of 1, b of -1"]);
    b.consumer.requestRejoin();
    await sleep(sim.host.clock, 10_000);
    strictEqual(own.heard.at(-1), "3: a of 2, b of 2");
    deepStrictEqual(other.heard.at(-1), own.heard.at(-1));
    await a.stop();
    await b.stop();
  });
  fake.stop();
});
