import { throws } from "node:assert/strict";
import { batchOf } from "../../testing/fixtures/broker_fixture.ts";
import { RejectedBatches } from "./rejected_batches.ts";

const LEADER = {
  topic: "t",
  topicId: "xmb-LnloSdqnwnMsDnTSkA",
  partition: 0,
  log: null,
};

function batch(baseSequence: number, producerId = 7): Uint8Array {
  return batchOf(["a", "b"], { producerId, producerEpoch: 0, baseSequence });
}

Deno.test("a batch that was rejected for an unknown topic id holds back only its successor", () => {
  const rejected = new RejectedBatches();
  rejected.add(LEADER.topicId, 0, batch(0));
  rejected.checkOrder(LEADER, batch(2, 8));
  rejected.checkOrder({ ...LEADER, partition: 1 }, batch(2));
  rejected.checkOrder(LEADER, batch(0));
  throws(() => rejected.checkOrder(LEADER, batch(2)), {
    errorName: "NOT_LEADER_OR_FOLLOWER",
  });
});
