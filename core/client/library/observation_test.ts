// The clients' metrics and diagnostics channels.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { decodeUtf8 } from "../../platform/base/bytes.ts";
import type { LibraryHost } from "../../platform/host/library_host.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import type { ClientMetric } from "../client_metrics.ts";
import type { ReceiveEvent } from "../consumer/consumer_observer.ts";
import { createGroupConsumer } from "../group_consumer.ts";
import { createProducer } from "../producer.ts";
import type { SendEvent } from "../producer/send_events.ts";

function valuesOf(
  client: { metrics(): ClientMetric[] },
  ...names: string[]
): (number | undefined)[] {
  return names.map((name) =>
    client.metrics().find((metric) => metric.name === name)?.value
  );
}

for (const hasSubscribers of [false, true]) {
  Deno.test(`each record is counted once, ${hasSubscribers ? "and published once" : "and not published without a subscriber"}`, () =>
    withBrokers(1, async (world) => {
      await world.createTopic("t", [1]);
      const deliveries: (number | "failed")[] = [];
      const received: ReceiveEvent["record"][] = [];
      const subscribers: Record<string, (event: never) => unknown> = {
        "kq:producer:send": ({ headers }: SendEvent) =>
          headers.push({ key: "trace", value: "7" }),
        "kq:producer:delivery": ({ error, metadata }: SendEvent) =>
          deliveries.push(error ? "failed" : metadata!.offset),
        "kq:consumer:receive": ({ record }: ReceiveEvent) =>
          received.push(record),
      };
      const host: LibraryHost = {
        ...world.zk.host,
        channel: (name) => ({
          hasSubscribers,
          publish: (event) => subscribers[name](event as never),
        }),
      };
      const config = { "bootstrap.servers": world.bootstrap };
      const producer = createProducer(host, config);
      const record = { topic: "t", value: "a", headers: Object.freeze([]) };
      for (let i = 0; i < 3; i++) producer.sendNoWait(record);
      await producer.send(record);
      await rejects(producer.send({ ...record, partition: 9 }));
      producer.sendNoWait({ topic: "t", value: new Uint8Array(2000) });
      await rejects(producer.close(), /t-0/);
      deepEqual(valuesOf(producer, "record-send-total", "record-error-total"), [
        4,
        2,
      ]);
      ok(valuesOf(producer, "byte-total")[0]! > 60);
      deepEqual(
        deliveries,
        hasSubscribers ? [0, 1, 2, 3, "failed", "failed"] : [],
      );

      const consumer = createGroupConsumer(host, {
        ...config,
        "group.id": "g",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": false,
        "max.poll.records": 2,
      });
      consumer.subscribe("t");
      await consumer.poll(10_000);
      for await (const record of consumer) {
        equal(received.at(-1), hasSubscribers ? record : undefined);
        await consumer.commitSync();
        break;
      }
      deepEqual(
        valuesOf(
          consumer,
          "records-consumed-total",
          "records-lag",
          "commit-total",
          "rebalance-total",
        ),
        [3, 1, 1, 1],
      );
      equal(
        received.map(({ headers }) => decodeUtf8(headers[0].value!)).join(""),
        hasSubscribers ? "777" : "",
      );
      await consumer.close();
    }, { overridesOf: () => ({ "message.max.bytes": 1000 }) }));
}
