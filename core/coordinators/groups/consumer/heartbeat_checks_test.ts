import { doesNotThrow, throws } from "node:assert/strict";
import { BLANK_HEARTBEAT } from "../../../testing/fixtures/consumer_group_fixture.ts";
import { checkHeartbeat } from "./heartbeat_checks.ts";

Deno.test("only the first heartbeat version lets the coordinator assign a member id", () => {
  const check = (memberId: string, memberEpoch: number, apiVersion: number) => {
    const joining = {
      rebalanceTimeoutMs: 1,
      topicPartitions: [],
      subscribedTopicNames: ["t"],
    };
    checkHeartbeat(
      { ...BLANK_HEARTBEAT, ...joining, memberId, memberEpoch },
      { apiVersion, assignors: [] },
    );
  };
  doesNotThrow(() => check("", 0, 0));
  doesNotThrow(() => check("m", 0, 1));
  for (const [memberEpoch, apiVersion] of [[1, 0], [0, 1]]) {
    throws(() => check("", memberEpoch, apiVersion), {
      errorName: "INVALID_REQUEST",
    });
  }
});

Deno.test("a member that leaves, temporarily or permanently, need not name a valid assignor", () => {
  const check = (memberEpoch: number) =>
    checkHeartbeat(
      {
        ...BLANK_HEARTBEAT,
        memberId: "m",
        instanceId: "i",
        memberEpoch,
        serverAssignor: "gone",
      },
      { apiVersion: 1, assignors: [] },
    );
  for (const memberEpoch of [-1, -2]) doesNotThrow(() => check(memberEpoch));
  throws(() => check(1), { errorName: "UNSUPPORTED_ASSIGNOR" });
});
