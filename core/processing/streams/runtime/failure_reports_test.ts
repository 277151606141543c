// How a program learns that a record has stopped its application.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createProducer } from "../../../client/producer.ts";
import { sleep } from "../../../platform/host/host.ts";
import { withBrokers } from "../../../testing/fixtures/broker_world.ts";
import { serdes, streamsBuilder } from "../mod.ts";
import { createStreams, type Hooks, type Streams } from "./streams.ts";
import { MemoryDatabases } from "../../../testing/fixtures/memory_databases.ts";

Deno.test("a failure crashes a program that does not watch, and restarts back off", () =>
  withBrokers(1, async (world) => {
    await world.createTopic("in", [1]);
    const { host } = world.zk;
    const config = { "bootstrap.servers": world.bootstrap };
    const builder = streamsBuilder({
      key: serdes.string,
      value: serdes.json(),
    });
    builder.stream("in").forEach(() => {});
    const topology = builder.build();
    const crashes: string[] = [], warnings: string[] = [];
    const failedExits = new Set<string>();
    const start = async (id: string, hooks?: Hooks): Promise<Streams> => {
      const streams = createStreams(
        {
          ...host,
          databases: new MemoryDatabases(),
          crash: ({ message }) => crashes.push(`${id}: ${message}`),
          failAtExit() {
            failedExits.add(id);
            return () => failedExits.delete(id);
          },
        },
        topology,
        { ...config, "application.id": id },
        hooks,
      );
      await streams.start();
      return streams;
    };
    await start("unwatched");
    await start("notified", { onState() {} });
    equal((await start("polled")).state, "RUNNING");
    await start("handled", { onError: () => "stop" });
    const awaited = await start("awaited", {
      onWarning: (line) => warnings.push(line),
    });
    const { ended } = awaited;
    let restartCount = 0;
    const retrying = await start("retrying", {
      onError: () => (restartCount++, "restart"),
    });
    const producer = createProducer(host, config);
    await producer.send({ topic: "in", value: "not JSON" });
    await producer.close();
    await Promise.all([ended, sleep(host.clock, 20_000)]);

    equal(crashes.length, 1);
    match(crashes[0], /^unwatched: .*in-0, offset 0/);
    match(warnings.join(), /has stopped: .*in-0, offset 0/);
    deepEqual([...failedExits].sort(), ["awaited", "notified", "polled"]);
    ok(awaited.failure);
    ok(!failedExits.has("awaited"));
    ok(restartCount >= 3 && restartCount <= 7, `${restartCount} restarts`);
    const closedAtMs = host.clock.monotonicMs();
    await retrying.close();
    ok(host.clock.monotonicMs() - closedAtMs < 1000);
  }, { overridesOf: () => ({ "group.initial.rebalance.delay.ms": 0 }) }));
