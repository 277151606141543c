// A share group with a dead letter, and with acknowledgements after its start offset.

import { deepStrictEqual, equal, ok } from "node:assert/strict";
import { type AcknowledgeType, createShareConsumer } from "../../../library.ts";
import { DEADLINE_MS, overrides, startBroker } from "../servers.ts";
import { eventually, type Scenario, type ScenarioRun } from "./scenario.ts";

const GROUP_SETTINGS = [
  "share.auto.offset.reset=earliest",
  "errors.deadletterqueue.topic.name=dlq.emails",
  "errors.deadletterqueue.copy.record.enable=true",
];

export const shareGroup: Scenario = {
  name: "share_group",
  title: "a share group keeps its acknowledgements and delivery counts",

  async write(run) {
    const { kq, address } = await start(run);
    await kq.ok("topic create emails --partitions 1");
    await kq.ok(
      "topic create dlq.emails --partitions 1 -c errors.deadletterqueue.group.enable=true",
    );
    await kq.ok(`config set group mailers ${GROUP_SETTINGS.join(" ")}`);
    await kq.ok("produce emails", "a\nb\nc\nd\n");
    await acknowledge(address, {
      a: "accept",
      b: "release",
      c: "accept",
      d: "reject",
    });
    await eventually(() => kq.ok("consume dlq.emails --until-end"), "d\n");
    await kq.ok("produce emails", "e\n");
  },

  async verify(run) {
    const { kq, address, broker } = await start(run);
    await kq.values("config get group mailers");
    deepStrictEqual(
      await acknowledge(address, { b: "accept", e: "release" }),
      ["b:2", "e:1"],
    );
    await kq.fields("group describe mailers");
    equal(await broker.stop(), 0);

    const restarted = await start(run);
    equal(await restarted.kq.ok("consume dlq.emails --until-end"), "d\n");
    await restarted.kq.fields("queue redrive dlq.emails --group mailers");
    deepStrictEqual(
      await acknowledge(restarted.address, { e: "accept", d: "accept" }),
      ["d:1", "e:2"],
    );
    await restarted.kq.ok("wait group mailers --lag 0 --interval 50ms");
  },
};

async function start(run: ScenarioRun) {
  const broker = await run.own(startBroker(
    `${run.folder}/broker`,
    overrides("share.coordinator.state.topic.num.partitions=1"),
  ));
  const { address } = broker;
  return { broker, address, kq: run.cli("-b", address) };
}

/**
 * Acquires one record for each value in `types`, and then acknowledges them.
 *
 * @returns The sorted deliveries, as `value:deliveryCount`.
 */
async function acknowledge(
  address: string,
  types: { readonly [value: string]: AcknowledgeType },
): Promise<string[]> {
  const consumer = createShareConsumer({
    "bootstrap.servers": address,
    "group.id": "mailers",
    "share.acknowledgement.mode": "explicit",
  });
  try {
    consumer.subscribe(["emails"]);
    const deadlineMs = performance.now() + DEADLINE_MS;
    const records = [];
    while (records.length < Object.keys(types).length) {
      ok(performance.now() < deadlineMs, `got only ${records.length} records`);
      records.push(...await consumer.poll(100));
    }
    const deliveries = records.map((record) => {
      const value = new TextDecoder().decode(record.value!);
      ok(value in types, `the finished record ${value} was delivered again`);
      consumer.acknowledge(record, types[value]);
      return `${value}:${record.deliveryCount}`;
    });
    await consumer.commitSync();
    return deliveries.sort();
  } finally {
    await consumer.close();
  }
}
