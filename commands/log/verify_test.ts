// kq log verify --repair, on what Apache Kafka wrote and under a running broker.

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import { RETIRED_FILE } from "../../core/log/directories/retired_logs.ts";
import { gunzipSync } from "node:zlib";
import { run } from "../../core/tools/cli/run.ts";
import type { Disk } from "../../core/platform/host/host.ts";
import {
  runCommand,
  startTestBroker,
} from "../../core/testing/fixtures/command_world.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { readTar } from "../../core/testing/tar.ts";
import { commands } from "../mod.ts";
import { folderOf } from "../../core/platform/host/paths.ts";

const TAR = new URL("../../testdata/log/kafka-data.tar.gz", import.meta.url);

function writeFile(disk: Disk, path: string, bytes: Uint8Array): void {
  disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
  const file = disk.open(path, "create");
  file.truncate(0);
  file.writeAt(bytes, 0);
  file.close();
}

Deno.test("log verify --repair rebuilds the files that Apache Kafka wrote beside its logs", async () => {
  const sim = simHost(1);
  const { disk } = sim.host;
  const files = readTar(gunzipSync(Deno.readFileSync(TAR)));
  const root = `/${files[0].path.split("/")[0]}`;
  for (const { path, bytes } of files) writeFile(disk, `/${path}`, bytes);
  const paths = sim.disk.paths().filter((path) => path.startsWith(root));
  const indexes = paths.filter((path) => path.endsWith("index"));
  const contents = indexes.map((path) => sim.disk.readFile(path));
  for (const path of [...indexes]) disk.remove(path);
  for (const path of paths) {
    if (path.endsWith("leader-epoch-checkpoint")) disk.remove(path);
    if (path.endsWith(".snapshot")) writeFile(disk, path, new Uint8Array(3));
  }
  const kq = (argv: string[]) =>
    sim.run(async () => {
      const process = new FakeProcess();
      const options = { host: sim.host, process, table: commands };
      const exitCode = await run(["log", "verify", root, ...argv], options);
      const { stdout, stderr } = process;
      return { exitCode, stdout, stderr };
    });
  const found = await kq(["-o", "json"]);
  equal(found.exitCode, 1);
  const rows = JSON.parse(found.stdout);
  deepEqual(
    new Set(rows.map((row: { repair: string }) => row.repair)),
    new Set(["rebuild"]),
  );
  match(
    found.stderr,
    /the next start must read \d+ of \d+ bytes, about \d+ ms/,
  );
  const repaired = await kq(["--repair", "-o", "json"]);
  equal(repaired.exitCode, 0, repaired.stderr);
  deepEqual(
    new Set(
      JSON.parse(repaired.stdout)
        .map((row: { isRepaired: boolean }) => row.isRepaired),
    ),
    new Set([true]),
  );
  const again = await kq(["-o", "json"]);
  deepEqual([again.exitCode, again.stdout], [0, "[]\n"], again.stderr);
  match(again.stderr, /no faults; the next start has nothing to rebuild/);
  indexes.forEach((path, i) => {
    // That topic's configuration sets the distance between its entries.
    if (path.includes("/rolled-")) return;
    deepEqual(sim.disk.readFile(path), contents[i], path);
  });
});

Deno.test("log verify --repair does not touch the directory of a running broker", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const broker = await startTestBroker(directory);
    try {
      await broker.kq(["topic", "create", "t"]);
      const index = `${directory}/t-0/00000000000000000000.index`;
      Deno.removeSync(index);
      const { exitCode, stderr } = await runCommand([
        "log",
        "verify",
        directory,
        "--repair",
      ]);
      equal(exitCode, 3, stderr);
      match(stderr, /stop the broker/);
    } finally {
      await broker.stop();
    }
    const repair = ["log", "verify", directory, "--repair"];
    const { exitCode, stderr } = await runCommand(repair);
    equal(exitCode, 0, stderr);
    const alone = await runCommand(["log", "verify", directory]);
    equal(alone.exitCode, 0, alone.stdout);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("log verify truncates nothing unless repair is also requested", async () => {
  const { exitCode, stderr } = await runCommand([
    "log",
    "verify",
    "x",
    "--truncate-tail",
  ]);
  equal(exitCode, 2);
  match(stderr, /--truncate-tail requires --repair/);
});

Deno.test("log verify finds nothing wrong after topics were deleted", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const broker = await startTestBroker(directory);
    const verify = () => runCommand(["log", "verify", directory]);
    try {
      const empty = await verify();
      equal(empty.exitCode, 0, empty.stderr);
      const measure = "--measure-bytes 10kB --measure-time 100ms";
      const plan = await broker.kq(
        `topic plan --target-throughput 1MB/s ${measure}`.split(" "),
      );
      equal(plan.exitCode, 0, plan.stderr);
      await waitUntil(
        () =>
          [...Deno.readDirSync(directory)].some(({ name }) =>
            name.endsWith("-delete") &&
            !existsSync(`${directory}/${name}/${RETIRED_FILE}`)
          ),
        "the deleted topic's folder to leave the trash",
      );
      const trash = await broker.kq([
        "topic",
        "list",
        "--deleted",
        "-o",
        "name",
      ]);
      equal(trash.stdout, "");
      const running = await verify();
      equal(running.exitCode, 0, running.stdout);
      match(
        running.stderr,
        /; 1 deleted file or directory is waiting to be removed/,
      );
    } finally {
      await broker.stop();
    }
    const stopped = await verify();
    equal(stopped.exitCode, 0, stopped.stdout);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("log verify reports a temporary file only if it stays", async () => {
  const sim = simHost(2);
  const { disk, clock } = sim.host;
  writeFile(disk, "/data/t-0/00000000000000000000.log", new Uint8Array(0));
  writeFile(disk, "/data/renamed.tmp", new Uint8Array(1));
  writeFile(disk, "/data/left.tmp", new Uint8Array(1));
  const process = new FakeProcess();
  await sim.run(() => {
    clock.after(100, () => disk.remove("/data/renamed.tmp"));
    const options = { host: sim.host, process, table: commands };
    return run(["log", "verify", "/data", "-o", "name"], options);
  });
  deepEqual(process.stdout.match(/\w+\.tmp/g), ["left.tmp"]);
});

Deno.test("log verify --repair does not take a folder with server.log for a partition", async () => {
  const sim = simHost(3);
  const names = ["notes.tmp", "server.log"];
  for (const name of names) {
    writeFile(sim.host.disk, `/var/${name}`, new Uint8Array(1));
  }
  const options = {
    host: sim.host,
    process: new FakeProcess(),
    table: commands,
  };
  equal(
    await sim.run(() => run(["log", "verify", "/var", "--repair"], options)),
    4,
  );
  deepEqual(sim.host.disk.list("/var"), names);
});

Deno.test("log verify names the offsets of a missing segment", async () => {
  const sim = simHost(1);
  const { host } = sim;
  for (const { path, bytes } of readTar(gunzipSync(Deno.readFileSync(TAR)))) {
    writeFile(host.disk, `/${path}`, bytes);
  }
  const [, second] = sim.disk.paths()
    .filter((path) => /\/rolled-0\/\d+\.log$/.test(path)).sort();
  const verify = () =>
    sim.run(async () => {
      const process = new FakeProcess();
      const argv = ["log", "verify", second.slice(0, second.lastIndexOf("/"))];
      await run(argv, { host, process, table: commands });
      return process.stderr;
    });
  match(await verify(), /^1 partition, no faults/);
  for (const path of sim.disk.paths()) {
    if (path.startsWith(second.slice(0, -3))) host.disk.remove(path);
  }
  const third = second.slice(0, -24) + "00000000000001000000.log";
  writeFile(host.disk, third, new Uint8Array(0));
  const from = parseInt(second.slice(-24));
  match(
    await verify(),
    new RegExp(`rolled-0 has no segment for offsets ${from} to 999999:`),
  );
});

Deno.test("log verify and log dump skip the files of macOS's Finder", async () => {
  const sim = simHost(1);
  const { host } = sim;
  for (const { path, bytes } of readTar(gunzipSync(Deno.readFileSync(TAR)))) {
    writeFile(host.disk, `/${path}`, bytes);
  }
  const folder = folderOf(
    sim.disk.paths().find((path) => path.includes("/rolled-0/"))!,
  );
  for (const name of [".DS_Store", `._${"0".repeat(20)}.log`]) {
    writeFile(host.disk, `${folder}/${name}`, new Uint8Array(100).fill(7));
  }
  for (const verb of ["verify", "dump"]) {
    const options = { host, process: new FakeProcess(), table: commands };
    equal(await sim.run(() => run(["log", verb, folder], options)), 0, verb);
  }
});
