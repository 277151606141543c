// The life of a log on a disk with Windows' file rules.

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { type Host, HostError, sleep } from "../../platform/host/host.ts";
import { WindowsDisk } from "../../platform/host/windows/disk.ts";
import { altered } from "../../testing/altered.ts";
import { startTestBroker } from "../../testing/fixtures/command_world.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { DISK_WORKLOADS } from "../../testing/sweeps/disk_workloads.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import { folderNameProblem, isOnWindowsDrive } from "./disk_probes.ts";

function windowsHost(seed: number, folders: readonly string[] = []): SimHost {
  const directories = ["/data", "/tmp", ...folders];
  return simHost(seed, {
    disk: { hasWindowsRules: true, syncDelayMs: [0, 5], directories },
  });
}

Deno.test("a Windows drive is detected, and its open files follow a rename", async () => {
  const { host } = windowsHost(1);
  ok(isOnWindowsDrive(host, "/data/not/yet"));
  deepEqual(host.disk.list("/data"), []);
  const plain = host.disk.open("/data/a", "create");
  throws(() => host.disk.rename("/data", "/moved"), /has a file open/);
  plain.close();

  const disk = new WindowsDisk(host.disk);
  const file = disk.open("/data/a", "write");
  const syncing = file.sync();
  disk.rename("/data", "/moved");
  await syncing;
  file.writeAt(new Uint8Array(3), 0);
  equal(disk.stat("/moved/a")?.sizeBytes, 3);
  disk.open("/moved/b", "create").close();
  disk.rename("/moved/b", "/moved/a");
  throws(() => file.size(), /it was deleted/);
});

Deno.test("a disk that denies every rename is not taken for a Windows drive", () => {
  const sim = windowsHost(1);
  sim.disk.failRandomly(1, "permission", ({ action }) => action === "rename");
  equal(isOnWindowsDrive(sim.host, "/data"), false);
  deepEqual(sim.host.disk.list("/data"), []);
});

// Such a disk has no queue.
for (const workload of DISK_WORKLOADS.filter((w) => !/queued$/.test(w.name))) {
  Deno.test(`on a Windows drive: ${workload.name}`, async () => {
    for (let seed = 1; seed <= caseCount(2, 50); seed++) {
      const sim = windowsHost(seed, workload.directories);
      const hosts = new Map<Host, Host>();
      const life = workload.begin(altered(sim, {
        get host() {
          const { host } = sim;
          if (!hosts.has(host)) {
            hosts.set(host, { ...host, disk: new WindowsDisk(host.disk) });
          }
          return hosts.get(host)!;
        },
      }));
      await sim.run(() => life.live());
      sim.crash("kill");
      sim.restart();
      await sim.run(() => life.check({ isAllKept: true }));
    }
  });
}

Deno.test("a broker on a Windows drive deletes, restores and recreates topics", async () => {
  const sim = windowsHost(1);
  const rules = sim.disk.windows!;
  await sim.run(async () => {
    const start = () =>
      startTestBroker("/data/logs", [], "PLAINTEXT", { host: sim.host });
    let broker = await start();
    const kq = async (line: string, stdin?: string): Promise<string> => {
      const result = await broker.kq(line.split(" "), { stdin });
      equal(result.exitCode, 0, result.stderr + broker.process.stderr);
      return result.stdout;
    };
    const read = () => kq("consume orders --from-beginning --until-end");
    match(broker.process.stderr, /Windows drive/);
    await kq("produce orders", "a\n");
    await kq("topic delete orders --yes");
    await sleep(sim.host.clock, 5000);
    await kq("topic undelete orders");
    equal(await read(), "a\n");

    const reserved = await broker.kq(["topic", "create", "con.events"]);
    match(reserved.stderr, /Windows reserves "con" for a device/);
    const created = await broker.kq(["produce", "AUX.x"], { stdin: "a\n" });
    ok(created.exitCode !== 0);
    await kq("produce con", "a\n");
    deepEqual((await kq("topic list")).match(/con\.events|AUX/), null);
    ok(rules.violationCount > 0);

    // An editor has a segment open for a minute.
    rules.hold(`/data/logs/orders-0/${"0".repeat(20)}.log`, 60_000);
    await kq("topic delete orders --yes");
    await sleep(sim.host.clock, 5000);
    await kq("produce con", "b\n");
    match(broker.process.stderr, /close the programs that use it/);
    await sleep(sim.host.clock, 180_000);
    equal(sim.host.disk.stat("/data/logs/orders-0"), null);
    await kq("produce orders", "b\n");
    equal(await broker.stop(), 0);
    broker = await start();
    equal(await read(), "b\n");
    equal(await broker.stop(), 0);
  });
});

Deno.test("a topic's name is rejected only if the file system cannot hold it", () => {
  const { disk } = simHost(1).host;
  const long = "a".repeat(200);
  equal(folderNameProblem(disk, "/data", long), null);
  equal(folderNameProblem(new WindowsDisk(disk), "/data", "con.events"), null);
  deepEqual(disk.list("/data"), []);
  disk.stat = () => {
    throw new HostError("nameTooLong", "file name too long");
  };
  match(folderNameProblem(disk, "/data", long)!, /too long/);
});
