import { strictEqual } from "node:assert/strict";
import { sleep } from "../../../platform/host/host.ts";
import {
  BLANK_HEARTBEAT,
  testTopics,
} from "../../../testing/fixtures/consumer_group_fixture.ts";
import { withTestCoordinator } from "../../../testing/fixtures/group_fixture.ts";

const VIEW = testTopics({ t: 1 });
const CALLER = { clientId: "c", clientHost: "/127.0.0.1", apiVersion: 1 };
const JOIN = {
  ...BLANK_HEARTBEAT,
  memberId: "m",
  rebalanceTimeoutMs: 1000,
  subscribedTopicRegex: "t.*",
  topicPartitions: [],
};

Deno.test("a pattern subscription follows changed permissions within the refresh interval", () =>
  withTestCoordinator(async ({ coordinator }, { host }) => {
    let memberEpoch = 0;
    for (const isAllowed of [false, false, true, false]) {
      const response = await coordinator.consumer.heartbeat(
        { ...JOIN, memberEpoch },
        CALLER,
        () => isAllowed,
      );
      strictEqual(
        response.assignment!.topicPartitions.length,
        Number(isAllowed),
      );
      memberEpoch = response.memberEpoch;
      await sleep(host.clock, 10_001);
    }
  }, {
    topics: () => VIEW,
    config: { "group.consumer.regex.refresh.interval.ms": 10_000 },
  }));
