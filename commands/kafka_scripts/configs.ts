// kafka-configs.sh

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { readFileOrPipe } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  type Admin,
  ConfigResourceType,
  ConfigSource,
} from "../../core/client/admin.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import { scramMechanism } from "../../core/platform/security/sasl/scram_credential.ts";
import { withZnodes } from "../../core/tools/zookeeper/with_znodes.ts";
import {
  alterCredentials,
  alterQuotas,
  describeQuotas,
  type Entity,
  QUOTA_TYPES,
  zookeeperEntityText,
} from "./_quota_configs.ts";
import { on, text, texts } from "./_script.ts";
import { connectedByEither, serverOrZookeeperFlags } from "./_zookeeper.ts";
import { errorNameOf } from "../../core/tools/cli/java_exception.ts";
import { wantsLegacyOutput } from "./_legacy_output.ts";
import { alterConfigs } from "./_alter_configs.ts";
import { type ActionFlags, actionOfFlags, keysOf } from "./_actions.ts";
import {
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";

/** By entity type: the resource type, and the source of its own settings. */
const RESOURCES: Readonly<
  Record<string, readonly [type: number, source: number]>
> = {
  "topics": [ConfigResourceType.topic, ConfigSource.dynamicTopic],
  "brokers": [ConfigResourceType.broker, ConfigSource.dynamicBroker],
  "broker-loggers": [
    ConfigResourceType.brokerLogger,
    ConfigSource.dynamicBrokerLogger,
  ],
  "client-metrics": [
    ConfigResourceType.clientMetrics,
    ConfigSource.clientMetrics,
  ],
  "groups": [ConfigResourceType.group, ConfigSource.group],
};

/** By the number of a source. */
const SOURCES = [
  "UNKNOWN",
  "DYNAMIC_TOPIC_CONFIG",
  "DYNAMIC_BROKER_CONFIG",
  "DYNAMIC_DEFAULT_BROKER_CONFIG",
  "STATIC_BROKER_CONFIG",
  "DEFAULT_CONFIG",
  "DYNAMIC_BROKER_LOGGER_CONFIG",
  "DYNAMIC_CLIENT_METRICS_CONFIG",
  "DYNAMIC_GROUP_CONFIG",
];

const ENTITY_FLAGS = {
  "entity-type": texts(
    "topics, brokers, broker-loggers, groups, users, clients, ips or client-metrics",
  ),
  "entity-name": texts("The name of the entity"),
  "entity-default": { ...on("The default entity of its type"), many: true },
  "topic": text("A topic"),
  "broker": text("A broker id"),
  "broker-logger": text("The loggers of a broker"),
  "group": text("A group"),
  "user": text("A user"),
  "client": text("A client id"),
  "ip": text("An IP address"),
  "broker-defaults": on("The defaults of all brokers"),
  "user-defaults": on("The defaults of all users"),
  "client-defaults": on("The defaults of all clients"),
  "ip-defaults": on("The defaults of all IP addresses"),
} as const;

const FLAGS = {
  "describe": on("Show settings"),
  "alter": on("Change settings"),
  "all": on("With --describe: also settings that are not set on the entity"),
  "add-config": text("Settings to set: KEY=VALUE,KEY=[A,B]"),
  "add-config-file": text("A .properties file with settings to set"),
  "delete-config": texts("Settings to delete: KEY,KEY"),
  ...ENTITY_FLAGS,
  "force": on("Has no effect"),
  ...serverOrZookeeperFlags,
} as const;

const COMMON = keysOf({ ...ENTITY_FLAGS, ...serverOrZookeeperFlags });
const CHANGES = ["add-config", "add-config-file", "delete-config"] as const;

const ACTION_FLAGS = {
  describe: {
    uses: [...COMMON, "all"],
    rejects: [[CHANGES, "to change settings, use --alter"]],
  },
  alter: { uses: [...COMMON, ...CHANGES] },
} satisfies ActionFlags<FlagValues<typeof FLAGS>>;

type Flags = FlagValues<typeof FLAGS> & {
  /** Whether the output is that of Kafka 2.8. */
  readonly isLegacy: boolean;
};

export default command({
  args: [],
  flags: FLAGS,
  examples: [
    "kq kafka-configs.sh --bootstrap-server localhost:9092 --alter --topic orders --add-config retention.ms=3600000",
  ],
  async run(context, { flags: given, argv = [] }) {
    const isLegacy = given.zookeeper !== undefined &&
      wantsLegacyOutput(context);
    const flags = { ...given, isLegacy };
    const action = actionOfFlags(context, given, ACTION_FLAGS);
    const entities = entitiesOf(context, flags, argv);
    const hasQuotas = entities.every(({ type }) =>
      Object.hasOwn(QUOTA_TYPES, type)
    );
    if (
      entities.length === 0 || new Set(entities.map(({ type }) =>
          type
        )).size < entities.length ||
      !hasQuotas &&
        (entities.length > 1 || !Object.hasOwn(RESOURCES, entities[0].type))
    ) {
      throw new UsageError(
        `specify one entity type (${
          FLAGS["entity-type"].doc
        }), or users and clients`,
      );
    }
    if (hasQuotas && action === "describe") {
      warnIgnored(context, flags, [
        "all",
      ], "on quotas");
    }
    const changes = action === "alter" ? await changesOf(context, flags) : null;
    // The brokers' own user must exist before they can start.
    if (
      flags.zookeeper !== undefined && changes !== null &&
      [...changes.keys()].every(scramMechanism)
    ) {
      warnIgnored(
        context,
        flags,
        ["bootstrap-server", "command-config"],
        "on SCRAM credentials with --zookeeper",
      );
      return withZnodes(
        context,
        flags.zookeeper,
        flags,
        async (znodes, host) => {
          const { UserZnodes } = await import(
            "../../core/broker/auth/user_znodes.ts"
          );
          const users = await UserZnodes.open(host, znodes);
          await alterCredentials(users, entities, changes);
          await context.out.line(completion(entities, flags));
        },
      );
    }
    return connectedByEither(context, flags, async (admin) => {
      if (changes !== null) {
        await alter(context, admin, entities, changes);
        return await context.out.line(completion(entities, flags));
      }
      await (hasQuotas
        ? describeQuotas(context, admin, entities, isLegacy)
        : describe(context, admin, entities[0], flags));
    }).catch((error) => {
      // Kafka's tool adds its arguments, which may contain a password.
      if (errorNameOf(error) !== null) {
        context.note("Error while executing config command");
      }
      throw error;
    });
  },
});

/** The n-th `--entity-type` goes with the n-th `--entity-name` or `--entity-default`. */
function entitiesOf(
  context: CommandContext,
  flags: Flags,
  argv: readonly string[],
): Entity[] {
  const given = [...flags["entity-name"]];
  const names = argv.filter((word) =>
    /^--entity-(name|default)(=|$)/.test(word)
  )
    .map((word) => word.startsWith("--entity-name") ? given.shift() : null);
  const entities = [
    ...flags["entity-type"].map((type, index) => ({
      type,
      name: names[index],
    })),
    ...([
      "topic",
      "client",
      "user",
      "broker",
      "broker-logger",
      "ip",
      "group",
    ] as const)
      .filter((flag) => flags[flag] !== undefined).map((flag) => ({
        type: `${flag}s`,
        name: flags[flag],
      })),
    ...(["client", "user", "broker", "ip"] as const)
      .filter((flag) => flags[`${flag}-defaults`]).map((flag) => ({
        type: `${flag}s`,
        name: null,
      })),
  ];
  for (const name of names.slice(flags["entity-type"].length)) {
    const flag = name === null ? "entity-default" : "entity-name";
    const condition = "without its own --entity-type";
    if (flags.alter && !entities.some((entity) => entity.name === name)) {
      rejectFlags(
        flags,
        [flag],
        condition,
        `${
          name ?? "the default"
        } would not be changed; run one command for each entity`,
      );
    }
    warnIgnored(context, flags, [flag], condition);
  }
  return entities;
}

/** `null` deletes a setting. */
async function changesOf(
  context: CommandContext,
  flags: Flags,
): Promise<Map<string, string | null>> {
  const path = flags["add-config-file"];
  const changes = new Map<string, string | null>(
    path === undefined
      ? []
      : parseProperties(await readFileOrPipe(context, path), path).texts,
  );
  // Commas in square brackets belong to the value.
  for (const item of flags["add-config"]?.split(/,(?![^[]*\])/) ?? []) {
    const [, key, value] = /^\s*([^=\s]+)\s*=(.*)$/s.exec(item) ?? [];
    if (key === undefined) {
      throw new UsageError(
        "--add-config: expected KEY=VALUE items, with [A,B] for a list",
      );
    }
    changes.set(key, value.trim().replace(/^\[(.*)\]$/s, "$1"));
  }
  for (const key of flags["delete-config"].flatMap((keys) => keys.split(","))) {
    if (typeof changes.get(key.trim()) === "string") {
      throw new UsageError(
        `${key.trim()} is both added and deleted: to replace its value, omit --delete-config`,
      );
    }
    changes.set(key.trim(), null);
  }
  if (changes.size === 0) {
    throw new UsageError(
      "--alter needs --add-config, --add-config-file or --delete-config",
    );
  }
  return changes;
}

async function alter(
  context: CommandContext,
  admin: Admin,
  entities: readonly Entity[],
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  if (entities.some(({ name }) => name === undefined)) {
    throw new UsageError(
      "--alter needs --entity-name or --entity-default for each entity type",
    );
  }
  const [{ type, name }] = entities;
  if (Object.hasOwn(QUOTA_TYPES, type)) {
    await alterQuotas(admin, entities, changes);
  } else {
    const resource = { type: RESOURCES[type][0], name: name ?? "" };
    await alterConfigs(context, admin, resource, changes);
  }
}

function completion(entities: readonly Entity[], flags: Flags): string {
  if (flags.isLegacy) {
    return `Completed updating config for entity: ${
      zookeeperEntityText(entities)
    }.`;
  }
  const [{ type, name }] = entities;
  return name === null
    ? `Completed updating default config for ${type} in the cluster.`
    : `Completed updating config for ${type.slice(0, -1)} ${name}.`;
}

async function describe(
  { out }: CommandContext,
  admin: Admin,
  { type, name }: Entity,
  { all: isAll, isLegacy }: Flags,
): Promise<void> {
  const [resourceType, ownSource] = RESOURCES[type];
  const kind = type.slice(0, -1);
  const names = name === undefined ? await namesOf(admin, type) : [name ?? ""];
  const results = await admin.describeConfigs(
    names.map((name) => ({ type: resourceType, name })),
    { includeSynonyms: true },
  );
  for (const { resource: { name }, entries, error } of results) {
    if (error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION") {
      await out.line(
        `The ${kind} '${name}' doesn't exist and doesn't have dynamic config.`,
      );
      continue;
    }
    if (error !== null) throw error;
    const shown = entries.filter(({ source }) =>
      isAll || name === "" || source === ownSource
    ).sort((a, b) => a.name < b.name ? -1 : 1);
    if (isLegacy && !isAll) {
      const entity = zookeeperEntityText([{ type, name: name || null }]);
      await out.line(
        `Configs for ${entity} are ${
          shown.map(({ name, value }) => `${name}=${value}`)
        }`,
      );
      continue;
    }
    await out.line(
      name === ""
        ? `Default configs for ${type} in the cluster are:`
        : `${isAll ? "All" : "Dynamic"} configs for ${kind} ${name} are:`,
    );
    for (const { name, value, isSensitive, synonyms } of shown) {
      const others = synonyms.map((each) =>
        `${SOURCES[each.source]}:${each.name}=${each.value}`
      );
      await out.line(
        `  ${name}=${value} sensitive=${isSensitive} synonyms={${
          others.join(", ")
        }}`,
      );
    }
  }
}

async function namesOf(admin: Admin, type: string): Promise<string[]> {
  if (type === "topics") {
    return (await admin.listTopics({ includeInternal: true })).map(({ name }) =>
      name
    );
  }
  if (!type.startsWith("broker")) {
    return (await admin.listConfigResources([RESOURCES[type][0]])).map((
      { name },
    ) => name);
  }
  const ids = (await admin.describeCluster()).nodes.map(({ id }) => String(id));
  return type === "brokers" ? [...ids, ""] : ids;
}
