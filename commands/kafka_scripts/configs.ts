// kafka-configs.sh

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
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
} from "./_quota_configs.ts";
import { actionOf, expectAll, on, text, texts } from "./_script.ts";
import { connectedByEither, serverOrZookeeperFlags } from "./_zookeeper.ts";
import { checkDeletedConfigs } from "../../core/tools/configs/unknown_configs.ts";
import { type ConfigChange } from "../../core/client/admin/types.ts";
import { warnOfRetention } from "../../core/tools/configs/retention_cost.ts";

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

const FLAGS = {
  "describe": on("Show settings"),
  "alter": on("Change settings"),
  "all": on("With --describe: also settings that are not set on the entity"),
  "add-config": text("Settings to set: KEY=VALUE,KEY=[A,B]"),
  "add-config-file": text("A .properties file with settings to set"),
  "delete-config": texts("Settings to delete: KEY,KEY"),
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
  "force": on("Has no effect"),
  ...serverOrZookeeperFlags,
} as const;

type Flags = FlagValues<typeof FLAGS>;

export default command({
  args: [],
  flags: FLAGS,
  examples: [
    "kq kafka-configs.sh --bootstrap-server localhost:9092 --alter --topic orders --add-config retention.ms=3600000",
  ],
  run(context, { flags, argv = [] }) {
    const action = actionOf(flags, ["describe", "alter"]);
    const entities = entitiesOf(flags, argv);
    const hasQuotas = entities.every(({ type }) =>
      Object.hasOwn(QUOTA_TYPES, type)
    );
    if (
      entities.length === 0 ||
      !hasQuotas &&
        (entities.length > 1 || !Object.hasOwn(RESOURCES, entities[0].type))
    ) {
      throw new UsageError(
        `specify one entity type (${
          FLAGS["entity-type"].doc
        }), or users and clients`,
      );
    }
    const changes = action === "alter" ? changesOf(context, flags) : null;
    // The brokers' own user must exist before they can start.
    if (
      flags.zookeeper !== undefined && changes !== null &&
      [...changes.keys()].every(scramMechanism)
    ) {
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
          await context.out.line(completion(entities[0]));
        },
      );
    }
    return connectedByEither(context, flags, async (admin) => {
      if (changes !== null) {
        return await alter(context, admin, entities, changes);
      }
      await (hasQuotas
        ? describeQuotas(context, admin, entities)
        : describe(context, admin, entities[0], flags.all));
    });
  },
});

/** The n-th `--entity-type` goes with the n-th `--entity-name` or `--entity-default`. */
function entitiesOf(flags: Flags, argv: readonly string[]): Entity[] {
  const given = [...flags["entity-name"]];
  const names = argv.filter((word) =>
    /^--entity-(name|default)(=|$)/.test(word)
  )
    .map((word) => word.startsWith("--entity-name") ? given.shift() : null);
  return [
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
}

/** `null` deletes a setting. */
function changesOf(
  context: CommandContext,
  flags: Flags,
): Map<string, string | null> {
  const path = flags["add-config-file"];
  const changes = new Map<string, string | null>(
    path === undefined
      ? []
      : parseProperties(readNamedFile(context, path), path).texts,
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
    const list = [...changes].map(([name, value]): ConfigChange => ({
      name,
      value,
      operation: value === null ? "delete" : "set",
    }));
    await checkDeletedConfigs(context, admin, [resource], list);
    await warnOfRetention(context, admin, [{ resource, changes: list }]);
    expectAll(
      await admin.incrementalAlterConfigs([{ resource, changes: list }]),
    );
  }
  await context.out.line(completion(entities[0]));
}

function completion({ type, name }: Entity): string {
  return name === null
    ? `Completed updating default config for ${type} in the cluster.`
    : `Completed updating config for ${type.slice(0, -1)} ${name}.`;
}

async function describe(
  { out }: CommandContext,
  admin: Admin,
  { type, name }: Entity,
  isAll: boolean,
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
    await out.line(
      name === ""
        ? `Default configs for ${type} in the cluster are:`
        : `${isAll ? "All" : "Dynamic"} configs for ${kind} ${name} are:`,
    );
    const shown = entries.filter(({ source }) =>
      isAll || name === "" || source === ownSource
    ).sort((a, b) => a.name < b.name ? -1 : 1);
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
