// Hands coordinator data directories from one kind of server to the other. kq must serve
// what Apache ZooKeeper left behind and vice versa, down to every Stat field, both
// standalone and as an ensemble member.

import { fileURLToPath } from "node:url";
import {
  EnsembleProcesses,
  type ServerKind,
  ServerProcess,
  zookeeperClassPath,
} from "../../harness/ensemble/ensemble_process.ts";
import {
  dumpTree,
  dumpTrees,
  expectSame,
  type Tree,
} from "../../harness/ensemble/znode_dump.ts";
import {
  CreateMode,
  ZnodeSession,
} from "../../harness/ensemble/znode_session.ts";
import type { Cell } from "../report/cell.ts";
import { keepDirectories } from "./kept_directories.ts";
import {
  hasOption,
  OPTIONS,
  passesThroughKq,
  releasesToCheck,
} from "./release_directories.ts";
import { createContainer, createTtl, restrict } from "./znode_kinds.ts";

export const DIRECTORIES = "coordinator directories";

const GOLDEN = fileURLToPath(
  new URL("../../../testdata/quorum/", import.meta.url),
);
const LIMIT_MS = 60_000;
/** Long enough for sessions to outlive the server that created them. */
const SESSION_MS = 40_000;
const SETTINGS = {
  tickTime: 2000,
  initLimit: 10,
  syncLimit: 5,
  // ZooKeeper's setting for TTL znodes.
  extendedTypesEnabled: "true",
  // So that the directories have snapshots of changes, and logs after them.
  snapCount: 150,
};

interface DirectoriesOptions {
  /** An empty directory. */
  readonly work: string;
  readonly progress: (text: string) => void;
  /** Also writes testdata/quorum/releases.tar.gz. */
  readonly isRecording: boolean;
  /** Two releases, each with its default settings. */
  readonly isQuick: boolean;
}

/** Runs all of them; each is a cell. */
export async function runDirectories(
  { work, progress, isQuick, isRecording }: DirectoriesOptions,
): Promise<Cell[]> {
  progress(`== ${DIRECTORIES}`);
  const cells: Cell[] = [];
  const add = (feature: string, outcome: Cell["outcome"], reason = "") => {
    cells.push({ client: DIRECTORIES, feature, outcome, reason });
    if (outcome !== "pass") progress(`  ${outcome} ${feature}: ${reason}`);
  };
  if (isRecording) await keepDirectories(`${work}/recorded`);
  const classPath = await zookeeperClassPath().catch(() => null);
  let number = 0;
  const check = async (
    feature: string,
    run: (directory: string, classPath: string) => Promise<void>,
  ) => {
    if (classPath === null) return add(feature, "skip", "needs ZooKeeper");
    try {
      await run(`${work}/${number++}`, classPath);
      add(feature, "pass");
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      add(feature, "fail", reason);
    }
  };
  for (const archive of ["data-1", "data-3"]) {
    await check(
      `kq serves the kept directory ${archive} as ZooKeeper does`,
      (directory, path) => servesKept(archive, directory, path),
    );
  }
  for (
    const [from, to] of [["zookeeper", "kq"], ["kq", "zookeeper"]] as const
  ) {
    await check(
      `${to} alone goes on with what ${from} has left, and gives it back`,
      (directory, path) => passesOn(from, to, directory, path),
    );
    await check(
      `${to} takes the place of ${from} in an ensemble`,
      (directory) => replaces(from, to, directory),
    );
  }
  const rows = isQuick ? OPTIONS.slice(0, 1) : OPTIONS;
  for (const release of releasesToCheck(isQuick)) {
    for (const option of rows.filter((each) => hasOption(release, each))) {
      await check(
        `kq goes on with what ZooKeeper ${release} has left, and gives it back: ${option.name}`,
        (directory) => passesThroughKq(release, option, directory),
      );
    }
  }
  return cells;
}

/** Runs both kinds on the same copy of a checked-in directory. */
async function servesKept(
  archive: string,
  directory: string,
  classPath: string,
): Promise<void> {
  const trees: Tree[] = [];
  for (const kind of ["zookeeper", "kq"] as const) {
    const server = new ServerProcess(
      1,
      kind,
      `${directory}-${kind}`,
      classPath,
    );
    server.configure(SETTINGS, []);
    await extract(`${GOLDEN}${archive}.tar.gz`, server.dataDirectory);
    trees.push(await served(server));
  }
  expectSame(trees[0], trees[1]);
}

/** Kills a standalone server and starts the other kind on its files; then swaps back. */
async function passesOn(
  from: ServerKind,
  to: ServerKind,
  directory: string,
  classPath: string,
): Promise<void> {
  const server = new ServerProcess(1, from, directory, classPath);
  server.configure(SETTINGS, []);
  let left = await served(server, () => fill(server.clientPort, "first"));
  for (const kind of [to, from]) {
    server.kind = kind;
    let before: Tree = new Map();
    const after = await served(server, async () => {
      before = await dumpTree(server.clientPort);
      await fill(server.clientPort, `by-${kind}`);
    });
    expectSame(left, before);
    left = after;
  }
}

/** A member is killed, misses changes, and comes back as the other kind. */
async function replaces(
  from: ServerKind,
  to: ServerKind,
  directory: string,
): Promise<void> {
  const ensemble = await EnsembleProcesses.make(
    [from, from, from],
    directory,
    SETTINGS,
    to,
  );
  try {
    await ensemble.start();
    const [first, ...others] = ensemble.servers;
    await fill(others[0].clientPort, "first");
    await first.end("SIGKILL");
    await fill(others[1].clientPort, "missed");
    first.kind = to;
    await ensemble.start();
    await fill(first.clientPort, "after");
    // The leader is replaced too, and the ensemble continues without it.
    const leader = await ensemble.leader();
    await leader.end("SIGKILL");
    await fill(
      ensemble.servers.find((each) => each !== leader)!.clientPort,
      "without",
    );
    leader.kind = to;
    await ensemble.start();
    // The abandoned sessions may expire meanwhile.
    const ports = ensemble.servers.map(({ clientPort }) => clientPort);
    const trees = await dumpTrees(ports, LIMIT_MS);
    for (const tree of trees) expectSame(trees[0], tree);
  } finally {
    await ensemble.end();
  }
}

/** A server's tree at the end of `work`, after which it is killed. */
async function served(
  server: ServerProcess,
  work: () => Promise<void> = () => Promise.resolve(),
): Promise<Tree> {
  try {
    server.spawn();
    await server.untilServes(LIMIT_MS);
    await work();
    return await dumpTree(server.clientPort);
  } finally {
    await server.end("SIGKILL");
  }
}

/** Creates znodes of all kinds under their own path, some owned by a session that stays open. */
async function fill(port: number, name: string): Promise<void> {
  const session = new ZnodeSession({
    ports: [port],
    timeoutMs: SESSION_MS,
    problem: (text) => {
      throw new Error(text);
    },
  });
  const root = `/${name}`;
  await session.create(root, `${name} ñandú 水`);
  for (let index = 0; index < 60; index++) {
    await session.create(`${root}/n${index}`, "x".repeat(index * 7));
    if (index % 3 === 0) await session.delete(`${root}/n${index}`);
    if (index % 3 === 1) await session.set(`${root}/n${index}`, "set", 0);
    await session.create(`${root}/s-`, `${index}`, CreateMode.sequential);
    await session.create(
      `${root}/es-`,
      "",
      CreateMode.ephemeralSequential,
    );
  }
  await session.create(`${root}/large`, "y".repeat(900_000));
  await session.createAll([`${root}/m1`, `${root}/m1/below`], "multi");
  await createContainer(session, `${root}/container`);
  await session.create(`${root}/container/child`, "");
  await createTtl(session, `${root}/ttl`, 3_600_000);
  await restrict(session, `${root}/n2`);
  // A rejected request, which is logged too.
  await session.create(root, "").catch(() => {});
  await session.abandon();
}

/** Extracts the content of the archive's single folder into a directory. */
async function extract(archive: string, directory: string): Promise<void> {
  const { success } = await new Deno.Command("tar", {
    args: ["xzf", archive, "-C", directory, "--strip-components=1"],
  }).output();
  if (!success) throw new Error(`cannot extract ${archive}`);
}
