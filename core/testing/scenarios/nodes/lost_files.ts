// Ways in which a node loses files of its partitions.

import { MANIFEST } from "../../../log/manifest/manifest_file.ts";
import { parsePartitionName } from "../../../log/partition_files.ts";
import type { SimDisk } from "../../sim/disk.ts";
import type { SimRandom } from "../../sim/random.ts";
import type { CombinedNodes } from "./combined_nodes.ts";
import { UNREPLICATED } from "./workload.ts";

/** Picks the files to delete from the sorted content of a partition's folder. */
type Selection = (names: string[], random: SimRandom) => string[];

const logsOf = (names: string[]): string[] =>
  names.filter((name) => name.endsWith(".log"));
const anyBase = (names: string[], random: SimRandom): string =>
  random.pick(logsOf(names)).slice(0, 20);

const SELECTIONS: Record<string, Selection> = {
  "its oldest segments": (names, random) => {
    const base = anyBase(names, random);
    return names.filter((name) => name < base);
  },
  "its newest segments": (names, random) => {
    const base = anyBase(names, random);
    return logsOf(names).filter((name) => name > base);
  },
  "one segment": (names, random) => {
    const base = anyBase(names, random);
    return names.filter((name) => name.startsWith(base));
  },
  "all but its .log files": (names) =>
    names.filter((name) => !name.endsWith(".log")),
  "its transaction indexes": (names) =>
    names.filter((name) => name.endsWith(".txnindex")),
  "some files": (names, random) => names.filter(() => random.chance(0.3)),
  "all files": (names) => names,
};

export function losePartitionFiles(
  { world, random, logger }: CombinedNodes,
  id: number,
): void {
  const { host: { disk }, disk: { tree } } = world.machine(id);
  for (const name of disk.list("/data").filter(parsePartitionName)) {
    const folder = `/data/${name}`;
    const names = disk.list(folder);
    if (logsOf(names).length === 0 || random.chance(0.3)) continue;
    const what = random.pick([
      ...Object.keys(SELECTIONS),
      "its folder",
      "bytes",
    ]);
    logger(`-- ${name} on node ${id} loses ${what}`);
    if (what === "its folder") disk.removeTree(folder);
    else if (what === "bytes") {
      // A torn batch of an only replica stays an error for its consumers.
      const share = name.startsWith(UNREPLICATED) ? 0 : random.next();
      shorten(
        world.machine(id).disk,
        `${folder}/${random.pick(logsOf(names))}`,
        share,
      );
    } else {
      for (const each of SELECTIONS[what](names, random)) {
        disk.remove(`${folder}/${each}`);
      }
    }
  }
  tree.syncAll();
}

export function loseManifestAndFiles(nodes: CombinedNodes, id: number): void {
  nodes.world.machine(id).host.disk.remove(`/data/${MANIFEST}`);
  losePartitionFiles(nodes, id);
}

/** Deletes files of one partition under a running node, and returns their paths. */
export function loseOpenFiles(
  { world, random, logger }: CombinedNodes,
  id: number,
  folder: string,
): string[] {
  const { host: { disk }, disk: { tree } } = world.machine(id);
  const what = random.pick(["its oldest segments", "its transaction indexes"]);
  logger(`-- ${folder} on node ${id} loses ${what}`);
  const paths = SELECTIONS[what](disk.list(folder), random).map((name) =>
    `${folder}/${name}`
  );
  for (const path of paths) disk.remove(path);
  tree.syncAll();
  return paths;
}

/** Checkpoints, markers, the manifest, the copy of the metadata, and the voter's data. Returns their names. */
export function loseDirectoryFiles(
  { world, random, logger }: CombinedNodes,
  id: number,
): string[] {
  const { host: { disk }, disk: { tree } } = world.machine(id);
  // Without `meta.properties` the start fails, and says what to write there.
  const lost = disk.list("/data").filter((name) =>
    parsePartitionName(name) === null && name !== "meta.properties" &&
    random.chance(0.4)
  );
  logger(`-- node ${id} loses ${lost}`);
  for (const path of lost.map((name) => `/data/${name}`)) {
    if (disk.stat(path)!.isDirectory) disk.removeTree(path);
    else disk.remove(path);
  }
  tree.syncAll();
  return lost;
}

/** The change is durable, so that a later power cut does not undo a part of it. */
function shorten(disk: SimDisk, path: string, keptShare: number): void {
  const bytes = disk.readFile(path);
  disk.writeFile(path, bytes.slice(0, Math.floor(bytes.length * keptShare)));
}
