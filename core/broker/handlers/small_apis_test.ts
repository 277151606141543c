import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import {
  batchOf,
  produceOne,
  TestBroker,
  type TestClient,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { simHost } from "../../testing/sim/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../platform/wire/kafka/messages/delete_records.ts";
import {
  describeProducersRequest,
  describeProducersResponse,
} from "../../platform/wire/kafka/messages/describe_producers.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../platform/wire/kafka/messages/init_producer_id.ts";

const INIT_PRODUCER_ID = [
  initProducerIdRequest,
  initProducerIdResponse,
] as const;
const FIND_COORDINATOR = [
  findCoordinatorRequest,
  findCoordinatorResponse,
] as const;
const DELETE_RECORDS = [deleteRecordsRequest, deleteRecordsResponse] as const;
const DESCRIBE_PRODUCERS = [
  describeProducersRequest,
  describeProducersResponse,
] as const;

async function withBroker(
  test: (broker: TestBroker, client: TestClient) => Promise<void>,
): Promise<void> {
  const sim = simHost(51);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host);
    await broker.createTopic("t");
    await test(broker, await broker.connect());
    await broker.stop();
  });
}

Deno.test("InitProducerId never assigns an id twice, not even after a crash", async () => {
  const sim = simHost(52);
  const seen = new Set<number>();
  for (let life = 0; life < 3; life++) {
    await sim.run(async () => {
      const broker = await TestBroker.start(sim.host);
      const clients = [await broker.connect(), await broker.connect()];
      for (let version = 0; version <= 5; version++) {
        const responses = await Promise.all(
          clients.map((client) =>
            client.call(INIT_PRODUCER_ID, version, {
              transactionalId: null,
              transactionTimeoutMs: 1000,
            })
          ),
        );
        for (const { errorCode, producerId, producerEpoch } of responses) {
          strictEqual(errorCode, ErrorCode.NONE);
          strictEqual(producerEpoch, 0);
          ok(producerId >= 0 && !seen.has(producerId), `${producerId}`);
          seen.add(producerId);
        }
      }
    });
    sim.restart();
  }
});

Deno.test("InitProducerId rejects requests that it cannot serve", async () => {
  await withBroker(async (_, client) => {
    const cases: [
      id: string | null,
      producerId: number,
      epoch: number,
      code: number,
    ][] = [
      ["", -1, -1, ErrorCode.INVALID_REQUEST],
      ["tx", 5, -1, ErrorCode.INVALID_REQUEST],
      [null, 5, -1, ErrorCode.INVALID_REQUEST],
      [null, -1, 5, ErrorCode.INVALID_REQUEST],
      [null, 5, 3, ErrorCode.NONE],
    ];
    for (const [transactionalId, producerId, producerEpoch, code] of cases) {
      const response = await client.call(INIT_PRODUCER_ID, 4, {
        transactionalId,
        transactionTimeoutMs: 1000,
        producerId,
        producerEpoch,
      });
      strictEqual(response.errorCode, code, `${transactionalId} ${producerId}`);
    }
  });
});

Deno.test("FindCoordinator returns a group's coordinator, in every version", async () => {
  await withBroker(async (_, client) => {
    for (let version = 0; version <= 6; version++) {
      const body = version < 4 ? { key: "g" } : { coordinatorKeys: ["g", "h"] };
      const response = await client.call(FIND_COORDINATOR, version, body);
      const found = version < 4
        ? [[response.nodeId, response.errorCode]]
        : response.coordinators.map((
          { nodeId, errorCode },
        ) => [nodeId, errorCode]);
      deepStrictEqual(
        found,
        Array(version < 4 ? 1 : 2)
          .fill([1, ErrorCode.NONE]),
      );
    }
    const { errorCode } = await client.call(FIND_COORDINATOR, 2, {
      key: "g",
      keyType: 9,
    });
    strictEqual(errorCode, ErrorCode.INVALID_REQUEST);
  });
});

Deno.test("DeleteRecords advances the log start offset", async () => {
  await withBroker(async (broker, client) => {
    await produceOne(client, "t", batchOf(["a", "b", "c", "d"]));
    await broker.createTopic("compacted", {
      config: { "cleanup.policy": "compact" },
    });
    await broker.createTopic("__transaction_state");
    const cases: [topic: string, offset: number, low: number, code: number][] =
      [
        ["t", 2, 2, ErrorCode.NONE],
        ["t", 1, 2, ErrorCode.NONE],
        ["t", 5, -1, ErrorCode.OFFSET_OUT_OF_RANGE],
        ["t", -2, -1, ErrorCode.OFFSET_OUT_OF_RANGE],
        ["t", -1, 4, ErrorCode.NONE],
        ["missing", 0, -1, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
        ["compacted", 0, -1, ErrorCode.POLICY_VIOLATION],
        ["__transaction_state", 0, -1, ErrorCode.INVALID_TOPIC_EXCEPTION],
      ];
    for (const [name, offset, low, code] of cases) {
      for (const version of [0, 1, 2]) {
        const { topics } = await client.call(DELETE_RECORDS, version, {
          topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }],
          timeoutMs: 1000,
        });
        const [{ errorCode, lowWatermark }] = topics[0].partitions;
        strictEqual(errorCode, code, `${name} ${offset}`);
        strictEqual(lowWatermark, low, `${name} ${offset}`);
      }
    }
    strictEqual(broker.broker.partitions.get("t", 0).log!.logStartOffset, 4);
  });
});

Deno.test("DescribeProducers lists the producers that have written", async () => {
  await withBroker(async (_, client) => {
    await produceOne(
      client,
      "t",
      batchOf(["a", "b"], { producerId: 9, producerEpoch: 2, baseSequence: 0 }),
    );
    const { topics } = await client.call(DESCRIBE_PRODUCERS, 0, {
      topics: [{ name: "t", partitionIndexes: [0, 1] }],
    });
    const [known, unknown] = topics[0].partitions;
    strictEqual(known.errorCode, ErrorCode.NONE);
    strictEqual(known.activeProducers.length, 1);
    const [producer] = known.activeProducers;
    strictEqual(producer.producerId, 9);
    strictEqual(producer.producerEpoch, 2);
    strictEqual(producer.lastSequence, 1);
    strictEqual(producer.currentTxnStartOffset, -1);
    strictEqual(unknown.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    ok(unknown.errorMessage);
    const invalid = await client.call(DESCRIBE_PRODUCERS, 0, {
      topics: [{ name: "a b", partitionIndexes: [0] }],
    });
    strictEqual(
      invalid.topics[0].partitions[0].errorCode,
      ErrorCode.INVALID_TOPIC_EXCEPTION,
    );
  });
});

Deno.test("DescribeProducers is served by every replica, and by no other broker", () =>
  withBrokers(3, async (world) => {
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2]]]),
    });
    await world.untilAll(({ broker }) => broker.cluster.image.topics.has("t"));
    await produceOne(
      await world.broker(1).connect(),
      "t",
      batchOf(["a"], { producerId: 9, producerEpoch: 0, baseSequence: 0 }),
    );
    const follower = world.broker(2).broker.partitions;
    await world.untilAll(() => follower.get("t", 0).log?.logEndOffset === 1);
    const results = [];
    for (const broker of world.brokers) {
      const client = await broker.connect();
      const { topics } = await client.call(DESCRIBE_PRODUCERS, 0, {
        topics: [{ name: "t", partitionIndexes: [0] }],
      });
      const [{ errorCode, activeProducers }] = topics[0].partitions;
      results.push([errorCode, activeProducers.map((each) => each.producerId)]);
    }
    deepStrictEqual(results, [
      [ErrorCode.NONE, [9]],
      [ErrorCode.NONE, [9]],
      [ErrorCode.NOT_LEADER_OR_FOLLOWER, []],
    ]);
  }));
