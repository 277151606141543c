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
import { TenantWorld } from "../../testing/fixtures/tenant_world.ts";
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
    equal(await send(6000, 1), ErrorCode.INVALID_REQUEST);
    await rejects(send(1, 1_100_000));
  }));

Deno.test("a tenant's request may name all partitions of the cluster and a fixed number more", () =>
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
    equal(await send(TENANT_ELEMENTS + 1), SERVED);
    await new TenantWorld(cluster).setGrants("ANONYMOUS", [[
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
