// Logs that are set aside are reported even if their `kq-retired` file is lost.

import { ok, strictEqual } from "node:assert/strict";
import { RETIRED_FILE } from "../../log/directories/retired_logs.ts";
import { sleep } from "../../platform/host/host.ts";
import { parseName } from "../../platform/monitor/object_name.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { brokerMbeans } from "../monitor/broker_mbeans.ts";

function setAsideCount({ broker }: TestBroker): unknown {
  const mbean = brokerMbeans(broker).find(parseName("kq:type=SetAsideLogs"))!;
  return mbean.read(mbean.attribute("LogCount")!);
}

async function startWithRecord({ host }: SimHost): Promise<TestBroker> {
  const broker = await TestBroker.start(host);
  await broker.createTopic("t");
  await produceOne(await broker.connect(), "t", batchOf(["a"]));
  return broker;
}

const LOSSES: Record<string, (sim: SimHost, folder: string) => void> = {
  "is missing": ({ host }, folder) =>
    host.disk.remove(`${folder}/${RETIRED_FILE}`),
  "is empty, in a folder that an earlier release named": (sim, folder) => {
    sim.disk.writeFile(`${folder}/${RETIRED_FILE}`, new Uint8Array(0));
    sim.host.disk.rename(folder, `/data/logs/t-0.${"0".repeat(32)}-stray`);
  },
};

for (const [name, lose] of Object.entries(LOSSES)) {
  Deno.test(`A log that is set aside is reported until it is removed, if kq-retired ${name}`, async () => {
    const sim = simHost(1);
    const { disk, clock } = sim.host;
    const stray = (): string =>
      `/data/logs/${
        disk.list("/data/logs").find((each) => each.endsWith("-stray"))
      }`;
    await sim.run(async () => {
      await (await startWithRecord(sim)).stop();
      disk.removeTree("/data/coordinator");
      disk.remove("/data/logs/.kq-metadata");
      const second = await TestBroker.start(sim.host);
      await second.createTopic("t");
      await second.stop();
      lose(sim, stray());
      const third = await TestBroker.start(sim.host);
      await sleep(clock, 2000);
      strictEqual(setAsideCount(third), 1);
      ok(third.lines.some((line) => line.includes(stray())));
      disk.removeTree(stray());
      strictEqual(setAsideCount(third), 0);
      await third.stop();
    });
  });
}

Deno.test("The folder of a replica that was replaced is not reported", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const first = await startWithRecord(sim);
    const { logDirs } = first.broker;
    logDirs.setAside(logDirs.log("t", 0)!);
    await first.stop();
    const second = await TestBroker.start(sim.host);
    await sleep(sim.host.clock, 2000);
    strictEqual(setAsideCount(second), 0);
    await second.stop();
  });
});
