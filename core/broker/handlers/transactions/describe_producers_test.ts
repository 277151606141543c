// DescribeProducers takes turns, and its response is the state at one moment.

import { deepStrictEqual, ok } from "node:assert/strict";
import {
  describeProducersRequest,
  describeProducersResponse,
} from "../../../platform/wire/kafka/messages/describe_producers.ts";
import { TestBroker } from "../../../testing/fixtures/broker_fixture.ts";
import { appendTest } from "../../../testing/fixtures/log_fixture.ts";
import {
  manyProducers,
  testSteps,
} from "../../../testing/fixtures/step_meter.ts";

testSteps(
  "DescribeProducers, with producer ids",
  1500,
  async (meter, count) => {
    const test = await TestBroker.start(meter.host);
    await test.createTopic("t", { partitionCount: 2 });
    const log = test.broker.partitions.get("t", 0).log!;
    const { producers } = log;
    const expected = manyProducers(count);
    producers.load(expected);
    const activeProducers = producers.activeProducers.bind(producers);
    producers.activeProducers = () => {
      meter.host.clock.afterOthers(() =>
        appendTest(log, ["v"], {
          producerId: count,
          producerEpoch: 0,
          baseSequence: 0,
        })
      );
      return meter.iterate(activeProducers());
    };
    const client = await test.connect();
    const longest = await meter.longestStep(async () => {
      const { topics: [{ partitions }] } = await client.call(
        [describeProducersRequest, describeProducersResponse],
        0,
        { topics: [{ name: "t", partitionIndexes: [0, 1, 2] }] },
      );
      deepStrictEqual(
        partitions.map((each) => [each.errorCode, each.activeProducers.length]),
        [[0, count], [0, 0], [3, 0]],
      );
      ok(
        partitions[0].activeProducers.every((each, id) =>
          each.producerId === id &&
          each.producerEpoch === expected[id].producerEpoch &&
          each.lastSequence === expected[id].lastSequence &&
          each.lastTimestamp === expected[id].timestampMs
        ),
      );
    });
    ok(producers.has(count));
    await test.stop();
    return longest;
  },
);
