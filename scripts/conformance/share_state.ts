// Has Kafka 4.4's DumpLogSegments decode what a simulated broker wrote for a share group:
// `__share_group_state`, and the group's records in `__consumer_offsets`. Needs a JDK and Maven.
//
// usage: scripts/deno run -A scripts/conformance/share_state.ts

import { deepEqual, equal, ok } from "node:assert/strict";
import { OFFSETS_TOPIC } from "../../core/coordinators/groups/group_coordinator.ts";
import { AcknowledgeType } from "../../core/coordinators/share/acknowledgements.ts";
import { SHARE_STATE_TOPIC } from "../../core/coordinators/share/coordinator/share_coordinator.ts";
import {
  ack,
  bytesOfLog,
  withShareWorld,
} from "../../core/testing/fixtures/share_fixture.ts";
import { KAFKA_4, runKafkaTool } from "../harness/java/apache_kafka.ts";

const { ACCEPT, RELEASE, REJECT } = AcknowledgeType;

/** Runs a group from its first heartbeat to its deletion, and returns the logs by topic. */
async function writeLogs(): Promise<
  { topicId: string; logs: Map<string, Uint8Array> }
> {
  const result = { topicId: "", logs: new Map<string, Uint8Array>() };
  await withShareWorld(async (world) => {
    const { broker } = world.broker;
    await world.produce(8);
    const member = await world.member();
    await member.next();
    await member.acknowledge([
      ack(0, 1, ACCEPT),
      ack(2, 2, RELEASE),
      ack(3, 3, REJECT),
    ]);
    await member.acknowledge([ack(4, 7, ACCEPT)]);
    await member.heartbeat(null, -1);
    await broker.groups.share.delete("g");
    result.topicId = world.topicId;
    for (const topic of [SHARE_STATE_TOPIC, OFFSETS_TOPIC]) {
      result.logs.set(
        topic,
        bytesOfLog(broker.partitions.get(topic, 0).leaderLog(-1)),
      );
    }
  }, {
    group: { "errors.deadletterqueue.topic.name": "dlq.missing" },
    broker: { "share.coordinator.snapshot.update.records.per.snapshot": 3 },
  });
  return result;
}

/** The keys and values that the tool prints; `null` for a tombstone. */
async function decode(bytes: Uint8Array, decoder: string) {
  const directory = await Deno.makeTempDir({ prefix: "kq-share-state-" });
  try {
    const file = `${directory}/00000000000000000000.log`;
    await Deno.writeFile(file, bytes);
    const { code, out, err } = await runKafkaTool(
      KAFKA_4,
      "org.apache.kafka.tools.DumpLogSegments",
      [decoder, "--files", file],
    );
    equal(code, 0, err);
    ok(!/isvalid: false|error|unknown/i.test(out), out);
    return Array.from(
      out.matchAll(/ key: (\{.*\}) payload: (.*)/g),
      ([, key, value]) => ({
        key: JSON.parse(key),
        value: value === "<DELETE>" ? null : JSON.parse(value).data,
      }),
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const batch = (
  firstOffset: number,
  lastOffset: number,
  deliveryState: number,
) => ({ firstOffset, lastOffset, deliveryState, deliveryCount: 1 });

const { topicId, logs } = await writeLogs();

const states = await decode(
  logs.get(SHARE_STATE_TOPIC)!,
  "--share-group-state-decoder",
);
for (const { key } of states) {
  deepEqual(key.data, { groupId: "g", topicId, partition: 0 });
}
deepEqual(
  states.map((
    { key, value },
  ) => [Number(key.type), value?.startOffset, value?.stateBatches]),
  [
    [0, -1, []],
    [1, -1, []],
    [1, 0, []],
    [1, 2, [batch(2, 2, 0), batch(3, 3, 3)]],
    [0, 2, [batch(2, 2, 0), batch(3, 3, 3), batch(4, 7, 2)]],
    [0, undefined, undefined],
  ],
);
equal(states[4].value.deliveryCompleteCount, 4);
console.log(`ok ${SHARE_STATE_TOPIC}: ${states.length} records`);

const records = await decode(logs.get(OFFSETS_TOPIC)!, "--offsets-decoder");
const valuesOf = (type: number) =>
  records.filter(({ key }) => Number(key.type) === type).map(({ value }) =>
    value
  );
for (let type = 10; type <= 15; type++) {
  ok(
    valuesOf(type)[0] && valuesOf(type).at(-1) === null,
    `type ${type} is written and deleted`,
  );
}
deepEqual(valuesOf(10)[0].subscribedTopicNames, ["jobs"]);
deepEqual(valuesOf(14)[0].assignedPartitions, [{ topicId, partitions: [0] }]);
deepEqual(valuesOf(15)[1].initializedTopics, [{
  topicId,
  topicName: "jobs",
  partitions: [0],
}]);
console.log(`ok ${OFFSETS_TOPIC}: ${records.length} records`);
