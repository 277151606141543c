// Reads the enabled flows from a MirrorMaker 2 configuration file.
//
//   clusters = a, b          a.KEY      for the clients of one cluster
//   KEY   for all            a->b.KEY   for one flow
//
// Source: Kafka documentation, "Geo-Replication".

import { clientSettings } from "../../client/client_settings.ts";
import {
  adminConfig,
  consumerConfig,
  producerConfig,
} from "../../platform/config/client/client_config.ts";
import {
  ConfigError,
  type ConfigPosition,
  formatPosition,
} from "../../platform/config/config_error.ts";
import { didYouMean } from "../../platform/config/did_you_mean.ts";
import type { Properties } from "../../platform/config/properties.ts";
import { readConfig } from "../../platform/config/table.ts";
import {
  type FlowConfig,
  flowConfig,
  MIRROR_ALL_DEFAULTS,
} from "./flow_config.ts";
import { Names } from "./names.ts";
import { isRegistryKey } from "../../platform/config/client/client_keys.ts";

/** A cluster, and how it is reached. */
export interface ClusterConfig {
  readonly alias: string;
  readonly client: ReadonlyMap<string, string>;
}

export interface Flow {
  /** `a->b`. */
  readonly name: string;
  readonly source: ClusterConfig;
  readonly target: ClusterConfig;
  readonly config: FlowConfig;
  readonly names: Names;
  /** Whether new mirror topics skip the source's existing records. */
  readonly startsAtEnd: boolean;
  /** The settings that the user wrote. */
  readonly given: ReadonlySet<string>;
  /** The reverse flow, whether it runs or not. */
  readonly back: Pick<Flow, "config" | "names" | "given">;
}

/** Settings of Kafka Connect and of MirrorMaker 2's internals, which are not needed here. */
const NOT_NEEDED =
  /^(tasks?|worker|rest|listeners|dedicated|plugin|errors|metrics?|name|offset\.(lag|flush|storage)|(config|status)\.storage|config\.providers|(key|value|header)\.converter|exactly\.once|refresh\.groups|use\.incremental|add\.source|scheduled|rebalance|connect|consumer|producer|admin|source|target)\b/;
/** Settings that name Java classes; ignoring them would change what is mirrored. */
const CODE = /^(transforms|(topic|group|config\.property)\.filter\.class)$/;
const BUILT_IN = /^$|^org\.apache\.kafka\.connect\.mirror\.Default\w+Filter$/;

/**
 * @param remark Called for settings that have no effect.
 * @throws {ConfigError} With the location in the file.
 */
export function readFlows(
  file: Properties,
  remark: (line: string) => void,
): Flow[] {
  const aliases = aliasesOf(file);
  for (const key of file.texts.keys()) checkKey(file, key, aliases, remark);
  const flows = aliases.flatMap((source) =>
    aliases
      .filter((target) =>
        target !== source && rulesOf(file, source, target).config.enabled
      )
      .map((target) => flowOf(file, source, target))
  );
  if (flows.length > 0) return flows;
  throw new ConfigError(
    `no flow is turned on: add ${aliases[0]}->${aliases[1]}.enabled = true`,
  );
}

function aliasesOf({ texts, positions }: Properties): string[] {
  const key = "clusters";
  const aliases = [
    ...new Set((texts.get(key) ?? "").split(",").map((each) => each.trim())),
  ].filter((each) => each !== "");
  if (aliases.length >= 2 && aliases.every((each) => /^[\w.-]+$/.test(each))) {
    return aliases;
  }
  throw new ConfigError(
    "clusters: expected two names or more, of letters, digits, '_', '.' and '-', as in clusters = a, b",
    { key, position: positions.get(key) },
  );
}

function checkKey(
  file: Properties,
  key: string,
  aliases: readonly string[],
  remark: (line: string) => void,
): void {
  const position = file.positions.get(key);
  const prefixes = aliases.flatMap((
    a,
  ) => [`${a}.`, ...aliases.map((b) => `${a}->${b}.`)]);
  const prefix = prefixes.find((each) => key.startsWith(each)) ?? "";
  const rest = presentName(key.slice(prefix.length));
  if (CODE.test(rest)) {
    if (BUILT_IN.test(file.texts.get(key)!.trim())) return;
    throw new ConfigError(
      `${key}: kq cannot run Java classes, and would mirror different data ` +
        "without them",
      { key, position },
    );
  }
  const isMisplaced = prefix !== "" && rest.startsWith("config.providers");
  const isKnown = key === "clusters" || NOT_NEEDED.test(rest) ||
    isRegistryKey(rest) ||
    [flowConfig, adminConfig, consumerConfig, producerConfig].some((table) =>
      table.row(rest) !== undefined
    );
  if (isKnown && !isMisplaced) return;
  const hint = isMisplaced
    ? `: write it without the prefix ${prefix}`
    : rest.includes("->")
    ? `: the clusters are ${aliases.join(", ")}`
    : didYouMean(rest, [...flowConfig.keys, ...adminConfig.keys]);
  remark(
    `${
      position ? `${formatPosition(position)}: ` : ""
    }${key} has no effect${hint}`,
  );
}

function presentName(key: string): string {
  return key.replace(/\.blacklist$/, ".exclude");
}

/** The settings under some prefixes, with the prefix removed; a later prefix wins. */
function under(file: Properties, prefixes: readonly string[]): Properties {
  const texts = new Map<string, string>();
  const positions = new Map<string, ConfigPosition>();
  for (const prefix of prefixes) {
    for (const [key, text] of file.texts) {
      if (!key.startsWith(prefix)) continue;
      const rest = presentName(key.slice(prefix.length));
      texts.set(rest, text);
      const position = file.positions.get(key);
      if (position !== undefined) positions.set(rest, position);
    }
  }
  return { texts, positions };
}

function rulesOf(
  file: Properties,
  source: string,
  target: string,
): Flow["back"] {
  const { texts, positions } = under(file, ["", `${source}->${target}.`]);
  const written =
    clientKeys(file, `${source}->${target}`, target, "target").texts;
  const inherited = {
    "compression": "compression.type",
    "offset.storage.topic": "offset.storage.topic",
    "offset.storage.replication.factor": "offset.storage.replication.factor",
  };
  for (const [key, from] of Object.entries(inherited)) {
    if (!texts.has(key) && written.has(from)) {
      texts.set(key, written.get(from)!);
    }
  }
  if (readConfig(flowConfig, texts, { positions })["mirror.all"]) {
    for (const [key, text] of Object.entries(MIRROR_ALL_DEFAULTS)) {
      if (!texts.has(key)) texts.set(key, text);
    }
  }
  const config = readConfig(flowConfig, texts, { positions });
  try {
    return {
      config,
      names: new Names(source, target, config),
      given: new Set(positions.keys()),
    };
  } catch (error) {
    const position = error instanceof ConfigError &&
      positions.get(error.key ?? "");
    throw position ? error.at(position) : error;
  }
}

function clientKeys(
  file: Properties,
  flow: string,
  alias: string,
  role: "source" | "target",
): Properties {
  const client = role === "source" ? "consumer" : "producer";
  return under(file, [
    "",
    `${alias}.`,
    `${alias}.admin.`,
    `${alias}.${client}.`,
    `${flow}.${role}.cluster.`,
    `${flow}.${client}.`,
    `${flow}.${client}.override.`,
    `${flow}.${role}.${client}.`,
  ]);
}

function clusterOf(
  alias: string,
  { texts, positions }: Properties,
): ClusterConfig {
  if (!texts.has("bootstrap.servers")) {
    throw new ConfigError(
      `cluster ${alias} has no address: add ${alias}.bootstrap.servers = HOST:PORT`,
    );
  }
  const given = [...texts].filter(([key]) =>
    adminConfig.row(key) !== undefined || isRegistryKey(key)
  );
  const client = new Map([["client.id", "kq-mirror"], ...given]);
  // Report invalid settings at startup, with their location.
  clientSettings(readConfig(adminConfig, client, { positions }), {
    apiTimeoutMs: 0,
  });
  return { alias, client };
}

function flowOf(file: Properties, source: string, target: string): Flow {
  const name = `${source}->${target}`;
  const reading = clientKeys(file, name, source, "source");
  return {
    name,
    source: clusterOf(source, reading),
    target: clusterOf(target, clientKeys(file, name, target, "target")),
    ...rulesOf(file, source, target),
    startsAtEnd: reading.texts.get("auto.offset.reset")?.trim() === "latest",
    back: rulesOf(file, target, source),
  };
}

/** The flow that copies back records written to promoted mirror topics. */
export function failbackFlowOf(flow: Flow): Flow {
  const config = { ...flow.config, "emit.offset-syncs.enabled": false };
  return {
    name: `${flow.target.alias}->${flow.source.alias}`,
    source: flow.target,
    target: flow.source,
    config,
    names: new Names(`${flow.target.alias}.return`, flow.source.alias, config),
    startsAtEnd: false,
    given: flow.given,
    back: flow,
  };
}
