// The kq commands that run on each release, in this order: later rows use what earlier
// ones have written. Commands that contact no server are left out.

import { deepStrictEqual, match, strictEqual } from "node:assert/strict";
import { eventually } from "../../../core/testing/wait_until.ts";
import { type CommandScene, withAdmin } from "./release_commands.ts";

/** One command, or one use of it. */
export interface ReleaseRow {
  readonly feature: string;
  /** The first release that supports it: "kq" for kq only; any release if absent. */
  readonly since?: string;
  /** Skipped before this release, which does not store the data that it reports. */
  readonly notBefore?: string;
  /** True for rows that run against the release's ZooKeeper. */
  readonly asksZookeeper?: true;
  readonly run: (scene: CommandScene) => Promise<void>;
}

const LINES = "a:1\nb:2\na:3\nc:4\n";
const READ = "0 a=1\n1 b=2\n2 a=3\n3 c=4\n";
const FORMAT = "%o %k=%v\n";

/** Fills a topic, and checks that it returns what was written. */
function written(
  topic: string,
  flags: readonly string[],
): ReleaseRow["run"] {
  return async (scene) => {
    await scene.kq(["produce", topic, "-k", ":", ...flags], LINES);
    strictEqual(await read(scene, topic), READ);
  };
}

function read(
  scene: CommandScene,
  topic: string,
  ...flags: readonly string[]
): Promise<string> {
  return scene.kq(["consume", topic, "--until-end", "-f", FORMAT, ...flags]);
}

const records: readonly ReleaseRow[] = [
  { feature: "produce", run: written("orders", []) },
  ...["gzip", "snappy", "lz4"].map((codec) => ({
    feature: `produce -z ${codec}`,
    run: written(codec, ["-z", codec]),
  })),
  {
    feature: "produce -z zstd",
    since: "2.1",
    run: written("zstd", ["-z", "zstd"]),
  },
  {
    feature: "produce --header",
    since: "0.11",
    run: async (scene) => {
      await scene.kq(["produce", "headers", "-H", "h=1"], "a\n");
      const args = ["consume", "headers", "--until-end", "-f", "%h{%k=%v}\n"];
      strictEqual(await scene.kq(args), "h=1\n");
    },
  },
  {
    feature: "produce --transactional-id",
    since: "0.11",
    run: async (scene) => {
      const flags = ["--transactional-id", "import", "-k", ":"];
      await scene.kq(["produce", "sure", ...flags], LINES);
      const level = ["--isolation-level", "read_committed"];
      strictEqual(await read(scene, "sure", ...level), READ);
    },
  },
  {
    feature: "consume",
    run: async (scene) => {
      const flags = ["-s", "1", "-n", "2", "-f", FORMAT];
      const got = await scene.kq(["consume", "orders", ...flags]);
      strictEqual(got, "1 b=2\n2 a=3\n");
    },
  },
  {
    feature: "consume --from-offset @TIME",
    since: "0.10.1",
    run: async (scene) => {
      strictEqual(await read(scene, "orders", "-s", "@-1h"), READ);
      const now = `@${new Date().toISOString()}`;
      strictEqual(await read(scene, "orders", "-s", now), "");
    },
  },
  {
    feature: "consume --group",
    run: async (scene) => {
      const flags = ["--group", "g", "-f", FORMAT, "--until-end"];
      const first = await scene.kq(["consume", "orders", ...flags, "-n", "3"]);
      const rest = await scene.kq(["consume", "orders", ...flags]);
      strictEqual(first + rest, READ);
    },
  },
  {
    feature: "consume --group, group.protocol=consumer",
    since: "3.7",
    run: async (scene) => {
      const flags = ["--group", "new", "-f", FORMAT, "--until-end"];
      const protocol = ["-X", "group.protocol=consumer"];
      strictEqual(
        await scene.kq(["consume", "orders", ...flags, ...protocol]),
        READ,
      );
    },
  },
  {
    feature: "perf produce",
    run: async (scene) => {
      const got = await scene.kq(["perf", "produce", "perf", "-n", "1000"]);
      match(got, /^1000 records sent/m);
    },
  },
  {
    feature: "perf consume",
    run: async (scene) => {
      const got = await scene.kq(["perf", "consume", "perf", "-n", "1000"]);
      match(got, /, 1000, /);
    },
  },
];

const topics: readonly ReleaseRow[] = [
  {
    feature: "topic create",
    since: "0.10.1",
    run: async (scene) => {
      await scene.kq(["topic", "create", "made", "-p", "2", "-r", "1"]);
      await scene.kq(["wait", "topic", "made", "--partitions", "2"]);
    },
  },
  {
    feature: "topic create, numbers of the broker's",
    since: "0.11",
    run: async (scene) => {
      const [topic] = await scene.json<{ partitionCount: number }[]>(
        ["topic", "create", "plain"],
      );
      strictEqual(topic.partitionCount, 1);
    },
  },
  {
    feature: "topic create --dry-run",
    since: "0.10.2",
    run: async (scene) => {
      const flags = ["-p", "1", "-r", "1", "--dry-run"];
      await scene.kq(["topic", "create", "checked", ...flags]);
      const names = await scene.kq(["topic", "list", "-o", "name"]);
      strictEqual(names.split("\n").includes("checked"), false);
    },
  },
  {
    feature: "topic list",
    run: async (scene) => {
      const names = await scene.kq(["topic", "list", "-o", "name"]);
      match(names, /^orders$/m);
    },
  },
  {
    feature: "topic describe",
    run: async (scene) => {
      const [topic] = await scene.json<{ partitions: unknown[] }[]>(
        ["topic", "describe", "orders"],
      );
      strictEqual(topic.partitions.length, 1);
    },
  },
  {
    feature: "topic alter --partitions",
    since: "1.0",
    run: async (scene) => {
      await scene.kq(["topic", "alter", "gzip", "--partitions", "3"]);
      await scene.kq(["wait", "topic", "gzip", "--partitions", "3"]);
    },
  },
  {
    feature: "topic alter --config",
    since: "0.11",
    run: async (scene) => {
      const change = "retention.ms=7200000";
      await scene.kq(["topic", "alter", "gzip", "--config", change]);
      // Brokers apply a change after they have responded.
      await eventually(() => isSet(scene, "gzip", "retention.ms", "7200000"));
    },
  },
  {
    feature: "topic plan",
    since: "0.10.1",
    run: async (scene) => {
      const size = ["--measure-time", "300ms", "--measure-bytes", "1MB"];
      const flags = ["-t", "1MB/s", "-r", "1", ...size];
      await scene.kq(["topic", "plan", ...flags]);
    },
  },
  {
    feature: "topic copy",
    since: "0.11",
    run: async (scene) => {
      await scene.kq(["topic", "copy", "gzip", "gzip-copy"]);
      strictEqual(await read(scene, "gzip-copy"), READ);
    },
  },
  {
    feature: "topic purge",
    since: "0.11",
    run: async (scene) => {
      await scene.kq(["topic", "purge", "lz4", "--before", "2", "--yes"]);
      strictEqual(await read(scene, "lz4"), "2 a=3\n3 c=4\n");
    },
  },
  {
    feature: "topic delete",
    since: "0.10.1",
    run: async (scene) => {
      await scene.kq(["topic", "delete", "snappy", "--yes"]);
      await scene.kq(["wait", "topic", "snappy", "--deleted"]);
    },
  },
  {
    feature: "wait topic",
    run: async (scene) => {
      await scene.kq(["wait", "topic", "orders"]);
    },
  },
];

async function isSet(
  scene: CommandScene,
  topic: string,
  key: string,
  value: string,
): Promise<void> {
  const args = ["config", "get", "topic", topic, key];
  const [entry] = await scene.json<{ value: string }[]>(args);
  strictEqual(entry.value, value);
}

/** Runs `kq config`, whose change must be visible when it exits unless it says otherwise. */
async function changeConfig(
  scene: CommandScene,
  verb: "set" | "unset",
  key: string,
  value: string,
): Promise<void> {
  const item = verb === "set" ? `${key}=${value}` : key;
  const args = ["config", verb, "topic", "orders", item];
  const { stderr } = await scene.ending(0, args);
  const check = () => isSet(scene, "orders", key, value);
  await (stderr.includes("not yet applied") ? eventually(check) : check());
}

/** The offset that the group "g" has committed. */
async function committed(scene: CommandScene, group = "g"): Promise<number> {
  const [row] = await scene.json<{ offset: number }[]>(
    ["offset", "list", group],
  );
  return row.offset;
}

/** A row that sets the group's offset, and checks the result. */
function moved(
  args: readonly string[],
  offset: number,
  group = "g",
): ReleaseRow["run"] {
  return async (scene) => {
    await scene.kq([...args, "--execute"]);
    strictEqual(await committed(scene, group), offset);
  };
}

const groups: readonly ReleaseRow[] = [
  {
    feature: "group list",
    notBefore: "0.10.1",
    run: async (scene) => {
      match(await scene.kq(["group", "list", "-o", "name"]), /^g$/m);
    },
  },
  {
    feature: "group list --state",
    notBefore: "0.10.1",
    run: async (scene) => {
      const args = ["group", "list", "--state", "Empty", "-o", "name"];
      match(await scene.kq(args), /^g$/m);
    },
  },
  {
    feature: "group describe",
    run: async (scene) => {
      const got = await scene.kq(["group", "describe", "g", "-o", "csv"]);
      match(got, /^g,orders,0,4,/m);
    },
  },
  {
    feature: "wait group",
    run: async (scene) => {
      await scene.kq(["wait", "group", "g", "--lag", "0", "--empty"]);
    },
  },
  {
    feature: "offset list",
    run: async (scene) => strictEqual(await committed(scene), 4),
  },
  {
    feature: "offset reset",
    run: moved(["offset", "reset", "g", "--all-topics", "--to-earliest"], 0),
  },
  {
    feature: "offset reset --to-datetime",
    since: "0.10.1",
    run: async (scene) => {
      const reset = ["offset", "reset", "g", "--all-topics"];
      await moved([...reset, "--to-datetime", new Date().toISOString()], 4)(
        scene,
      );
      await moved([...reset, "--by-duration", "1h"], 0)(scene);
    },
  },
  {
    feature: "offset seek",
    run: moved(["offset", "seek", "g", "orders:0", "3"], 3),
  },
  {
    feature: "offset copy",
    run: moved(["offset", "copy", "--from", "g", "--to", "copy"], 3, "copy"),
  },
  {
    feature: "offset export; import",
    run: async (scene) => {
      const csv = await scene.kq(["offset", "export", "g"]);
      await scene.kq(["offset", "import", "-", "kept", "--execute"], csv);
      strictEqual(await committed(scene, "kept"), 3);
    },
  },
  {
    feature: "offset delete",
    since: "2.4",
    run: async (scene) => {
      const flags = ["--topic", "orders", "--yes"];
      await scene.kq(["offset", "delete", "copy", ...flags]);
      const [{ value }] = await withAdmin(
        scene,
        (admin) =>
          admin.listGroupOffsets([{ group: "copy", partitions: null }]),
      );
      deepStrictEqual(value, []);
    },
  },
  {
    feature: "group delete",
    since: "1.1",
    run: async (scene) => {
      await scene.kq(["group", "delete", "kept", "--yes"]);
      const names = await scene.kq(["group", "list", "-o", "name"]);
      strictEqual(names.split("\n").includes("kept"), false);
    },
  },
];

const administration: readonly ReleaseRow[] = [
  {
    feature: "config get",
    since: "0.11",
    run: (scene) => isSet(scene, "orders", "cleanup.policy", "delete"),
  },
  {
    feature: "config set; unset",
    since: "0.11",
    run: async (scene) => {
      await changeConfig(scene, "set", "segment.ms", "86400000");
      await changeConfig(scene, "set", "retention.ms", "7200000");
      await isSet(scene, "orders", "segment.ms", "86400000");
      await changeConfig(scene, "unset", "retention.ms", "604800000");
      await isSet(scene, "orders", "segment.ms", "86400000");
    },
  },
  {
    feature: "config set broker",
    since: "1.1",
    run: async (scene) => {
      const change = "log.cleaner.threads=2";
      await scene.kq(["config", "set", "broker", "default", change]);
      const get = ["config", "get", "broker", "default", "log.cleaner.threads"];
      await eventually(async () => {
        const [entry] = await scene.json<{ value: string }[]>(get);
        strictEqual(entry.value, "2");
      });
    },
  },
  {
    feature: "reassign plan; status",
    since: "2.4",
    run: async (scene) => {
      await scene.kq(["reassign", "plan", "--topics", "orders"]);
      strictEqual(await scene.kq(["reassign", "status"]), "");
    },
  },
  {
    feature: "reassign execute; verify; cancel",
    since: "2.4",
    run: async (scene) => {
      const [{ partitions }] = await scene.json<
        { partitions: { partition: number; replicas: number[] }[] }[]
      >(["topic", "describe", "orders"]);
      const plan = JSON.stringify({
        partitions: partitions.map(({ partition, replicas }) => ({
          topic: "orders",
          partition,
          replicas,
        })),
      });
      await scene.kq(["reassign", "execute", "-"], plan);
      await scene.kq(["reassign", "verify", "-"], plan);
      await scene.kq(["reassign", "cancel", "-"], plan);
    },
  },
  {
    feature: "topic alter --replication-factor",
    since: "2.4",
    run: async (scene) => {
      const factor = ["--replication-factor", "1"];
      await scene.kq(["topic", "alter", "orders", ...factor]);
    },
  },
  {
    feature: "election preferred",
    since: "2.2",
    run: async (scene) => {
      await scene.kq(["election", "preferred", "orders"]);
    },
  },
  {
    feature: "election unclean --dry-run",
    run: async (scene) => {
      await scene.kq(["election", "unclean", "--dry-run"]);
    },
  },
  {
    feature: "txn list",
    since: "3.0",
    run: async (scene) => {
      match(await scene.kq(["txn", "list", "-o", "name"]), /^import$/m);
    },
  },
  {
    feature: "txn describe",
    since: "3.0",
    run: async (scene) => {
      const [row] = await scene.json<{ state: string }[]>(
        ["txn", "describe", "import"],
      );
      strictEqual(row.state, "CompleteCommit");
    },
  },
  {
    feature: "txn find-hanging",
    since: "2.8",
    run: async (scene) => {
      const args = ["txn", "find-hanging", "--topic", "sure"];
      deepStrictEqual(await scene.json(args), []);
    },
  },
  {
    feature: "topic producers",
    since: "2.8",
    run: async (scene) => {
      await scene.kq(["produce", "written"], "a\n");
      const rows = await scene.json<unknown[]>([
        "topic",
        "producers",
        "written",
      ]);
      strictEqual(rows.length, 1);
    },
  },
  {
    feature: "topic erase",
    since: "kq",
    run: async (scene) => {
      await written("erased", [])(scene);
      await scene.kq(["topic", "erase", "erased", "--key", "a", "--yes"]);
      strictEqual(await read(scene, "erased"), "1 b=2\n3 c=4\n");
    },
  },
  {
    feature: "compact; compact status",
    since: "kq",
    run: async (scene) => {
      const policy = "cleanup.policy=compact";
      const numbers = ["-p", "1", "-r", "1"];
      await scene.kq(["topic", "create", "keys", "-c", policy, ...numbers]);
      await scene.kq(["produce", "keys", "-k", ":"], LINES);
      await scene.kq(["compact", "keys"]);
      await scene.kq(["compact", "status", "keys"]);
      strictEqual(await read(scene, "keys"), "1 b=2\n2 a=3\n3 c=4\n");
    },
  },
  {
    feature: "log dirs",
    since: "1.0",
    run: async (scene) => {
      match(await scene.kq(["log", "dirs", "orders"]), /orders/);
    },
  },
  {
    feature: "cluster info",
    run: async (scene) => {
      match(await scene.kq(["cluster", "info"]), /127\.0\.0\.1/);
      match(await scene.kq(["cluster", "info", "--apis"]), /Produce/);
    },
  },
  {
    feature: "log dump",
    run: async (scene) => {
      const folder = `${scene.dataDirectory}/orders-0`;
      match(await scene.kq(["log", "dump", folder, "-r"]), /baseOffset|offset/);
    },
  },
  {
    feature: "log verify",
    // The first release with time indexes; older ones have none.
    notBefore: "0.10.1",
    run: async (scene) => {
      const folder = `${scene.dataDirectory}/orders-0`;
      deepStrictEqual(await scene.json(["log", "verify", folder]), []);
    },
  },
];

const znodes: readonly ReleaseRow[] = ([
  ["zk create; get", async (scene) => {
    await scene.kq(["zk", "create", "/kq", "a"]);
    match(await scene.kq(["zk", "get", "/kq"]), /^a$/m);
  }],
  ["zk set; stat", async (scene) => {
    await scene.kq(["zk", "set", "/kq", "b"]);
    match(await scene.kq(["zk", "stat", "/kq"]), /1/);
  }],
  ["zk ls; tree", async (scene) => {
    match(await scene.kq(["zk", "ls", "/brokers/topics"]), /^orders$/m);
    match(await scene.kq(["zk", "tree", "/brokers"]), /orders/);
  }],
  ["zk watch", async (scene) => {
    const watch = ["zk", "watch", "/kq", "-n", "1", "-o", "name"];
    let isSeen = false;
    const seen = scene.kq(watch).finally(() => isSeen = true);
    // Changes are not seen until the watch is set.
    while (!isSeen) await scene.kq(["zk", "set", "/kq", "c"]);
    match(await seen, /^\/kq$/m);
  }],
  ["zk acl", async (scene) => {
    match(await scene.kq(["zk", "acl", "/kq"]), /world/);
  }],
  ["zk delete", async (scene) => {
    await scene.kq(["zk", "delete", "/kq", "--yes"]);
  }],
] as const satisfies readonly [string, ReleaseRow["run"]][]).map(
  ([feature, run]) => ({ feature, run, asksZookeeper: true }),
);

export const commandRows: readonly ReleaseRow[] = [
  ...records,
  ...topics,
  ...groups,
  ...administration,
  ...znodes,
];
