import { equal, match, rejects } from "node:assert/strict";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from "../../platform/wire/kafka/messages/share_acknowledge.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../../platform/wire/kafka/messages/offset_fetch.ts";
import {
  shareFetchRequest,
  shareFetchResponse,
} from "../../platform/wire/kafka/messages/share_fetch.ts";
import { sleep } from "../../platform/host/host.ts";
import { MIB } from "../../platform/base/units.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../platform/wire/kafka/messages/create_topics.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../platform/wire/kafka/messages/describe_groups.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../platform/wire/kafka/messages/incremental_alter_configs.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
} from "../../platform/wire/kafka/messages/sync_group.ts";
import {
  tenantGrants,
  TenantWorld,
} from "../../testing/fixtures/tenant_world.ts";
import { TENANT_ELEMENTS } from "./request_limits.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";

Deno.test("a share request with too many elements or bytes is rejected before it is handled", () =>
  withBrokers(1, async (world) => {
    const topicId = await world.broker(1).createTopic("t");
    const client = await world.broker(1).connect();
    const send = async (partitionCount: number, recordCount: number) => {
      const acknowledgementBatches = [{
        firstOffset: 0,
        lastOffset: recordCount - 1,
        acknowledgeTypes: Array(recordCount).fill(1),
      }];
      const partitions = Array.from(
        { length: partitionCount },
        (_, partitionIndex) => ({ partitionIndex, acknowledgementBatches }),
      );
      const request = {
        groupId: "g",
        memberId: "m",
        shareSessionEpoch: 1,
        topics: [{ topicId, partitions }],
      };
      return (await client.call(
        [shareAcknowledgeRequest, shareAcknowledgeResponse],
        1,
        request,
      )).errorCode;
    };
    equal(await send(100, 2000), ErrorCode.SHARE_SESSION_NOT_FOUND);
    equal(await send(6001, 1), ErrorCode.INVALID_REQUEST);
    equal(await send(1, 201_000), ErrorCode.INVALID_REQUEST);
    await rejects(send(1, 1_100_000));
  }));

Deno.test("a share session's unknown partitions get their errors 1,000 at a time", () =>
  withBrokers(1, async (world) => {
    const topicId = await world.broker(1).createTopic("t");
    const client = await world.broker(1).connect();
    const fetch = async (epoch: number, added: number[], dropped: number[]) => {
      const partitions = added.map((partitionIndex) => ({
        partitionIndex,
        acknowledgementBatches: [],
      }));
      const { responses } = await client.call(
        [shareFetchRequest, shareFetchResponse],
        1,
        {
          groupId: "g",
          memberId: "m",
          shareSessionEpoch: epoch,
          maxWaitMs: 0,
          minBytes: 1,
          maxRecords: 1,
          batchSize: 1,
          topics: [{ topicId, partitions }],
          forgottenTopicsData: [{ topicId, partitions: dropped }],
        },
      );
      return responses[0].partitions
        .filter(({ errorCode }) =>
          errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        )
        .map(({ partitionIndex }) => partitionIndex);
    };
    const failed = await fetch(
      0,
      Array.from({ length: 1200 }, (_, i) => i + 1),
      [],
    );
    equal(failed.length, 1000);
    equal((await fetch(1, [], failed)).length, 200);
  }));

Deno.test("a tenant's request may name all its partitions and a fixed number more", () =>
  withBrokers(1, async (cluster) => {
    const node = cluster.broker(1);
    const send = async (count: number, name = "t") => {
      const partitionIndexes = Array.from(
        { length: count },
        (_, index) => index,
      );
      const topics = Array(name === "t" ? 1 : 100).fill({
        name,
        partitionIndexes,
      });
      const client = await node.connect();
      return (await client.call([offsetFetchRequest, offsetFetchResponse], 5, {
        groupId: "g",
        topics,
      })).errorCode;
    };
    const { GROUP_AUTHORIZATION_FAILED: SERVED } = ErrorCode;
    equal(await send(TENANT_ELEMENTS), SERVED);
    await rejects(send(TENANT_ELEMENTS + 1));
    match(node.lines.join("\n"), /too many array elements.*split the request/);
    await rejects(send(1, "t".repeat(30_000)));
    await node.createTopic("t");
    await rejects(send(TENANT_ELEMENTS + 1));
    const world = new TenantWorld(cluster);
    await world.setGrants("ANONYMOUS", [["Describe", "Topic", "t"]]);
    equal(await send(TENANT_ELEMENTS + 2), SERVED);
    await rejects(send(TENANT_ELEMENTS + 3));
    // An unavailable transaction coordinator does not fail the request.
    await node.createTopic("__transaction_state");
    const [shard] = node.broker.transactions.shards();
    shard.unload();
    equal(await send(TENANT_ELEMENTS + 2), SERVED);
    await world.setGrants("ANONYMOUS", [[
      "Alter",
      "Cluster",
      "kafka-cluster",
    ]]);
    equal(await send(10 * TENANT_ELEMENTS), SERVED);
  }, {
    overridesOf: () => ({
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    }),
  }));

Deno.test("a tenant may send the widest requests of mirrors, monitors and stream applications", () =>
  withBrokers(1, async (cluster) => {
    await new TenantWorld(cluster).setGrants("ANONYMOUS", tenantGrants("a-"));
    const client = await cluster.broker(1).connect();
    const names = (length: number) =>
      Array.from({ length }, (_, i) => `a-${i}`);
    const settings = (length: number) =>
      Array(length).fill({
        name: "retention.ms",
        value: "1",
        configOperation: 0,
      });
    const create = (count: number, validateOnly: boolean) =>
      client.call([createTopicsRequest, createTopicsResponse], 4, {
        topics: names(count).map((name) => ({
          name,
          numPartitions: 1,
          replicationFactor: 1,
          assignments: [],
          configs: settings(1),
        })),
        timeoutMs: 30_000,
        validateOnly,
      });
    equal((await create(5000, true)).topics.length, 5000);
    await create(110, false);
    const altered = await client.call(
      [incrementalAlterConfigsRequest, incrementalAlterConfigsResponse],
      0,
      {
        resources: names(110).map((resourceName) => ({
          resourceType: 2,
          resourceName,
          configs: settings(40),
        })),
        validateOnly: true,
      },
    );
    equal(altered.responses.length, 110);

    await cluster.broker(1).broker.offsetsTopic.ensure();
    await sleep(cluster.zk.host.clock, 1000);
    const groups = names(TENANT_ELEMENTS + 50);
    const found = await client.call(
      [findCoordinatorRequest, findCoordinatorResponse],
      4,
      { coordinatorKeys: names(20_000) },
    );
    equal(found.coordinators.length, 20_000);
    for (const groupId of groups.slice(0, 50)) {
      await client.call([offsetCommitRequest, offsetCommitResponse], 2, {
        groupId,
        topics: [{
          name: "a-0",
          partitions: [{
            partitionIndex: 0,
            committedOffset: 0,
            committedMetadata: "",
          }],
        }],
      });
    }
    const describe = (groups: string[]) =>
      client.call([describeGroupsRequest, describeGroupsResponse], 2, {
        groups,
      });
    // The topics count too.
    equal(
      (await describe([...groups, ...names(220)])).groups.length,
      groups.length + 220,
    );
    const { errorCode } = await client.call(
      [syncGroupRequest, syncGroupResponse],
      2,
      {
        groupId: "a-0",
        generationId: 1,
        memberId: "m",
        assignments: [{ memberId: "m", assignment: new Uint8Array(16 * MIB) }],
      },
    );
    equal(errorCode, ErrorCode.UNKNOWN_MEMBER_ID);
  }, {
    overridesOf: () => ({
      "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    }),
  }));
