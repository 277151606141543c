// Responses that Apache Kafka 4.4's integration tests expect.

import { deepEqual, equal } from "node:assert/strict";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import { sleep } from "../../platform/host/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from "../../platform/wire/kafka/messages/alter_replica_log_dirs.ts";
import {
  createAclsRequest,
  createAclsResponse,
} from "../../platform/wire/kafka/messages/create_acls.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../platform/wire/kafka/messages/delete_records.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../platform/wire/kafka/messages/delete_topics.ts";
import {
  describeClientQuotasRequest,
  describeClientQuotasResponse,
} from "../../platform/wire/kafka/messages/describe_client_quotas.ts";
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from "../../platform/wire/kafka/messages/describe_log_dirs.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../platform/wire/kafka/messages/metadata.ts";
import {
  operations,
  permissions,
  resourceTypes,
} from "../../platform/security/acl/rule.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../testing/fixtures/kraft_world.ts";

const ONE_NODE = { 1: "broker,controller" } as const;

async function start(world: KraftWorld, config = new Map<string, string>()) {
  await world.start();
  await world.untilSettled();
  await world.broker(1).cluster.createTopic({
    name: "t",
    assignments: new Map([[0, world.ids]]),
    config,
  });
  await sleep(world.host.clock, 500);
  return await world.connect(1);
}

Deno.test("only Metadata v0 leaves out an offline replica, with an error", () =>
  withKraftWorld({ ...ONE_NODE, 2: "broker" }, async (world) => {
    const client = await start(world);
    await world.stop(2);
    await sleep(world.host.clock, 500);
    const partition = async (version: number) => {
      const { topics } = await client.call(
        [metadataRequest, metadataResponse],
        version,
        { topics: [{ name: "t" }] },
      );
      const { errorCode, leaderId, replicaNodes } = topics[0].partitions[0];
      return [errorCode, leaderId, replicaNodes];
    };
    deepEqual(await partition(0), [ErrorCode.REPLICA_NOT_AVAILABLE, 1, [1]]);
    deepEqual(await partition(1), [ErrorCode.NONE, 1, [1, 2]]);
  }));

Deno.test("DeleteRecords accepts an empty cleanup.policy", () =>
  withKraftWorld(ONE_NODE, async (world) => {
    const client = await start(world, new Map([["cleanup.policy", ""]]));
    const { topics } = await client.call(
      [deleteRecordsRequest, deleteRecordsResponse],
      2,
      {
        topics: [{
          name: "t",
          partitions: [{ partitionIndex: 0, offset: -1 }],
        }],
        timeoutMs: 1000,
      },
    );
    equal(topics[0].partitions[0].errorCode, ErrorCode.NONE);
  }));

Deno.test("DescribeClientQuotas reports an unknown entity type as unsupported", () =>
  withKraftWorld(ONE_NODE, async (world) => {
    const client = await start(world);
    const { errorCode } = await client.call(
      [describeClientQuotasRequest, describeClientQuotasResponse],
      1,
      {
        components: [{ entityType: "other", matchType: 2, match: null }],
        strict: false,
      },
    );
    equal(errorCode, ErrorCode.UNSUPPORTED_VERSION);
  }));

Deno.test("DeleteTopics reveals that a topic is unknown only with Describe", () =>
  withKraftWorld(ONE_NODE, async (world) => {
    world.settingsOf = () => ({
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "allow.everyone.if.no.acl.found": "true",
    });
    const client = await start(world);
    const topicNames = ["t", "visible", "hidden"];
    await client.call([createAclsRequest, createAclsResponse], 3, {
      creations: topicNames.map((resourceName) => ({
        resourceType: resourceTypes.Topic,
        resourceName,
        principal: resourceName === "hidden" ? "User:other" : "User:ANONYMOUS",
        host: "*",
        operation: operations.Describe,
        permissionType: permissions.Allow,
      })),
    });
    const { responses } = await client.call(
      [deleteTopicsRequest, deleteTopicsResponse],
      5,
      { topicNames, timeoutMs: 1000 },
    );
    deepEqual(responses.map(({ errorCode }) => errorCode), [
      ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    ]);
  }));

Deno.test("Kafka's clients see and name a log directory by its absolute path", () =>
  withKraftWorld(ONE_NODE, async (world) => {
    const client = await start(world);
    const { logDirs } = world.broker(1);
    world.machine(1).host.disk.absolutePath = (path) => `/home${path}`;
    const path = `/home${logDirs.directories[0].path}`;
    const described = await client.call(
      [describeLogDirsRequest, describeLogDirsResponse],
      4,
      { topics: null },
    );
    equal(described.results[0].logDir, path);
    const { results } = await client.call(
      [alterReplicaLogDirsRequest, alterReplicaLogDirsResponse],
      2,
      {
        dirs: [{ path, topics: [{ name: "t", partitions: [0] }] }],
      },
    );
    equal(results[0].partitions[0].errorCode, ErrorCode.NONE);
  }));

Deno.test("a Fetch response keeps the order of a request that names a topic twice", () =>
  withKraftWorld(ONE_NODE, async (world) => {
    const client = await start(world);
    const names = ["t", "u", "t"];
    const { responses } = await client.call([fetchRequest, fetchResponse], 11, {
      maxWaitMs: 0,
      minBytes: 0,
      topics: names.map((topic, partition) => ({
        topic,
        partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1000 }],
      })),
    });
    deepEqual(responses.map(({ topic }) => topic), names);
  }));
