// A queued disk must look like a plain one at every moment, however far behind its thread
// is.

import {
  deepStrictEqual,
  ok,
  rejects,
  strictEqual,
  throws,
} from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import { denoHost } from "../../platform/host/deno_host.ts";
import {
  type Disk,
  type File,
  type Host,
  HostError,
  sleep,
} from "../../platform/host/host.ts";
import { diskSuite } from "../../testing/disk_suite.ts";
import { queuedHost } from "../../testing/fixtures/queued_disk_fixture.ts";
import { stalledError } from "../directories/log_directory_state.ts";
import { simHost } from "../../testing/sim/host.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import { readWhole } from "../../platform/host/replace_file.ts";
import type { QueuedFile } from "./queued_file.ts";

const FOLDERS = ["a", "b", "c"];
const NAMES = ["x", "y", "z"];

/** Makes the same random calls on a directory and on a plain simulated disk, and compares the results. */
async function compareWithPlainDisk(
  host: Host,
  root: string,
  { seed, stepCount, writeMaxBytes }: {
    seed: number;
    stepCount: number;
    writeMaxBytes: number;
  },
): Promise<void> {
  const random = new SimRandom(seed);
  const queued = await queuedHost(host, root);
  const model = simHost(1, { disk: { directories: [root] } }).host.disk;
  const sides = [queued.host.disk, model].map((disk) => ({
    disk,
    files: new Map<number, File>(),
  }));
  const folder = () => `${root}/${random.pick(FOLDERS)}`;
  const file = () => `${folder()}/${random.pick(NAMES)}`;
  /** The path of each open file, so that none is used after it was removed. */
  const openPaths = new Map<number, string>();
  const closeWithin = (path: string) => {
    for (const [id, open] of openPaths) {
      if (!open.startsWith(path)) continue;
      for (const { files } of sides) files.get(id)!.close();
      openPaths.delete(id);
    }
  };
  const both = (
    step: string,
    run: (disk: Disk, files: Map<number, File>) => unknown,
  ) => {
    const [actual, expected] = sides.map(({ disk, files }) => {
      try {
        return { value: run(disk, files) };
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        return { kind: error.kind };
      }
    });
    deepStrictEqual(actual, expected, `seed ${seed}: ${step}`);
    return "value" in actual;
  };
  const rename = (from: string, to: string) => {
    if (from === to) return;
    if (model.stat(from) !== null) closeWithin(to);
    if (!both(`rename ${from} ${to}`, (disk) => disk.rename(from, to))) return;
    for (const [id, path] of openPaths) {
      if (path.startsWith(from)) {
        openPaths.set(id, to + path.slice(from.length));
      }
    }
  };
  const onFile = (step: string, run: (file: File) => unknown) => {
    if (openPaths.size === 0) return;
    const id = random.pick([...openPaths.keys()]);
    both(`${step} ${openPaths.get(id)}`, (_, files) => run(files.get(id)!));
  };
  const write = () => {
    const bytes = new Uint8Array(1 + random.below(writeMaxBytes)).fill(
      1 + random.below(255),
    );
    const position = random.chance(0.5) ? null : random.below(writeMaxBytes);
    const isAppend = random.chance(0.7);
    onFile("write", (each) => {
      const copy = bytes.slice();
      const at = position ?? each.size();
      if (isAppend && "append" in each) (each as QueuedFile).append(copy, at);
      else each.writeAt(copy, at);
      copy.fill(0);
    });
  };
  const steps: (() => void | Promise<void>)[] = [
    write,
    write,
    write,
    () => {
      const path = folder();
      both(`makeDirectory ${path}`, (disk) => disk.makeDirectory(path));
    },
    ...(["create", "create", "secret", "write"] as const).map((mode) => () => {
      const [path, id] = [file(), random.below(1e9)];
      const isOpen = both(
        `open ${path}`,
        (disk, files) => void files.set(id, disk.open(path, mode)),
      );
      if (isOpen) openPaths.set(id, path);
    }),
    () => closeWithin(file()),
    () => rename(file(), file()),
    () => {
      const to = folder();
      if (model.stat(to) === null) rename(folder(), to);
    },
    () => {
      const path = random.chance(0.8) ? file() : folder();
      closeWithin(path);
      const kind = random.chance(0.5) ? "remove" : "removeTree";
      both(`${kind} ${path}`, (disk) => disk[kind](path));
    },
    () => {
      const sizeBytes = random.below(writeMaxBytes);
      onFile("truncate", (each) => each.truncate(sizeBytes));
    },
    () => {
      const [position, length] = [
        random.below(2 * writeMaxBytes),
        random.below(writeMaxBytes),
      ];
      onFile("read", (each) => {
        const target = new Uint8Array(length).fill(7);
        return target.subarray(0, each.readAt(target, position));
      });
    },
    () => {
      const path = file();
      both(`stat ${path}`, (disk) => disk.stat(path)?.sizeBytes);
      both(`readWhole ${path}`, (disk) => readWhole(disk, path));
    },
    () => {
      const path = random.chance(0.3) ? root : folder();
      both(`list ${path}`, (disk) => disk.list(path));
    },
    () =>
      random.chance(0.3)
        ? sleep(host.clock, random.between(0, 0.1))
        : undefined,
  ];
  for (let step = 0; step < stepCount; step++) await random.pick(steps)();
  closeWithin(root);
  await queued.stop();
  deepStrictEqual(queued.failures, []);
  deepStrictEqual(
    contentOf(host.disk, root),
    contentOf(model, root),
    `seed ${seed}`,
  );
}

function contentOf(disk: Disk, path: string): unknown {
  return disk.stat(path)!.isDirectory
    ? disk.list(path).map((name) => [name, contentOf(disk, `${path}/${name}`)])
    : readWhole(disk, path);
}

Deno.test("a queued disk returns the same results as a plain one", async () => {
  for (let seed = 1; seed <= caseCount(60, 3000); seed++) {
    const sim = simHost(seed);
    const random = new SimRandom(seed);
    sim.disk.writers!.lateChance = random.pick([0, 0.3, 1]);
    sim.disk.writers!.capacity = random.pick([1, 3, 100]);
    await sim.run(() =>
      compareWithPlainDisk(sim.host, "/data", {
        seed,
        stepCount: 400,
        writeMaxBytes: 50,
      })
    );
  }
});

async function inTemporaryFolder(
  run: (root: string) => Promise<void>,
): Promise<void> {
  const root = Deno.makeTempDirSync();
  try {
    await run(root);
  } finally {
    Deno.removeSync(root, { recursive: true });
  }
}

Deno.test("with a real thread, a queued disk returns the same results as a plain one", async () => {
  await inTemporaryFolder((root) =>
    compareWithPlainDisk(denoHost(), root, {
      seed: 1,
      stepCount: 5000,
      writeMaxBytes: 200,
    })
  );
});

Deno.test("a real thread writes appends that are larger than its ring, in order", () =>
  inTemporaryFolder(async (root) => {
    const { host: { disk }, writer, stop } = await queuedHost(denoHost(), root);
    const file = disk.open(`${root}/log`, "create") as QueuedFile;
    const random = new SimRandom(1);
    const expected = new Uint8Array(24 * MIB);
    for (let at = 0, count = 0; at < expected.length; count++) {
      const sizeBytes = 1 + random.below(count % 2000 === 0 ? 6 * MIB : 300);
      const piece = expected.subarray(at, at + sizeBytes).fill(count);
      file.append(piece, at);
      at += piece.length;
      if (random.chance(0.001)) await sleep(denoHost().clock, 0);
    }
    await file.sync();
    ok(writer.isIdle);
    file.close();
    await stop();
    deepStrictEqual(Deno.readFileSync(`${root}/log`), expected);
  }));

Deno.test({
  name:
    "a real thread reports a failed append, drops the later ones to that file, and continues",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    inTemporaryFolder(async (root) => {
      Deno.symlinkSync("/dev/full", `${root}/full`);
      const { host: { disk }, failures, stop } = await queuedHost(
        denoHost(),
        root,
      );
      const [full, other] = ["full", "other"].map((name) =>
        disk.open(`${root}/${name}`, "create") as QueuedFile
      );
      const written = [full, other, full, other].map((file, index) => {
        file.append(encodeUtf8(`${index}`), index >> 1);
        return file.lastQueued!.written.then(
          () => "written",
          ({ kind }) => kind,
        );
      });
      deepStrictEqual(await Promise.all(written), [
        "noSpace",
        "written",
        "noSpace",
        "written",
      ]);
      full.close();
      other.close();
      await stop();
      strictEqual(Deno.readTextFileSync(`${root}/other`), "13");
      deepStrictEqual(failures, []);
    }),
});

diskSuite((title, run) =>
  Deno.test(`queued disk: ${title}`, async () => {
    const sim = simHost(1);
    await sim.run(async () => {
      const { host, stop } = await queuedHost(sim.host, "/data");
      await run(host, "/data");
      await stop();
    });
  })
);

Deno.test("after a late failure nothing more is changed, and no sync succeeds", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { host: { disk }, writer, failures } = await queuedHost(
      sim.host,
      "/data",
    );
    const file = disk.open("/data/new", "create");
    sim.disk.writeFile("/data/old", encodeUtf8("old"));
    sim.disk.writers!.hungPath = "/data";
    file.writeAt(encodeUtf8("new"), 0);
    disk.rename("/data/new", "/data/old");
    const synced = file.sync();
    sim.disk.failNthCall(1, "io", ({ action }) => action === "write");
    sim.disk.writers!.resume();
    await rejects(synced, /input\/output error/);
    deepStrictEqual(failures.map(({ kind }) => kind), ["io"]);
    deepStrictEqual(sim.disk.readFile("/data/old"), encodeUtf8("old"));
    ok(writer.isIdle);
    throws(() => disk.makeDirectory("/data/more"), /input\/output error/);
    await rejects(disk.syncDirectory("/data"), /input\/output error/);
  });
});

Deno.test("a file is not sent by its path while a queued call would change what is there", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { host: { disk }, writer } = await queuedHost(sim.host, "/data");
    const file = disk.open("/data/log", "create") as QueuedFile;
    file.writeAt(new Uint8Array(10), 0);
    const isQueued = (sizeBytes: number) =>
      disk.isQueued!({ path: "/data/log", position: 0, sizeBytes });
    sim.disk.writers!.hungPath = "/data";
    file.append(new Uint8Array(10), 10);
    deepStrictEqual([isQueued(10), isQueued(11)], [false, true]);
    disk.open("/data/cleaned", "create").close();
    disk.rename("/data/cleaned", "/data/log");
    ok(isQueued(10));
    sim.disk.writers!.resume();
    await writer.whenDone();
    ok(!isQueued(10));
  });
});

Deno.test("an unlink waits for the writer to close a large file, but not for a writer that hangs", async () => {
  for (const hangs of [false, true]) {
    const sim = simHost(1);
    await sim.run(async () => {
      const { host: { disk }, writer } = await queuedHost(sim.host, "/data");
      const file = disk.open("/data/log", "create");
      file.writeAt(new Uint8Array(MIB), 0);
      await writer.whenDone();
      sim.disk.writers!.hungPath = "/data";
      file.close();
      const unlinked = disk.unlink("/data/log");
      await sleep(sim.host.clock, 50);
      deepStrictEqual(sim.disk.paths(), ["/data/log"]);
      if (!hangs) sim.disk.writers!.resume();
      await unlinked;
      deepStrictEqual([sim.disk.paths(), writer.isIdle], [[], !hangs]);
      sim.disk.writers!.resume();
    });
  }
});

Deno.test("a directory stays locked until its queued calls are done", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    const { host: { disk }, writer } = await queuedHost(sim.host, "/data");
    const lock = disk.lock("/data/.lock");
    sim.disk.writers!.hungPath = "/data";
    disk.makeDirectory("/data/late");
    lock.release();
    throws(() => sim.host.disk.lock("/data/.lock"), /holds it/);
    disk.lock("/data/.lock").release();
    sim.disk.writers!.resume();
    await writer.whenDone();
    await sleep(sim.host.clock, 1);
    sim.host.disk.lock("/data/.lock").release();
  });
});

Deno.test("a write to a nearly full disk fails in time, although a shorter wait has just timed out", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    let isNearlyFull = false;
    const { host: { disk }, writer } = await queuedHost(
      sim.host,
      "/data",
      Infinity,
      () => isNearlyFull,
    );
    const file = disk.open("/data/index", "create");
    sim.disk.writers!.lateChance = 1;
    disk.makeDirectory("/data/late");
    ok(writer.isBehind);
    sim.disk.writers!.lateChance = 0;
    sim.disk.capacityBytes = sim.disk.usedBytes;
    isNearlyFull = true;
    throws(() => file.writeAt(new Uint8Array(8), 0), { kind: "noSpace" });
    ok(writer.isIdle);
    // Once the longer wait has timed out too, the main thread stops waiting.
    sim.disk.capacityBytes = Infinity;
    sim.disk.writers!.lateChance = 1;
    file.writeAt(new Uint8Array(8), 0);
    sim.disk.writers!.lateChance = 0;
    file.writeAt(new Uint8Array(8), 8);
    ok(!writer.isIdle);
  });
});

for (const kind of ["noSpace", "tooManyFiles"] as const) {
  Deno.test(`a call that fails late (${kind}) is retried, and the calls after it wait`, async () => {
    const sim = simHost(1);
    await sim.run(async () => {
      const { host: { disk }, writer, failures } = await queuedHost(
        sim.host,
        "/data",
        10_000,
      );
      const idle = disk.open("/data/idle", "create");
      sim.disk.writers!.hungPath = "/data";
      const file = disk.open("/data/new", "create");
      idle.close();
      file.writeAt(encodeUtf8("new"), 0);
      disk.rename("/data/new", "/data/final");
      sim.disk.failRandomly(1, kind, ({ action }) => action === "open");
      sim.disk.writers!.resume();
      await sleep(sim.host.clock, 60_000);
      deepStrictEqual(sim.disk.paths(), ["/data/idle"]);
      deepStrictEqual(disk.list("/data"), ["final", "idle"]);
      deepStrictEqual(writer.retried?.kind, kind);
      ok(stalledError(writer).message.endsWith(writer.retried.message));
      sim.disk.clearFaults();
      await file.sync();
      await writer.whenDone();
      ok(stalledError(writer).message.includes("does not keep up"));
      deepStrictEqual(sim.disk.readFile("/data/final"), encodeUtf8("new"));
      deepStrictEqual(failures, []);
    });
  });
}
