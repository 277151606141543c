// Directories that ZooKeeper 3.4.14 to 3.9.4 wrote, with options that change file names
// and formats; and files in unknown formats.

import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { gunzipSync, zstdCompressSync } from "node:zlib";
import { concatBytes, decodeUtf8 } from "../../platform/base/bytes.ts";
import { simHost } from "../../testing/sim/host.ts";
import { readTar } from "../../testing/tar.ts";
import { Writer } from "../../platform/wire/writer.ts";
import { backUp, readBackup } from "./backup_files.ts";
import { purgeFiles } from "./purge.ts";
import { recover } from "./recovery.ts";
import { decodeSnapshot, encodeSnapshot } from "./snapshot.ts";
import { encodeEntry } from "./txn_log.ts";
import { verifyFiles } from "./verify_files.ts";
import { emptyZnode } from "../tree/znode.ts";
import { ZnodeStore } from "./znode_store.ts";
import { ZnodeTree } from "../tree/znode_tree.ts";

const FILES = "/data/version-2";

/** Files by name, by directory. */
const directories = new Map<string, Map<string, Uint8Array>>();
for (
  const { path, bytes } of readTar(gunzipSync(readFileSync(
    new URL("../../../testdata/quorum/releases.tar.gz", import.meta.url),
  )))
) {
  const [directory] = path.split("/");
  const files = directories.get(directory) ?? new Map();
  files.set(path.slice(path.lastIndexOf("/") + 1), bytes);
  directories.set(directory, files);
}

function machineWith(files: Iterable<[string, Uint8Array]>) {
  const sim = simHost(1);
  sim.host.disk.makeDirectory(FILES);
  for (const [name, bytes] of files) {
    if (name !== "tree.json") sim.disk.writeFile(`${FILES}/${name}`, bytes);
  }
  return sim;
}

function filesOf(directory: string): Map<string, Uint8Array> {
  const files = directories.get(directory);
  if (files === undefined) throw new Error(`there is no ${directory}`);
  return files;
}

type Seen = [path: string, data: string, acl: string, stat: object];

/** A tree as the server showed it to a client. */
function seenIn(tree: ZnodeTree): Seen[] {
  return [...tree.nodes()].map(([path, { data, aclNumber }]) => {
    const { ctimeMs, mtimeMs, ...stat } = tree.stat(path)!;
    const acl = tree.acls.listOf(aclNumber)!.map(({ perms, id }) =>
      `${id.scheme}:${id.id}:${perms}`
    );
    const shown = { ...stat, ctime: BigInt(ctimeMs), mtime: BigInt(mtimeMs) };
    return [path, decodeUtf8(data ?? new Uint8Array(0)), acl.join(), shown];
  });
}

function comparable(rows: Seen[]): string[] {
  return rows.filter(([path]) => !path.startsWith("/zookeeper"))
    .map(([path, data, acl, stat]) => {
      const fields = Object.entries(stat).sort(([a], [b]) => a < b ? -1 : 1);
      // Hashes are hidden: clients see them as x.
      const shown = acl.replace(/(digest:\w+):[^:]+/g, "$1:x");
      return `${path} ${data} ${shown} ${fields.join(" ")}`;
    }).sort();
}

for (const [directory, files] of directories) {
  Deno.test(`recover() reads what ZooKeeper left: ${directory}`, () => {
    const { disk } = machineWith(files).host;
    const trustsLogsAlone = directory.includes("snapshot.trust.empty");
    const { tree } = recover(disk, FILES, { trustsLogsAlone });
    const wanted = JSON.parse(decodeUtf8(files.get("tree.json")!));
    equal(wanted.length > 50, true);
    deepEqual(comparable(seenIn(tree)), comparable(wanted));
    if (trustsLogsAlone) return;
    deepEqual(verifyFiles(disk, FILES).faults, []);
  });
}

Deno.test("logs without a snapshot are trusted only if that is configured", async () => {
  const sim = machineWith(
    filesOf("3.4.14 no snapshot yet, snapshot.trust.empty"),
  );
  await sim.run(async () => {
    const open = (trustsLogsAlone: boolean) =>
      ZnodeStore.open(sim.host, "/data", { trustsLogsAlone });
    await rejects(open(false), /snapshot\.trust\.empty=true/);
    const store = await open(true);
    const { nodeCount } = store.tree;
    await store.close();
    // There is a snapshot from then on.
    const again = await open(false);
    equal(again.tree.nodeCount, nodeCount);
    await again.close();
  });
});

for (const packing of ["gzip", "snappy"] as const) {
  Deno.test(`snapshots compressed with ${packing} are written, read, backed up and purged`, async () => {
    const sim = machineWith(filesOf("3.9.4 as it comes"));
    await sim.run(async () => {
      const { disk } = sim.host;
      const before = recover(disk, FILES).tree;
      for (const name of disk.list(FILES)) disk.remove(`${FILES}/${name}`);
      const store = await ZnodeStore.open(sim.host, "/data", {
        snapshotPacking: packing,
      });
      await store.replaceTree(before);
      await store.close();
      const names = disk.list(FILES).filter((name) => name.startsWith("snap"));
      const suffix = packing === "gzip" ? "gz" : "snappy";
      deepEqual(names, [`snapshot.${before.lastZxid.toString(16)}.${suffix}`]);
      const { tree } = recover(disk, FILES);
      equal(tree.digest, before.digest);
      await backUp(sim.host, FILES, "/saved");
      equal(readBackup(disk, "/saved").znodes, before.nodeCount);
      const older = filesOf(`3.8.4 snapshot.compression.method=${suffix}`);
      for (const [name, bytes] of older) {
        if (name.startsWith("snap")) {
          sim.disk.writeFile(`${FILES}/${name}`, bytes);
        }
      }
      purgeFiles(disk, { snapshots: FILES, logs: FILES }, 1);
      deepEqual(disk.list(FILES).filter((name) => /^snap/.test(name)), names);
    });
  });
}

Deno.test("a snapshot or a log in an unknown format stops the start, and the error names it", () => {
  const files = filesOf("3.9.4 as it comes");
  const packed = zstdCompressSync(files.get("snapshot.25")!);
  const cases: [name: string, files: [string, Uint8Array][]][] = [
    ["snapshot.25.zst", [["snapshot.25.zst", packed]]],
    ["snapshot.latest", [["snapshot.latest", files.get("snapshot.25")!]]],
    ["log.1.zst", [["log.1.zst", packed]]],
    // There is an older snapshot, but no log continues from it.
    ["snapshot.25.zst", [
      ["snapshot.0", files.get("snapshot.0")!],
      ["snapshot.25.zst", packed],
    ]],
    ["log.1", [
      ["snapshot.0", files.get("snapshot.0")!],
      ["log.1", logWithUnknownChange(files.get("log.1")!)],
    ]],
  ];
  for (const [name, there] of cases) {
    const { disk } = machineWith(there).host;
    throws(() => recover(disk, FILES), new RegExp(`/${name}" .*kq does not`));
  }
  // Here nothing is lost without it.
  const sim = machineWith([...files, ["snapshot.24.zst", packed]]);
  const { tree } = recover(sim.host.disk, FILES);
  equal(
    tree.lastZxid,
    recover(machineWith(files).host.disk, FILES).tree.lastZxid,
  );
  const { files: checked } = verifyFiles(sim.host.disk, FILES);
  const fault = checked.find(({ name }) => name === "snapshot.24.zst")?.fault;
  equal(fault, "is in a form that kq does not know");
});

/** A log with one intact transaction of an unknown type. */
function logWithUnknownChange(log: Uint8Array): Uint8Array {
  const payload = new Writer();
  for (const value of [0n, 0n, 1n, 0n]) payload.bigInt64(value);
  const header = payload.written().slice(0, 32);
  new DataView(header.buffer).setInt32(28, 99);
  const entry = new Writer();
  encodeEntry(entry, header);
  return concatBytes([log.subarray(0, 16), entry.written()]);
}

Deno.test("files next to their folder instead of in it are not ignored", async () => {
  const sim = simHost(1);
  await sim.run(async () => {
    sim.host.disk.makeDirectory("/data");
    const snapshot = filesOf("3.9.4 as it comes").get("snapshot.25")!;
    sim.disk.writeFile("/data/snapshot.25", snapshot);
    await rejects(
      ZnodeStore.open(sim.host, "/data"),
      /"\/data\/snapshot\.25" is not where it is looked for/,
    );
  });
});

Deno.test("an ACL created during a snapshot is restored from the log, and denies all access until then", () => {
  // As ZooKeeper writes it: the znode has the number of an ACL that is missing.
  const fuzzy = ZnodeTree.initial();
  const own = emptyZnode();
  own.aclNumber = 7n;
  own.czxid = own.mzxid = own.pzxid = 1n;
  fuzzy.acls.noteLost(7n);
  fuzzy.restore("/own", own);
  fuzzy.restore("/left", { ...own });
  fuzzy.restoreZxid(1n);
  const bytes = concatBytes([...encodeSnapshot(fuzzy, false)]);
  const { tree } = decodeSnapshot(bytes, 0n);
  const listOf = (path: string) =>
    tree.acls.listOf(tree.get(path)!.aclNumber)!.map(({ perms, id }) =>
      `${id.id}:${perms}`
    );
  deepEqual(tree.withoutAcl().sort(), ["/left", "/own"]);
  deepEqual(listOf("/own"), ["anyone:0"]);
  const acl = [{ perms: 1, id: { scheme: "ip", id: "10.0.0.1" } }];
  tree.apply({ sessionId: 1n, cxid: 0, zxid: 1n, timeMs: 0 }, {
    kind: "create",
    path: "/own",
    data: null,
    acl,
    ephemeral: false,
    parentCVersion: 1,
  });
  deepEqual(listOf("/own"), ["10.0.0.1:1"]);
  deepEqual(tree.withoutAcl(), ["/left"]);
  // An ACL that is still missing is missing in the next snapshot too, and not open to
  // all.
  const again = decodeSnapshot(concatBytes([...encodeSnapshot(tree)]), 1n).tree;
  deepEqual(again.withoutAcl(), ["/left"]);
});
