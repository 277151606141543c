import { equal, rejects } from "node:assert/strict";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
} from "../../platform/wire/kafka/messages/share_acknowledge.ts";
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
