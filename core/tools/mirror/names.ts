// Which topics, groups and settings a flow mirrors, and the names of mirror topics and
// of a mirror's internal topics.
//
// Source: KIP-382, KIP-690; observed of MirrorMaker 2 in Kafka 3.9.

import { ConfigError } from "../../platform/config/config_error.ts";
import type { FlowConfig } from "./flow_config.ts";
import { isBrokerTopic } from "../inventory/topics.ts";
import { AUDIT_TOPIC } from "../../platform/logging/audit_event.ts";
import { isManagedSetting } from "../inventory/settings.ts";
import { LABEL_GROUP } from "../topics/unfinished_restores.ts";

export const HEARTBEATS = "heartbeats";
/** The prefix of the group, the transactional ids and the topic of kq's mirrors. */
export const OWN_PREFIX = "kq-mirror.";

const POLICY =
  /^(?:org\.apache\.kafka\.connect\.mirror\.)?(Default|Identity)ReplicationPolicy$/;
const INTERNAL = /^(__|\.)|[-.]internal$/;

type PatternKey =
  | "topics"
  | "topics.exclude"
  | "groups"
  | "groups.exclude"
  | "config.properties.exclude"
  | "sync.start.offsets.topics";

/** `prefixed` is an application's topic whose mirror topic already has the source's alias in its name. */
type HeartbeatUse = "mirror" | "application" | "prefixed";

export class Names {
  readonly keepsNames: boolean;
  /** Whether the target is to replace the whole source, apart from what the user excludes. */
  readonly isWholeCluster: boolean;
  /** The source's topics that are named like heartbeats; `heartbeats.ts` fills it. */
  readonly heartbeatUses = new Map<string, HeartbeatUse>();
  readonly checkpoints: string;
  readonly offsetSyncs: string;
  readonly mirrorMakerOffsets: string;
  readonly group: string;
  readonly stateTopic: string;
  readonly choosesGroup: (group: string) => boolean;
  /** Groups that are requested by name, whether a cluster lists them or not. */
  readonly namedGroups: readonly string[];
  readonly choosesSetting: (key: string) => boolean;
  /** Whether the user wants a topic's purges repeated at the target. */
  readonly choosesStartOffset: (topic: string) => boolean;
  readonly #isWanted: (topic: string) => boolean;
  readonly #config: FlowConfig;
  readonly #mirrorsAll: boolean;
  readonly #ownTopics: ReadonlySet<string>;
  readonly #source: string;
  readonly #target: string;
  readonly #separator: string;

  /** @throws {ConfigError} For an invalid pattern, or a policy that exists only in Java. */
  constructor(source: string, target: string, config: FlowConfig) {
    this.#config = config;
    this.#source = source;
    this.#target = target;
    this.#separator = config["replication.policy.separator"];
    this.keepsNames = policyOf(config) === "Identity";
    const dot = config["replication.policy.internal.topic.separator.enabled"]
      ? this.#separator
      : ".";
    this.checkpoints = [source, "checkpoints", "internal"].join(dot);
    const other = config["offset-syncs.topic.location"] === "source"
      ? target
      : source;
    this.offsetSyncs = ["mm2-offset-syncs", other, "internal"].join(dot);
    this.mirrorMakerOffsets = config["offset.storage.topic"] ??
      `mm2-offsets.${source}.internal`;
    this.group = OWN_PREFIX + source;
    this.stateTopic = `${this.group}.internal`;
    const isTopic = filterOf(config, "topics");
    this.#mirrorsAll = config["mirror.all"];
    this.isWholeCluster = this.#mirrorsAll && this.keepsNames &&
      config.topics.includes(".*");
    this.#ownTopics = new Set([source, target].flatMap((alias) => [
      [alias, "checkpoints", "internal"].join(dot),
      ["mm2-offset-syncs", alias, "internal"].join(dot),
      ...["offsets", "configs", "status"].map((use) =>
        `mm2-${use}.${alias}.internal`
      ),
    ]));
    this.#isWanted = (topic) =>
      isTopic(topic) && !this.isOwnTopic(topic) && !isBrokerTopic(topic) &&
      topic !== AUDIT_TOPIC &&
      (this.#mirrorsAll ||
        !(INTERNAL.test(topic) || topic.endsWith(`${dot}internal`)));
    const isGroup = filterOf(config, "groups");
    this.choosesGroup = (group) => isGroup(group) && !isOwnGroup(group);
    this.namedGroups = config.groups.filter((text) => /^[\w.-]+$/.test(text));
    this.choosesStartOffset = matcherOf(config, "sync.start.offsets.topics");
    const isOwn = matcherOf(config, "config.properties.exclude");
    this.choosesSetting = (key) => !isOwn(key) && !isManagedSetting(key);
  }

  /** False if the user has excluded a retention setting, to give the target its own. */
  get choosesRetention(): boolean {
    return ["retention.ms", "retention.bytes"].every(this.choosesSetting);
  }

  /** Whether a source topic is mirrored; never to a cluster that its name shows it came through. */
  choosesTopic(topic: string): boolean {
    const path = topic.split(this.#separator).slice(0, -1);
    if (this.#followsHeartbeatRules(topic)) {
      return !path.includes(this.#target) && !path.includes(this.#source);
    }
    return this.#isWanted(topic) &&
      (this.keepsNames || !path.includes(this.#target));
  }

  /** The pattern setting that leaves a topic or a group out, if any. */
  excludingSetting(key: "topics" | "groups", name: string): PatternKey | null {
    if (!matcherOf(this.#config, key)(name)) return key;
    return matcherOf(this.#config, `${key}.exclude`)(name)
      ? `${key}.exclude`
      : null;
  }

  /** Whether mirrors write this topic for themselves. */
  isOwnTopic(topic: string): boolean {
    return this.#ownTopics.has(topic) ||
      (topic.startsWith(OWN_PREFIX) && topic.endsWith(".internal")) ||
      this.heartbeatUses.get(topic) === "mirror";
  }

  isNamedHeartbeats(topic: string): boolean {
    return topic === HEARTBEATS || topic.endsWith(this.#separator + HEARTBEATS);
  }

  /** Heartbeats are always mirrored, and always prefixed. MirrorMaker 2 goes by the name alone. */
  #followsHeartbeatRules(topic: string): boolean {
    return this.#mirrorsAll
      ? this.heartbeatUses.get(topic) === "mirror"
      : this.isNamedHeartbeats(topic);
  }

  /** What precedes the name of a mirror topic that does not keep its name. */
  get prefix(): string {
    return this.#source + this.#separator;
  }

  copyOf(topic: string): string {
    const keepsName = this.keepsNames && !this.#followsHeartbeatRules(topic) &&
      this.heartbeatUses.get(topic) !== "prefixed";
    return keepsName ? topic : this.prefix + topic;
  }

  /** The selected topic whose mirror topic would have this name; `null` if there is none. */
  originalOf(copy: string): string | null {
    const rest = copy.slice(this.prefix.length);
    return [rest, copy].find((topic) =>
      this.copyOf(topic) === copy && this.choosesTopic(topic)
    ) ?? null;
  }
}

/** Whether a group holds the state of a mirror or of a restore. */
export function isOwnGroup(group: string): boolean {
  return group.startsWith(OWN_PREFIX) || group === LABEL_GROUP;
}

/** Whether any flow of kq or MirrorMaker 2 keeps its state under this name, with any separator. */
export function isMirrorStateTopic(topic: string): boolean {
  return /^(kq-mirror\..+|mm2-.+|.+[._-]checkpoints)[._-]+internal$/.test(
    topic,
  );
}

function policyOf(config: FlowConfig): string {
  const key = "replication.policy.class";
  const found = POLICY.exec(config[key]);
  if (found !== null) return found[1];
  throw new ConfigError(
    `${key}: kq cannot run ${
      config[key]
    }: it has DefaultReplicationPolicy and IdentityReplicationPolicy`,
    { key },
  );
}

function filterOf(config: FlowConfig, key: "topics" | "groups") {
  const isIn = matcherOf(config, key),
    isOut = matcherOf(config, `${key}.exclude`);
  return (name: string) => isIn(name) && !isOut(name);
}

function matcherOf(config: FlowConfig, key: PatternKey) {
  const all = config[key].map((text) => patternOf(text, key));
  return (name: string) => all.some((pattern) => pattern.test(name));
}

/** Compiles a Java pattern; syntax that would mean something else here is rejected. */
function patternOf(text: string, key: string): RegExp {
  const ignoresCase = text.startsWith("(?i)");
  const body = text.slice(ignoresCase ? 4 : 0)
    .replace(/\\Q(.*?)(?:\\E|$)/g, (_, plain) => plain.replace(/\W/g, "\\$&"));
  try {
    const foreign = /\\[pPAzZhHGR]|&&/.exec(body);
    if (foreign !== null) {
      throw new Error(`${foreign[0]} is supported only in Java`);
    }
    return new RegExp(`^(?:${body})$`, ignoresCase ? "i" : "");
  } catch (error) {
    const why = (error as Error).message.split(": ").at(-1);
    throw new ConfigError(
      `${key}: ${JSON.stringify(text)} is not a valid pattern: ${why}`,
      { key },
    );
  }
}
