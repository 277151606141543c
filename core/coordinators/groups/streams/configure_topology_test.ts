import { deepEqual, equal, throws } from "node:assert/strict";
import { testTopics } from "../../../testing/fixtures/consumer_group_fixture.ts";
import {
  CHANGELOG_TOPIC,
  internalTopic,
  REPARTITION_TOPIC,
  topologyOf,
  WORD_COUNT,
} from "../../../testing/fixtures/streams_group_fixture.ts";
import { configureTopology } from "./configure_topology.ts";
import { StatusCode } from "./status.ts";
import { checkTopology, type Subtopology, type Topology } from "./topology.ts";

function missing(topology: Topology, topics: Record<string, number>): string[] {
  return configureTopology(topology, testTopics(topics)).missingTopics.map((
    { name, partitions },
  ) => `${name}:${partitions}`);
}

function joining(
  sourceTopics: number[],
  repartitionSourceTopics: number[],
): Partial<Subtopology> {
  return {
    copartitionGroups: [{
      sourceTopics,
      repartitionSourceTopics,
      sourceTopicRegex: [],
    }],
  };
}

Deno.test("internal topics follow their writer, a join, or their own count", () => {
  const writer = { sourceTopics: ["a", "b"], repartitionSinkTopics: ["r"] };
  const reader = {
    repartitionSourceTopics: [internalTopic("r")],
    stateChangelogTopics: [internalTopic("s")],
  };
  const topics = { a: 2, b: 5, c: 3 };
  deepEqual(missing(topologyOf(reader, writer), topics), ["r:5", "s:5"]);
  deepEqual(
    missing(
      topologyOf(writer, {
        ...reader,
        sourceTopics: ["c"],
        ...joining([0], [0]),
      }),
      topics,
    ),
    ["r:3", "s:3"],
  );
  deepEqual(
    missing(
      topologyOf(writer, {
        ...reader,
        repartitionSourceTopics: [internalTopic("r", { partitions: 7 })],
      }),
      topics,
    ),
    ["r:7", "s:7"],
  );
});

Deno.test("the cycle of a foreign-key join is resolved", () => {
  const side = (
    table: string,
    input: string,
    output: string,
  ): Partial<Subtopology> => ({
    sourceTopics: [table],
    repartitionSourceTopics: [internalTopic(input)],
    repartitionSinkTopics: [output],
    ...joining([0], [0]),
  });
  const topology = topologyOf(
    side("orders", "responses", "requests"),
    side("customers", "requests", "responses"),
  );
  deepEqual(missing(topology, { orders: 4, customers: 2 }), [
    "responses:4",
    "requests:2",
  ]);
});

Deno.test("a topology is not ready while a topic is missing or has another size", () => {
  const internal = { [REPARTITION_TOPIC]: 2, [CHANGELOG_TOPIC]: 2 };
  const cases: [Topology, Record<string, number>, number | undefined][] = [
    [WORD_COUNT, internal, StatusCode.MISSING_SOURCE_TOPICS],
    [WORD_COUNT, { t: 2 }, StatusCode.MISSING_INTERNAL_TOPICS],
    [
      WORD_COUNT,
      { t: 3, ...internal },
      StatusCode.INCORRECTLY_PARTITIONED_TOPICS,
    ],
    [topologyOf({ sourceTopics: ["a", "b"], ...joining([0, 1], []) }), {
      a: 1,
      b: 2,
    }, StatusCode.INCORRECTLY_PARTITIONED_TOPICS],
    [WORD_COUNT, { t: 2, ...internal }, undefined],
  ];
  for (const [topology, topics, expected] of cases) {
    equal(
      configureTopology(topology, testTopics(topics)).problem?.statusCode,
      expected,
    );
  }
});

Deno.test("an invalid or oversized topology is rejected", () => {
  const source = { sourceTopics: ["t"] };
  const cases: [Topology, RegExp][] = [
    [topologyOf({}), /no source topic/],
    [topologyOf({ sourceTopics: ["__consumer_offsets"] }), /cannot use/],
    [topologyOf({ sourceTopics: ["a b"] }), /not a valid topic name/],
    [topologyOf(source, { ...source, subtopologyId: "0" }), /same id/],
    [topologyOf({ ...source, ...joining([1], []) }), /does not read/],
    [
      topologyOf({
        ...source,
        stateChangelogTopics: [internalTopic("s", { partitions: 1 })],
      }),
      /must not set/,
    ],
    [
      topologyOf({
        repartitionSourceTopics: [internalTopic("r")],
        repartitionSinkTopics: ["r"],
      }),
      /count is unknown/,
    ],
    [
      topologyOf({
        repartitionSourceTopics: [
          internalTopic("r", { partitions: 2 ** 31 - 1 }),
        ],
      }),
      /2147483647 tasks/,
    ],
    [topologyOf(...Array(2001).fill(source)), /2001 subtopologies/],
  ];
  for (const [topology, message] of cases) {
    throws(() => {
      checkTopology(topology);
      configureTopology(topology, testTopics({ t: 1 }));
    }, { errorName: "STREAMS_INVALID_TOPOLOGY", message });
  }
});
