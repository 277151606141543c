import { deepStrictEqual } from "node:assert/strict";
import { batchOf, PRODUCE } from "../../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../../testing/fixtures/broker_world.ts";
import { isOnAllReplicas } from "./await_replication.ts";

Deno.test("a follower's high watermark does not acknowledge an append", () =>
  withBrokers(2, async (world) => {
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2]]]),
    });
    await world.untilAll(({ broker }) => Boolean(broker.logDirs.log("t", 0)));
    const client = await world.broker(1).connect();
    const partitionData = [{ index: 0, records: batchOf(["a"]) }];
    await client.call(PRODUCE, 9, {
      acks: -1,
      timeoutMs: 5000,
      topicData: [{ name: "t", partitionData }],
    });
    await world.untilAll(({ broker }) =>
      broker.partitions.get("t", 0).isVisible(1)
    );
    const appended = { durable: null, endOffset: 1 };
    deepStrictEqual(
      world.brokers.map(({ broker }) =>
        isOnAllReplicas(broker.partitions.get("t", 0), appended)
      ),
      [true, false],
    );
  }));
