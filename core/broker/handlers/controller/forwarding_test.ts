import { deepEqual, equal } from "node:assert/strict";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../../testing/fixtures/kraft_world.ts";
import { until } from "../../../testing/fixtures/broker_fixture.ts";
import {
  CLUSTER_NAME,
  type Operation,
} from "../../../platform/security/acl/rule.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../../platform/wire/kafka/messages/alter_partition_reassignments.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../../platform/wire/kafka/messages/elect_leaders.ts";
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
} from "../../../platform/wire/kafka/messages/list_partition_reassignments.ts";

const ELECT = [electLeadersRequest, electLeadersResponse] as const;
const ALTER = [
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
] as const;
const LIST = [
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
] as const;
const ROLES = { 1: "broker", 2: "broker", 9: "controller" } as const;
const timeoutMs = 10_000;

/** Creates topic `t` on the controller, and connects to the other broker. */
async function setUp(world: KraftWorld) {
  await world.start();
  await world.untilSettled();
  const { controllerId } = world.broker(1).cluster.image;
  const otherId = 3 - controllerId;
  const { cluster } = world.broker(otherId);
  await cluster.createTopic({
    name: "t",
    assignments: new Map([[0, [controllerId]]]),
  });
  const partition = () => cluster.image.topics.get("t")!.partitions[0];
  const client = await world.connect(otherId);
  return { controllerId, otherId, client, partition };
}

Deno.test("a KRaft-style broker forwards elections and reassignments to the controller", () =>
  withKraftWorld(ROLES, async (world) => {
    const { controllerId, otherId, client, partition } = await setUp(world);
    const replicas = [otherId, controllerId];
    const { responses } = await client.call(ALTER, 1, {
      timeoutMs,
      topics: [{
        name: "t",
        partitions: [0, 7].map((partitionIndex) => ({
          partitionIndex,
          replicas,
        })),
      }],
    });
    deepEqual(responses[0].partitions.map(({ errorCode }) => errorCode), [
      ErrorCode.NONE,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    await until(
      world.host,
      () =>
        partition().isr.length === 2 && partition().addingReplicas.length === 0,
    );
    for (
      const [version, errorCode] of [
        [0, ErrorCode.NONE],
        [2, ErrorCode.ELECTION_NOT_NEEDED],
      ]
    ) {
      const { replicaElectionResults } = await client.call(ELECT, version, {
        timeoutMs,
        topicPartitions: [{ topic: "t", partitions: [0] }],
      });
      equal(replicaElectionResults[0].partitionResult[0].errorCode, errorCode);
    }
    await until(world.host, () => partition().leader === otherId);

    // The request waits for the failover.
    world.kill(controllerId);
    const listed = await client.call(LIST, 0, { timeoutMs, topics: null });
    deepEqual([listed.errorCode, listed.topics], [ErrorCode.NONE, []]);
  }));

Deno.test("a forwarded request needs the client's permission, and only ClusterAction of the broker", () =>
  withKraftWorld(ROLES, async (world) => {
    world.settingsOf = (id) => ({
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
      ...id === 9 && { "super.users": "User:ANONYMOUS" },
    });
    const { controllerId, otherId, client } = await setUp(world);
    const cluster = {
      resourceType: "Cluster",
      name: CLUSTER_NAME,
      patternType: "Literal",
    } as const;
    const allow = (operation: Operation, host: string) =>
      world.broker(otherId).access!.store.change(cluster, (rules) => [
        ...rules,
        { principal: "User:*", host, operation, permission: "Allow" },
      ]);
    const list = async () =>
      (await client.call(LIST, 0, { timeoutMs, topics: null })).errorCode;
    await allow("ClusterAction", "*");
    equal(await list(), ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    await allow("Describe", "client");
    await until(
      world.host,
      () =>
        world.broker(controllerId).access!.store.book.rulesOf(cluster)
          .length === 2,
    );
    equal(await list(), ErrorCode.NONE);
  }));
