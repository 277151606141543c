// Data directories that releases 3.4 to 3.9 of Apache ZooKeeper leave behind, under each
// option that changes the format or the names of files. kq must serve what that server
// did, down to every Stat field, and that server must serve what kq has added.

import {
  ServerProcess,
  type Settings,
} from "../../harness/ensemble/ensemble_process.ts";
import {
  dumpTree,
  expectSame,
  type Tree,
} from "../../harness/ensemble/znode_dump.ts";
import {
  CreateMode,
  ZnodeSession,
} from "../../harness/ensemble/znode_session.ts";
import { zookeeperReleaseClassPath } from "../../harness/java/apache_kafka.ts";
import { createContainer, createTtl, restrict } from "./znode_kinds.ts";

const RELEASES = ["3.4.14", "3.5.10", "3.8.4", "3.9.4"] as const;
export type Release = (typeof RELEASES)[number];

/** A quick run checks only the oldest and the newest release. */
export function releasesToCheck(isQuick: boolean): readonly Release[] {
  return isQuick ? [RELEASES[0], RELEASES.at(-1)!] : RELEASES;
}

/** A configuration with which some release writes different files. */
interface Option {
  readonly name: string;
  /** The first release that has it; all if omitted. */
  readonly since?: Release;
  /** The only release that it applies to. */
  readonly only?: Release;
  readonly settings: Settings;
  /** Additional settings that the next server needs, kq and ZooKeeper alike. */
  readonly toOpen?: Settings;
}

const SETTINGS: Settings = {
  tickTime: 2000,
  extendedTypesEnabled: "true",
  // Several snapshots, and logs after them.
  snapCount: 60,
  // In kilobytes.
  preAllocSize: 64,
};

export const OPTIONS: readonly Option[] = [
  { name: "as it comes", settings: {} },
  { name: "preallocated by 64 MiB", settings: { preAllocSize: 65_536 } },
  { name: "dataLogDir", settings: { dataLogDir: "logs" } },
  {
    name: "no snapshot yet, snapshot.trust.empty",
    only: "3.4.14",
    settings: { snapCount: 100_000 },
    toOpen: { "snapshot.trust.empty": "true" },
  },
  {
    name: "snapshot.compression.method=gz",
    since: "3.8.4",
    settings: { "snapshot.compression.method": "gz" },
  },
  {
    name: "snapshot.compression.method=snappy",
    since: "3.8.4",
    settings: { "snapshot.compression.method": "snappy" },
  },
  {
    name: "digest.enabled=false",
    since: "3.8.4",
    settings: { "digest.enabled": "false" },
  },
  {
    name: "closeSessionTxn.enabled=false",
    since: "3.8.4",
    settings: { "closeSessionTxn.enabled": "false" },
  },
  {
    name: "txnLogSizeLimitInKb",
    since: "3.8.4",
    settings: { txnLogSizeLimitInKb: 2, snapCount: 100_000 },
  },
  {
    name: "serializeLastProcessedZxid.enabled=false",
    since: "3.9.4",
    settings: { "serializeLastProcessedZxid.enabled": "false" },
  },
];

/** Whether a release has an option. */
export function hasOption(release: Release, option: Option): boolean {
  if (option.only !== undefined) return option.only === release;
  return RELEASES.indexOf(release) >=
    RELEASES.indexOf(option.since ?? RELEASES[0]);
}

/** What the ZooKeeper server under comparison supports. */
interface Features {
  /** Container and TTL znodes. */
  readonly hasKinds: boolean;
  readonly hasCloseSessionTxn: boolean;
}

const LIMIT_MS = 60_000;
/** Long enough for sessions to outlive the server that created them. */
const SESSION_MS = 40_000;

/**
 * One release leaves a directory behind, kq continues with it, then that release again.
 *
 * @param kept Called with the directory and its tree before kq sees it.
 * @throws With the differences.
 */
export async function passesThroughKq(
  release: Release,
  option: Option,
  directory: string,
  kept?: (directory: string, tree: Tree) => Promise<void>,
): Promise<void> {
  const classPath = await zookeeperReleaseClassPath(release);
  if (classPath === null) throw new Error(`cannot get ZooKeeper ${release}`);
  const server = new ServerProcess(1, "zookeeper", directory, classPath);
  const settings = { ...SETTINGS, ...option.settings };
  if ("dataLogDir" in settings) settings.dataLogDir = `${directory}/logs`;
  server.configure(settings, []);
  const features: Features = {
    hasKinds: release !== "3.4.14",
    hasCloseSessionTxn:
      RELEASES.indexOf(release) >= RELEASES.indexOf("3.8.4") &&
      settings["closeSessionTxn.enabled"] !== "false",
  };
  let left = await served(server, "first", features);
  await kept?.(directory, left.after);
  server.configure({ ...settings, ...option.toOpen }, []);
  for (const kind of ["kq", "zookeeper"] as const) {
    server.kind = kind;
    const next = await served(server, `by-${kind}`, features);
    expectSame(withoutConfig(left.after), withoutConfig(next.before));
    left = next;
  }
}

/** ZooKeeper 3.4 has no znode for the ensemble's configuration, which all later ones add. */
function withoutConfig(tree: Tree): Tree {
  const paths = ["/zookeeper", "/zookeeper/config"];
  return new Map([...tree].filter(([path]) => !paths.includes(path)));
}

/** A server's tree at first, and after some changes; then it is killed. */
async function served(
  server: ServerProcess,
  name: string,
  features: Features,
): Promise<{ readonly before: Tree; readonly after: Tree }> {
  try {
    server.spawn();
    await server.untilServes(LIMIT_MS);
    const before = await dumpTree(server.clientPort);
    await fill(server.clientPort, name, features);
    return { before, after: await dumpTree(server.clientPort) };
  } finally {
    await server.end("SIGKILL");
  }
}

/** Creates znodes of all kinds that the release knows, some owned by a session that stays open. */
async function fill(
  port: number,
  name: string,
  { hasKinds, hasCloseSessionTxn }: Features,
): Promise<void> {
  const session = new ZnodeSession({
    ports: [port],
    timeoutMs: SESSION_MS,
    problem: (text) => {
      throw new Error(text);
    },
  });
  const root = `/${name}`;
  await session.create(root, `${name} ñandú 水`);
  for (let index = 0; index < 20; index++) {
    const path = `${root}/n${index}`;
    await session.create(path, "x".repeat(index * 7));
    if (index % 3 === 0) await session.delete(path);
    if (index % 3 === 1) await session.set(path, "set", 0);
    await session.create(`${root}/s-`, `${index}`, CreateMode.sequential);
    await session.create(`${root}/e-`, "", CreateMode.ephemeralSequential);
  }
  await session.createAll([`${root}/m1`, `${root}/m1/below`], "multi");
  if (hasKinds) {
    await createContainer(session, `${root}/container`);
    await createTtl(session, `${root}/ttl`, 3_600_000);
  }
  // A closed session is logged differently, and sets the root's pzxid.
  const brief = new ZnodeSession({
    ports: [port],
    timeoutMs: SESSION_MS,
    problem: () => {},
  });
  await brief.create(`${root}/brief`, "", CreateMode.ephemeral);
  await brief.close();
  // Without CloseSessionTxn, a concurrent snapshot can lose that pzxid (ZOOKEEPER-3145).
  if (!hasCloseSessionTxn) await session.create(`${root}/last`, "");
  await restrict(session, `${root}/n2`);
  // A rejected request, which is logged too.
  await session.create(root, "").catch(() => {});
  await session.abandon();
}
