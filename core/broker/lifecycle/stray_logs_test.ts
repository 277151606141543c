// Logs that belong to no topic of the cluster, as when a coordinator was lost or a
// different one is used. They may be the only copy of their records.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { simHost } from "../../testing/sim/host.ts";
import { brokerMbeans } from "../monitor/broker_mbeans.ts";
import { parseName } from "../../platform/monitor/object_name.ts";

const STRAY = /^t-0\.[0-9a-f]{32}-stray$/;
const LONG_MS = 600_000;

Deno.test("A recreated topic does not delete the records in its predecessor's log", async () => {
  const sim = simHost(1);
  const { disk, clock } = sim.host;
  const folders = () =>
    disk.list("/data/logs").filter((name) => name.startsWith("t-0"));
  const records = (folder: string) =>
    disk.stat(`/data/logs/${folder}/00000000000000000000.log`)!.sizeBytes;
  await sim.run(async () => {
    const first = await TestBroker.start(sim.host);
    await first.createTopic("t");
    await produceOne(await first.connect(), "t", batchOf(["a"]));
    await first.stop();
    const sizeBytes = records("t-0");
    ok(sizeBytes > 0);

    disk.removeTree("/data/coordinator");
    disk.remove("/data/logs/.kq-metadata");
    const second = await TestBroker.start(sim.host);
    deepStrictEqual(folders(), ["t-0"]);
    ok(
      second.lines.some((line) =>
        line.startsWith("1 log belongs to no topic of the cluster") &&
        line.includes("t-0")
      ),
    );
    await second.createTopic("t");
    strictEqual(second.broker.logDirs.log("t", 0)!.logEndOffset, 0);
    await sleep(clock, LONG_MS);
    await second.stop();

    const third = await TestBroker.start(sim.host);
    const [current, stray] = folders().toSorted((a, b) => a.length - b.length);
    strictEqual(current, "t-0");
    ok(STRAY.test(stray), stray);
    strictEqual(records(stray), sizeBytes);
    ok(second.lines.some((line) => line.includes(`/data/logs/${stray}`)));
    await third.stop();
  });
});

Deno.test("Retention does not apply to a log whose topic the metadata lacks", async () => {
  const sim = simHost(1);
  const { disk, clock } = sim.host;
  await sim.run(async () => {
    const first = await TestBroker.start(sim.host);
    await first.createTopic("t", { config: { "retention.ms": "-1" } });
    await produceOne(
      await first.connect(),
      "t",
      batchOf(["a"], { timestampMs: 1 }),
    );
    await first.stop();
    disk.removeTree("/data/coordinator");
    disk.remove("/data/logs/.kq-metadata");
    const second = await TestBroker.start(sim.host);
    await sleep(clock, LONG_MS);
    strictEqual(second.broker.logDirs.log("t", 0)!.logStartOffset, 0);
    const mbean = brokerMbeans(second.broker).find(
      parseName("kq:type=SetAsideLogs"),
    )!;
    strictEqual(mbean.read(mbean.attribute("LogCount")!), 1);
    await second.stop();
  });
});
