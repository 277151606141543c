// The import rule, which scripts/lint/lint_plugin.ts enforces: a group of `core/` imports only
// the groups before it, and a folder only the folders before it in its group.
// The map in docs/internals/architecture.md is printed from the same table:
//
//   deno run scripts/lint/layers.ts

interface Group {
  readonly name: string;
  readonly description: string;
  /** In import order. A group without this list is one folder. */
  readonly folders?: string;
}

/** The groups of `core/`, in import order. */
const GROUPS: readonly Group[] = [
  {
    name: "platform",
    description: "the foundation",
    folders:
      "base logging host wire compress config metrics coordination record rpc http objects monitor security",
  },
  {
    name: "log",
    description: "the segment log of a partition, in Kafka's file formats",
  },
  {
    name: "client",
    description: "producer, consumers, admin client and ZooKeeper client",
  },
  {
    name: "ensemble",
    description: "the coordinator ensemble: znode tree, its own log, quorum",
  },
  {
    name: "replication",
    description: "cluster metadata, elections, ISR and replica fetchers",
    folders: "metadata planner controller integrity replicas",
  },
  {
    name: "coordinators",
    description: "the share, group and transaction coordinators",
    folders: "shards share groups transactions",
  },
  {
    name: "processing",
    description: "typed values, the schema registry, streams and SQL",
    folders: "values schemas streams sql",
  },
  {
    name: "broker",
    description: "the server: request handlers, features, start and stop",
    folders:
      "network quota_rates common auth metadata_copy config append workers deleted_topics transactions share_partitions api progress quotas fetch monitor dispatch handlers " +
      "features/trash features/mirror_topics features/tiered features/replica_checks features/erasure features/losses features/self_repair features/console features/validation features/rest features/faults features/backup_claims features/events features/group_progress features/audit features lifecycle kraft adoption",
  },
  {
    name: "tools",
    description:
      "the commands' logic, with a folder for each subject, such as offsets, configs, groups and health",
    folders:
      "images cli connection change access inventory topics groups offsets transactions records queues brokers events health transfer mirror capture reassignment nodes configs " +
      "doctor bundle top perf sql_shell registry sinks loader export apply backup copy load erasure site servers rest zookeeper console_runner test_cluster",
  },
  {
    name: "testing",
    description: "the simulator; imported by tests and scripts only",
  },
];

/** Everything in import order; each entry is a path prefix from the project's root. */
const LAYERS: readonly string[] = [
  ...GROUPS.flatMap(({ name, folders }) =>
    folders?.split(" ").map((folder) => `core/${name}/${folder}/`) ??
      [`core/${name}/`]
  ),
  "library.ts",
  "testing.ts",
  "commands/",
  "page/",
  "main.ts",
  "examples/",
  "scripts/",
];

/** The layer of a file, by its path from the project's root; `undefined` if it has none. */
export function layerOf(path: string): string | undefined {
  return LAYERS.find((layer) => path.startsWith(layer));
}

/** Tests, benchmarks and scripts, which may import any layer. */
export function isTest(path: string): boolean {
  return /_(test|bench)\.ts$/.test(path) ||
    path.startsWith("core/testing/") || path.startsWith("scripts/");
}

/**
 * Why a file may not import another; `null` if it may.
 *
 * @param from Path of the importing file from the project's root.
 * @param to Path of the imported file from the project's root.
 */
export function whyNotImport(from: string, to: string): string | null {
  if (isPrivateOfAnother(from, to)) {
    return `${to} is private to its folder; import what the folder exports`;
  }
  if (from === "core/platform/base/version.ts" && to === "package.json") {
    return null;
  }
  const source = layerOf(from);
  const target = layerOf(to);
  if (source === undefined || target === undefined) {
    const path = source === undefined ? from : to;
    return `${path} is in no folder that scripts/lint/layers.ts lists`;
  }
  if (source === "scripts/" && target === "scripts/") {
    return whyNotScript(from, to);
  }
  if (isTest(from)) return null;
  if (target === "core/testing/" || target === "scripts/") {
    return `only tests and scripts import ${target}`;
  }
  if (source === "examples/" && target !== source) {
    return "an example imports only the package `kq`";
  }
  if (LAYERS.indexOf(target) > LAYERS.indexOf(source)) {
    return `${source} may import only what scripts/lint/layers.ts lists before it, not ${target}`;
  }
  return source === "commands/" ? whyNotCommand(from, to) : null;
}

/** A command imports no other command; only the command tables do. */
function whyNotCommand(from: string, to: string): string | null {
  const isCommand = to.startsWith("commands/") && !to.includes("/_");
  return isCommand && !/^commands\/(kafka_scripts\/)?mod\.ts$/.test(from)
    ? "a command may not import another; what they share lives in core/tools/"
    : null;
}

/** The folders of `scripts/` that run real processes, through the harness. */
const SUITES = ["conformance", "kills", "benchmarks"];

/** A suite imports no other suite, and the harness imports none. */
function whyNotScript(from: string, to: string): string | null {
  const [source, target] = [from, to].map((path) => path.split("/")[1]);
  const isRestricted = source === "harness" || SUITES.includes(source);
  return isRestricted && source !== target && SUITES.includes(target)
    ? `scripts/${source} may not import scripts/${target}; what they share lives in scripts/harness/`
    : null;
}

function isPrivateOfAnother(from: string, to: string): boolean {
  const slash = to.lastIndexOf("/");
  return to[slash + 1] === "_" &&
    from.slice(0, from.lastIndexOf("/")) !== to.slice(0, slash);
}

/** The groups as a Markdown table. The broker and the tools have too many folders to list. */
export function formatMap(): string {
  return [
    "| group | what |",
    "| --- | --- |",
    ...GROUPS.map(({ name, description, folders }) =>
      `| \`core/${name}/\` | ${description}${
        folders === undefined || name === "broker" || name === "tools"
          ? ""
          : `: ${folders.replaceAll(" ", ", ")}`
      } |`
    ),
  ].join("\n");
}

if (import.meta.main) console.log(formatMap());
