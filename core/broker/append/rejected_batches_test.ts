import { equal, throws } from "node:assert/strict";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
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
  rejected.add(LEADER.topicId, 0, batch(0), new KafkaError("UNKNOWN_TOPIC_ID"));
  rejected.checkOrder(LEADER, batch(2, 8));
  rejected.checkOrder({ ...LEADER, partition: 1 }, batch(2));
  rejected.checkOrder(LEADER, batch(0));
  throws(() => rejected.checkOrder(LEADER, batch(2)), {
    errorName: "NOT_LEADER_OR_FOLLOWER",
  });
});

Deno.test("a gap gets a retriable error once, and only behind a batch that will be retried", () => {
  const rejected = new RejectedBatches();
  const gap = new KafkaError("OUT_OF_ORDER_SEQUENCE_NUMBER");
  const nameFor = (sequence: number): string =>
    (rejected.errorFor(LEADER, batch(sequence), gap) as KafkaError).errorName;
  rejected.add("t", 0, batch(2), new KafkaError("NOT_ENOUGH_REPLICAS"));
  equal(nameFor(6), gap.errorName);
  equal(nameFor(4), "NOT_LEADER_OR_FOLLOWER");
  equal(nameFor(4), gap.errorName);
  rejected.add("t", 0, batch(2), new KafkaError("MESSAGE_TOO_LARGE"));
  equal(nameFor(4), gap.errorName);
});
