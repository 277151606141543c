// Every command that talks to a ZooKeeper server, with its expected output: the rows of
// zookeeper_releases.ts.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { commands } from "../../../commands/mod.ts";
import { run } from "../../../core/tools/cli/run.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { FakeProcess } from "../../../core/testing/fakes/fake_process.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";

const LIMIT_MS = 60_000;
const WAIT = { timeoutMs: LIMIT_MS, intervalMs: 20 };

/** A server, and the context for commands against it. */
export interface Asked {
  /** `host:port`. */
  readonly server: string;
  /** The text after `server.` in the line of a server that is not a member yet. */
  readonly joining: string;
  /** A folder for this server only. */
  readonly directory: string;
}

/** The result of a command. */
interface Ended {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CommandRow {
  readonly name: string;
  /** The first release that supports it, and the expected error on older ones. */
  readonly since?: readonly [release: string, says: RegExp];
  /** Only if `joining` runs. */
  readonly needsJoining?: boolean;
  /** @returns The command's result if it failed. @throws If it behaved incorrectly. */
  readonly check: (asked: Asked) => Promise<Ended | void>;
}

/** A rejection, which `CommandRow.check` returns. */
class RejectedError extends Error {
  constructor(readonly ended: Ended) {
    super(`exit code ${ended.exitCode}: ${ended.stderr.trim()}`);
  }
}

/** Starts a command; it ends by itself, or by a signal. */
function begin(line: readonly string[], stdin = "") {
  const process = new FakeProcess({ stdin });
  const ended = run(line, { host: denoHost(), process, table: commands }).then(
    (exitCode): Ended => {
      const { stdout, stderr } = process;
      return { exitCode, stdout, stderr };
    },
  );
  return { process, ended };
}

/** Runs a command that must succeed. @returns Its output. */
async function done(line: string, { server }: Asked): Promise<string> {
  const ended = await begin([...line.split(" "), "-z", server]).ended;
  if (ended.exitCode !== 0) throw new RejectedError(ended);
  return ended.stdout;
}

/** Runs a command until it is stopped; `meanwhile` runs once it has printed `word`. */
async function held(
  line: string,
  asked: Asked,
  word: string,
  meanwhile: (process: FakeProcess) => Promise<void>,
): Promise<string> {
  const { process, ended } = begin([...line.split(" "), "-z", asked.server]);
  let early: Ended | null = null;
  ended.then((result) => early = result);
  await waitUntil(
    () => early !== null || process.stderr.includes(word),
    () => `"kq ${line}" does not say "${word}"`,
    WAIT,
  );
  if (early !== null) throw new RejectedError(early);
  await meanwhile(process);
  process.signal("SIGTERM");
  const result = await ended;
  if (result.exitCode !== 0) throw new RejectedError(result);
  return result.stdout;
}

const row = (
  name: string,
  check: (asked: Asked) => Promise<void>,
  more: Pick<CommandRow, "since" | "needsJoining"> = {},
): CommandRow => ({
  name,
  ...more,
  check: async (asked) => {
    try {
      await check(asked);
    } catch (error) {
      if (error instanceof RejectedError) return error.ended;
      throw error;
    }
  },
});

const NEWER = /older than ZooKeeper 3\.5/;
const MEMBERS = /ZooKeeper 3\.4\.\d+ can neither list nor change its members/;

/** In this order: later ones depend on what earlier ones have created. */
export const COMMAND_ROWS: readonly CommandRow[] = [
  row("zk create", async (asked) => {
    equal(await done("zk create /r/a one --parents", asked), "/r/a\n");
    equal(await done("zk create /r/b two --if-not-exists", asked), "/r/b\n");
    equal(await done("zk create /r/b two --if-not-exists", asked), "");
  }),
  row("zk create --sequential", async (asked) => {
    match(await done("zk create /r/s- -s", asked), /^\/r\/s-\d{10}\n$/);
  }),
  row("zk create --ephemeral", async (asked) => {
    const word = "held until this command is stopped";
    await held("zk create /r/e x -e", asked, word, async () => {
      equal(await done("zk get /r/e", asked), "x");
    });
    ok(!(await done("zk ls /r", asked)).includes("\ne\n"));
  }),
  row("zk create --container", async (asked) => {
    equal(await done("zk create /r/c --container", asked), "/r/c\n");
  }, { since: ["3.5", NEWER] }),
  row("zk create --ttl", async (asked) => {
    equal(await done("zk create /r/t --ttl 1h", asked), "/r/t\n");
  }, { since: ["3.5", NEWER] }),
  row("zk create --acl, zk get --auth", async (asked) => {
    const auth = "--auth ann:secret";
    await done(`zk create /r/own mine --acl auth::cdrwa ${auth}`, asked);
    equal(await done(`zk get /r/own ${auth}`, asked), "mine");
    const rejected = await begin(["zk", "get", "/r/own", "-z", asked.server])
      .ended;
    equal(rejected.exitCode, 1, rejected.stderr);
    match(rejected.stderr, /^kq zk get: .*NO_AUTH.*\n$/);
  }),
  row("zk get", async (asked) => {
    const text = await done("zk get /r/a -o json", asked);
    const { path, data, version } = JSON.parse(text);
    deepEqual([path, data, version], ["/r/a", "one", 0]);
  }),
  row("zk set", async (asked) => {
    await done("zk set /r/a three --version 0", asked);
    equal(await done("zk get /r/a", asked), "three");
  }),
  row("zk stat", async (asked) => {
    const { dataBytes, version } = JSON.parse(
      await done("zk stat /r/a -o json", asked),
    );
    deepEqual([dataBytes, version], [5, 1]);
  }),
  row("zk ls", async (asked) => {
    const names = (await done("zk ls /r -o name", asked)).split("\n");
    deepEqual(names.slice(0, 2), ["/r/a", "/r/b"]);
    match(await done("zk ls /r -o wide", asked), /^a +1 +5 /m);
  }),
  row("zk tree", async (asked) => {
    match(await done("zk tree /", asked), /^\/\n( .*\n)* {2}r\n {4}a {2}\(5 b/);
  }),
  row("zk acl", async (asked) => {
    const text = await done("zk acl /r/b --set world:anyone:cdra", asked);
    match(text, /world +anyone +cdra/);
  }),
  row("zk watch", async (asked) => {
    const printed = await held(
      "zk watch /r/b -o csv",
      asked,
      "watching",
      async (process) => {
        await done("zk acl /r/b --set world:anyone:cdrwa", asked);
        await done("zk set /r/b x", asked);
        await waitUntil(
          () => process.stdout.includes("dataChanged,/r/b"),
          () => `no change was printed: ${process.stdout}`,
          WAIT,
        );
      },
    );
    match(printed, /^time,event,path\n.*,dataChanged,\/r\/b\n$/);
  }),
  row("zk watch --recursive", async (asked) => {
    await held("zk watch /r -r -o csv", asked, "watching", async (process) => {
      for (
        const [line, event] of [
          ["zk create /r/w", "created,/r/w"],
          ["zk create /r/w/below", "created,/r/w/below"],
          ["zk delete /r/w/below --yes", "deleted,/r/w/below"],
        ]
      ) {
        await done(line, asked);
        await waitUntil(
          () => process.stdout.includes(`${event}\n`),
          () => `"${event}" was not printed: ${process.stdout}`,
          WAIT,
        );
      }
    });
  }),
  row("zk delete", async (asked) => {
    await done("zk delete /r/b --yes", asked);
    await done("zk delete /r -r --yes --auth ann:secret", asked);
    ok(!(await done("zk ls /", asked)).split("\n").includes("r"));
  }),
  row("coordinator status", async (asked) => {
    const text = await done("coordinator status -o csv", asked);
    match(text, /\n127\.0\.0\.1:\d+,.*(leader|standalone)/);
  }),
  row("coordinator restart-order", async (asked) => {
    match(await done("coordinator restart-order", asked), /^1 +restart /m);
  }),
  row("coordinator grow", async (asked) => {
    const line = "2=127.0.0.1:2888:3888;2181";
    const plan = await done(`coordinator grow --server ${line}`, asked);
    match(plan, /^1 +start +2 [^]*\n2 +reconfigure +2 /m);
  }, { since: ["3.5", MEMBERS] }),
  row("coordinator grow --execute", async (asked) => {
    const line = `coordinator grow --server ${asked.joining} --execute`;
    await done(`${line} --auth super:secret`, asked);
    const text = await done("coordinator status -o csv", asked);
    match(text, /follower/);
  }, { since: ["3.5", MEMBERS], needsJoining: true }),
  row("coordinator shrink", async (asked) => {
    const line = "coordinator shrink --remove 2 --execute --auth super:secret";
    await done(line, asked);
  }, { since: ["3.5", MEMBERS], needsJoining: true }),
  row("broker start, produce, consume", async ({ server, directory }) => {
    const { process, ended } = begin([
      ...["broker", "start"],
      ...["--override", `zookeeper.connect=${server}/kafka`],
      ...["--override", "listeners=PLAINTEXT://127.0.0.1:0"],
      ...["--override", `log.dirs=${directory}/broker`],
      ...["--override", "broker.id=1"],
    ]);
    let early: Ended | null = null;
    ended.then((result) => early = result);
    const address = () =>
      /PLAINTEXT:\/\/(127\.0\.0\.1:\d+)/.exec(process.stdout + process.stderr);
    await waitUntil(
      () => early !== null || address() !== null,
      () => `the broker is not ready: ${process.stderr}`,
      WAIT,
    );
    if (early !== null) throw new RejectedError(early);
    const [, bootstrap] = address()!;
    try {
      for (
        const [line, input, output] of [
          ["topic create t -p 2", "", null],
          ["produce t -p 1", "a\nb\n", ""],
          ["consume t:1 -s earliest -n 2", "", "a\nb\n"],
          ["topic delete t --yes", "", null],
        ] as const
      ) {
        const words = [...line.split(" "), "-b", bootstrap];
        const result = await begin(words, input).ended;
        if (result.exitCode !== 0) throw new RejectedError(result);
        if (output !== null) equal(result.stdout, output);
      }
    } finally {
      process.signal("SIGTERM");
      await ended;
    }
  }),
];
