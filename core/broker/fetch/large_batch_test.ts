import { deepStrictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { batchOf, PRODUCE } from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";

Deno.test("batches above replica.fetch.max.bytes replicate, also behind another partition's records", () =>
  withBrokers(2, async (world) => {
    const indexes = [0, 1, 2];
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map(indexes.map((index) => [index, [1, 2]])),
    });
    await sleep(world.zk.host.clock, 3000);
    const records = batchOf(["x".repeat(5000)]);
    const client = await world.broker(1).connect();
    const { responses } = await client.call(PRODUCE, 9, {
      acks: -1,
      timeoutMs: 5000,
      topicData: [{
        name: "t",
        partitionData: indexes.map((index) => ({ index, records })),
      }],
    });
    deepStrictEqual(
      responses[0].partitionResponses.map(({ errorCode }) => errorCode),
      [0, 0, 0],
    );
  }, { overridesOf: () => ({ "replica.fetch.max.bytes": 1000 }) }));
