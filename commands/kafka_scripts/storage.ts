// kafka-storage.sh

import { namedBrokerConfig } from "../../core/tools/servers/broker_config.ts";
import { decodeBase64 } from "../../core/platform/base/bytes.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { saltedPassword } from "../../core/client/admin/users.ts";
import type { BrokerConfig } from "../../core/platform/config/broker/broker_config.ts";
import {
  kraftSettings,
  parseVoters,
} from "../../core/platform/config/broker/kraft_settings.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import { Secret } from "../../core/platform/config/secret.ts";
import {
  type FormatOptions,
  formatStorage,
} from "../../core/broker/kraft/format.ts";
import {
  metadataDirectory,
  nodeDirectories,
} from "../../core/broker/kraft/storage.ts";
import { META_PROPERTIES } from "../../core/log/directories/meta_properties.ts";
import { readWhole } from "../../core/platform/host/replace_file.ts";
import {
  defaultFeatures,
  MAX_FEATURE_LEVELS,
  METADATA_VERSION,
  metadataVersionName,
} from "../../core/log/metadata_log/feature_levels.ts";
import { randomUuid } from "../../core/replication/metadata/uuid.ts";
import {
  SCRAM_ITERATIONS_MAX,
  SCRAM_ITERATIONS_MIN,
  scramCredential,
  scramMechanism,
} from "../../core/platform/security/sasl/scram_credential.ts";
import { featureLevels, releaseLevel } from "./_features.ts";
import { on, required, text, texts } from "./_script.ts";
import { type ActionFlags, actionOfWord, keysOf } from "./_actions.ts";
import {
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";

const FLAGS = {
  "config": { ...text("The node's server.properties"), short: "c" },
  "cluster-id": { ...text("The cluster id"), short: "t" },
  "ignore-formatted": {
    ...on("Do not fail if a directory is formatted already"),
    short: "g",
  },
  "add-scram": {
    ...texts("A user: SCRAM-SHA-512=[name=alice,password=secret]"),
    short: "S",
  },
  "standalone": {
    ...on("This node is the only voter of a dynamic quorum"),
    short: "s",
  },
  "initial-controllers": {
    ...text("The voters of a dynamic quorum: ID@HOST:PORT:DIRECTORY_ID,…"),
    short: "I",
  },
  "no-initial-controllers": {
    ...on("This node joins a dynamic quorum"),
    short: "N",
  },
  "release-version": {
    ...text(
      "The feature levels for Apache Kafka (default: 4.4); kq's are fixed",
    ),
    short: "r",
  },
  "feature": { ...texts("One such level, as NAME=LEVEL"), short: "f" },
} as const;

type Flags = FlagValues<typeof FLAGS>;

const NO_USERS = [
  ["add-scram"],
  "to add a user, use format or kq user create",
] as const;

const ACTION_FLAGS = {
  "random-uuid": { uses: [], rejects: [NO_USERS] },
  "format": { uses: keysOf(FLAGS) },
  "info": { uses: ["config"], rejects: [NO_USERS] },
} satisfies ActionFlags<Flags>;

export default command({
  args: [{ name: "ACTION", doc: "random-uuid, format or info" }],
  flags: FLAGS,
  examples: ["kq kafka-storage.sh random-uuid"],
  async run(context, { flags, args: [word] }) {
    const action = actionOfWord(context, flags, ACTION_FLAGS, word);
    if (action === "random-uuid") {
      return await context.out.line(
        randomUuid((count) => context.host.randomBytes(count)),
      );
    }
    const { config } = namedBrokerConfig(context, required(flags, "config"), {
      "override": [],
      "from-env": false,
    });
    return await (action === "info"
      ? info(context, config)
      : format(context, config, flags));
  },
});

function identityOf(
  { host }: CommandContext,
  directory: string,
): ReadonlyMap<string, string> | null {
  const path = `${directory}/${META_PROPERTIES}`;
  const bytes = readWhole(host.disk, path);
  return bytes && parseProperties(bytes, path).texts;
}

async function info(
  context: CommandContext,
  config: BrokerConfig,
): Promise<number> {
  const directories = nodeDirectories(config).sort();
  const problems = directories.filter((each) =>
    identityOf(context, each) === null
  );
  const identity = directories.map((each) => identityOf(context, each)).find((
    each,
  ) => each !== null);
  const listed = (title: string, lines: readonly string[]) =>
    context.out.line(
      `${title}:\n${lines.map((line) => `  ${line}\n`).join("")}`,
    );
  await listed(
    directories.length === 1 ? "Found log directory" : "Found log directories",
    directories,
  );
  if (identity) {
    await context.out.line(
      `Found metadata: {${
        [...identity].map((pair) => pair.join("=")).sort().join(", ")
      }}\n`,
    );
  }
  if (problems.length === 0) return ExitCode.DONE;
  await listed(
    problems.length === 1 ? "Found problem" : "Found problems",
    problems.map((each) => `${each} is not formatted.`),
  );
  return ExitCode.FAILED;
}

async function format(
  context: CommandContext,
  config: BrokerConfig,
  flags: Flags,
): Promise<void> {
  const clusterId = required(flags, "cluster-id");
  const done = nodeDirectories(config).find((each) =>
    identityOf(context, each) !== null
  );
  if (done !== undefined && !flags["ignore-formatted"]) {
    throw new Error(
      `Log directory ${done} is already formatted. Use --ignore-formatted to ignore this directory and format the others.`,
    );
  }
  const given = featureLevels(flags.feature);
  if (given.has(METADATA_VERSION)) {
    warnIgnored(
      context,
      flags,
      ["release-version"],
      `with --feature ${METADATA_VERSION}`,
    );
  }
  const level = given.get(METADATA_VERSION) ??
    releaseLevel(flags["release-version"]);
  const features = defaultFeatures(level);
  for (const [name, wanted] of given) {
    if (wanted > (MAX_FEATURE_LEVELS.get(name) ?? -1)) {
      throw new UsageError(`--feature: Kafka 4.4 has no ${name}=${wanted}`);
    }
    features.set(name, wanted);
  }
  const voters = votersOf(context, config, flags);
  if (voters !== undefined && !kraftSettings(config)?.staticVoters) {
    rejectFlags(
      flags,
      ["no-initial-controllers"],
      "with --standalone or --initial-controllers",
      "the node would start a quorum instead of joining one; specify only one of these flags",
    );
  }
  const formatted = await formatStorage(context.host, config, {
    clusterId,
    features,
    scramUsers: flags["add-scram"].map((item) => scramUserOf(context, item)),
    voters,
  });
  if (formatted.length === 0) {
    await context.out.line("All of the log directories are already formatted.");
  }
  for (const directory of formatted) {
    const kind = directory === metadataDirectory(config) ? "metadata" : "data";
    await context.out.line(
      `Formatting ${kind} directory ${directory} with metadata.version ${
        metadataVersionName(level) ?? level
      }.`,
    );
  }
}

function votersOf(
  context: CommandContext,
  config: BrokerConfig,
  flags: Flags,
): FormatOptions["voters"] {
  const settings = kraftSettings(config);
  if (flags.standalone && settings !== null && settings.staticVoters === null) {
    const [own] = settings.listeners;
    if (own === undefined) {
      throw new UsageError(
        "--standalone is for a node with the controller role",
      );
    }
    const isOwn = (item: string) =>
      item.trim().startsWith(`${settings.nodeId}@`);
    if (!flags["initial-controllers"]?.split(",").every(isOwn)) {
      rejectFlags(
        flags,
        ["initial-controllers"],
        "with --standalone",
        "this node would be the only voter; omit --standalone",
      );
    }
    warnIgnored(context, flags, ["initial-controllers"], "with --standalone");
    const { host, port } = own.advertised ?? own;
    return [{ id: settings.nodeId, host: host || "localhost", port }];
  }
  warnIgnored(context, flags, ["standalone"], "without a dynamic quorum");
  if (settings?.staticVoters) {
    warnIgnored(
      context,
      flags,
      ["initial-controllers"],
      "with controller.quorum.voters",
    );
  }
  return flags["initial-controllers"]?.split(",").map((item) => {
    const end = item.lastIndexOf(":");
    return {
      ...parseVoters("--initial-controllers", [item.slice(0, end).trim()])[0],
      directoryId: item.slice(end + 1),
    };
  });
}

/** `MECHANISM=[name=N,password=P]`, with `iterations`, `salt` or `saltedpassword` (base64). */
function scramUserOf(
  { host }: CommandContext,
  item: string,
): NonNullable<FormatOptions["scramUsers"]>[number] {
  const [, mechanismName = "", list = ""] =
    /^([\w-]+)=\[(.*)\]$/s.exec(item.trim()) ?? [];
  const fields = new Map(
    [...list.matchAll(/(\w+)=(?:"([^"]*)"|([^,]*))/g)].map((
      [, key, quoted, plain],
    ) => [key, quoted ?? plain]),
  );
  const [name, password, salted, saltText] = [
    "name",
    "password",
    "saltedpassword",
    "salt",
  ].map((key) => fields.get(key));
  const mechanism = scramMechanism(mechanismName);
  const iterations = Number(fields.get("iterations") ?? SCRAM_ITERATIONS_MIN);
  const hasSecret = password === undefined
    ? salted !== undefined && saltText !== undefined
    : salted === undefined;
  if (
    mechanism === undefined || !name || !hasSecret ||
    !(iterations >= SCRAM_ITERATIONS_MIN && iterations <= SCRAM_ITERATIONS_MAX)
  ) {
    throw new UsageError(
      `--add-scram: expected SCRAM-SHA-256=[name=NAME,password=TEXT] or SCRAM-SHA-512=[…], with ${SCRAM_ITERATIONS_MIN} to ${SCRAM_ITERATIONS_MAX} iterations`,
    );
  }
  const salt = saltText === undefined
    ? host.randomBytes(24)
    : decodeBase64(saltText);
  const secret = password === undefined
    ? { salt, iterations, saltedPassword: decodeBase64(salted!) }
    : saltedPassword(mechanism, new Secret(password), iterations, salt);
  return { name, mechanism, credential: scramCredential(mechanism, secret) };
}
