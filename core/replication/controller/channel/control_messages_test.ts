// Control requests as brokers of each release decode them: the fields differ between
// versions, but the meaning does not.

import { deepStrictEqual, strictEqual } from "node:assert/strict";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../../testing/fixtures/image_fixture.ts";
import { codecFor, decodeWhole } from "../../../platform/wire/kafka/codec.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  leaderAndIsrRequest,
  leaderAndIsrResponse,
} from "../../../platform/wire/kafka/messages/leader_and_isr.ts";
import { stopReplicaRequest } from "../../../platform/wire/kafka/messages/stop_replica.ts";
import { updateMetadataRequest } from "../../../platform/wire/kafka/messages/update_metadata.ts";
import {
  defaultStruct,
  type Infer,
  type InferInput,
  type MessageSchema,
} from "../../../platform/wire/kafka/schema.ts";
import { Writer } from "../../../platform/wire/writer.ts";
import {
  leaderAndIsrOf,
  replicaResults,
  stopReplicaOf,
  updateMetadataOf,
} from "./control_messages.ts";

const BROKERS = [
  testBroker(1),
  testBroker(2, {
    rack: "r",
    endpoints: [{
      listener: "OUT",
      securityProtocol: "SASL_SSL",
      host: "two",
      port: 2,
    }],
  }),
];
const FRESH = testPartition(0, [1, 2]);
const OLD = testPartition(1, [2, 1], {
  partitionEpoch: 7,
  leaderEpoch: 4,
  isr: [2],
});
const LOST = testPartition(2, [3], { leader: -1 });
const A = testTopic("a", [FRESH, OLD], "AAAAAAAAAAAAAAAAAAAAAQ");
const B = testTopic("b", [LOST], "AAAAAAAAAAAAAAAAAAAAAg");
const IMAGE = testImage(BROKERS, [A, B]);
const PARTS = [A, B].map((topic) => ({ topic, partitions: topic.partitions }));

const contextFor = (version: number) => ({
  header: { controllerId: 9, controllerEpoch: 3, brokerEpoch: 70 },
  version,
  image: IMAGE,
});

/** A request as a broker decodes it, in each version. */
function* received<const M extends MessageSchema>(
  schema: M,
  bodyOf: (version: number) => InferInput<M>,
): Generator<[version: number, request: Infer<M>]> {
  const [first, last] = schema.versions;
  for (let version = first; version <= last; version++) {
    const writer = new Writer();
    codecFor(schema, version).encode(writer, bodyOf(version));
    yield [version, decodeWhole(schema, version, writer.written())];
  }
}

/** Partitions with their topics' names, wherever a version has them. */
function statesOf<P extends object>(
  { ungroupedPartitionStates, topicStates }: {
    ungroupedPartitionStates: (P & { topicName: string })[];
    topicStates: { topicName: string; partitionStates: P[] }[];
  },
): (P & { topicName: string })[] {
  return [
    ...ungroupedPartitionStates,
    ...topicStates.flatMap(({ topicName, partitionStates }) =>
      partitionStates.map((state) => ({ ...state, topicName }))
    ),
  ];
}

Deno.test("brokers of every release read the leaders, and which partitions are new", () => {
  const endpointOf = ({ id, endpoints }: typeof BROKERS[number]) =>
    id === 2 ? null : endpoints[0];
  const requests = received(
    leaderAndIsrRequest,
    (version) => leaderAndIsrOf(PARTS, contextFor(version), endpointOf),
  );
  for (const [version, request] of requests) {
    strictEqual(request.controllerEpoch, 3);
    strictEqual(request.brokerEpoch, version < 2 ? -1 : 70);
    strictEqual(request.type, version < 5 ? 0 : 1);
    deepStrictEqual(request.liveLeaders, [
      { brokerId: 1, hostName: "broker1", port: 9092 },
    ]);
    deepStrictEqual(
      statesOf(request).map((state) => [
        `${state.topicName}-${state.partitionIndex}`,
        state.leader,
        state.leaderEpoch,
        state.partitionEpoch,
        state.isr,
        state.isNew,
      ]),
      [
        ["a-0", 1, 0, 0, [1, 2], version > 0],
        ["a-1", 2, 4, 7, [2], false],
        ["b-2", -1, 0, 0, [3], version > 0],
      ],
      `version ${version}`,
    );
  }
});

Deno.test("brokers of every release read the live brokers and the deleted topics", () => {
  const order = {
    kind: "metadata",
    topics: PARTS.slice(0, 1),
    ended: [B],
  } as const;
  const requests = received(
    updateMetadataRequest,
    (version) => updateMetadataOf(order, contextFor(version), () => [2]),
  );
  for (const [version, request] of requests) {
    deepStrictEqual(
      statesOf(request).map((state) => [
        `${state.topicName}-${state.partitionIndex}`,
        state.leader,
        state.offlineReplicas,
      ]),
      [["a-0", 1], ["a-1", 2], ["b-2", -2]].map((
        row,
      ) => [...row, version < 4 ? [] : [2]]),
      `version ${version}`,
    );
    deepStrictEqual(
      request.liveBrokers.map((broker) =>
        version === 0
          ? [broker.id, broker.v0Host, broker.v0Port]
          : [broker.id, ...broker.endpoints.flatMap(Object.values)]
      ),
      version === 0
        ? [[1, "broker1", 9092], [2, "two", 2]]
        : [[1, 9092, "broker1", version < 3 ? "" : "IN", 0], [
          ...[2, 2, "two", version < 3 ? "" : "OUT", 3],
        ]],
    );
  }
});

Deno.test("brokers of every release read which replicas to delete", () => {
  const stops = [["a", 0, 4], ["b", 2, -2], ["a", 1, 5]] as const;
  const requests = received(
    stopReplicaRequest,
    (version) =>
      stopReplicaOf(
        stops.map(([topic, index, leaderEpoch]) => ({
          topic,
          index,
          leaderEpoch,
        })),
        contextFor(version),
      ),
  );
  for (const [version, request] of requests) {
    const found = [
      ...request.ungroupedPartitions.map((each) => [
        each.topicName,
        each.partitionIndex,
      ]),
      ...request.topics.flatMap(({ name, partitionIndexes }) =>
        partitionIndexes.map((index) => [name, index])
      ),
      ...request.topicStates.flatMap(({ topicName, partitionStates }) =>
        partitionStates.map((state) => [
          topicName,
          state.partitionIndex,
          ...(state.deletePartition ? [state.leaderEpoch] : ["kept"]),
        ])
      ),
    ];
    const wanted = stops.map((row) => version < 3 ? row.slice(0, 2) : [...row]);
    deepStrictEqual(found.sort(), wanted.sort(), `version ${version}`);
    strictEqual(request.deletePartitions, version < 3);
  }
});

Deno.test("a broker reports its replica's state by topic name or topic id", () => {
  const { NONE, KAFKA_STORAGE_ERROR, STALE_CONTROLLER_EPOCH } = ErrorCode;
  const codes = [NONE, KAFKA_STORAGE_ERROR, STALE_CONTROLLER_EPOCH];
  const partitionErrors = codes.map((errorCode, partitionIndex) => ({
    topicName: "a",
    partitionIndex,
    errorCode,
  }));
  const empty = defaultStruct(
    leaderAndIsrResponse.fields,
    false,
  ) as unknown as Infer<typeof leaderAndIsrResponse>;
  for (
    const response of [
      { ...empty, partitionErrors },
      { ...empty, topics: [{ topicId: A.topicId, partitionErrors }] },
    ]
  ) {
    deepStrictEqual(replicaResults(PARTS, response), [
      { topicId: A.topicId, index: 0, isUsable: true },
      { topicId: A.topicId, index: 1, isUsable: false },
    ]);
    deepStrictEqual(
      replicaResults(PARTS, response, true).map(({ isUsable }) => isUsable),
      [true, false, true],
    );
  }
});
