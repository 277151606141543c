// Topic settings, and which of them a mirror topic gets.

import type { Admin } from "../../client/admin.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import { isTieredSetting } from "../../platform/config/topic/topic_config_tiered.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import type { Flow } from "./flows.ts";
import { explained } from "./topic_errors.ts";
import { retainsLonger } from "../../platform/config/topic/mirror_state.ts";
import { isManagedSetting, type Settings } from "../inventory/settings.ts";
import type { Stage } from "./direction.ts";
import type { Described } from "../inventory/topics.ts";
import {
  isTuningSetting,
  mayRejectSetting,
} from "../../client/admin/internal_topics.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

const MIN_ISR = "min.insync.replicas";
const MAX_BYTES = "max.message.bytes";
/** Changing these on a topic with records can delete records or block writes. */
const DURABILITY_SETTINGS: ReadonlySet<string> = new Set([
  "cleanup.policy",
  MIN_ISR,
  "unclean.leader.election.enable",
]);
/** The default for releases that do not report it. */
const OLD_MAX_BYTES = 1_000_012;

/** `null` deletes a setting. */
export async function changeSettings(
  admin: Admin,
  name: string,
  changes: ReadonlyMap<string, string | null>,
  kind: "topic" | "group" = "topic",
  remedyOf: (error: Error, keys: Iterable<string>) => string = () => "",
): Promise<void> {
  if (changes.size === 0) return;
  const [{ error }] = await admin.incrementalAlterConfigs([{
    resource: { type: ConfigResourceType[kind], name },
    changes: [...changes].map(([name, value]) => ({
      name,
      value,
      operation: value === null ? "delete" : "set",
    })),
  }]);
  if (error !== null) {
    throw explained(
      new KafkaError(
        error.errorName,
        error.message + remedyOf(error, changes.keys()),
      ),
      `cannot change the settings of ${name} at ${addressOf(admin)}`,
    );
  }
}

/** The end of an error's message, if one of these topic settings may be its cause. */
export function settingRemedy(error: Error, keys: Iterable<string>): string {
  const mirrored = [...keys].filter((key) => !isManagedSetting(key));
  if (!mayRejectSetting(error) || mirrored.length === 0) return "";
  const key = error.message.match(/[\w.]*\w/g)?.find((word) =>
    mirrored.includes(word)
  );
  return `; to mirror without ${
    key ?? "a rejected setting"
  }, pass --set config.properties.exclude=${
    key ?? "NAME"
  }, or add it to that list`;
}

/** Like `changeSettings`, but omits the tuning settings if the cluster rejects them. `kq mirror check` lists them. */
export async function changeTopicSettings(
  admin: Admin,
  name: string,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  try {
    await changeSettings(admin, name, changes, "topic", settingRemedy);
  } catch (error) {
    const required = [...changes].filter(([key]) => !isTuningSetting(key));
    if (!mayRejectSetting(error) || required.length === changes.size) {
      throw error;
    }
    await changeSettings(
      admin,
      name,
      new Map(required),
      "topic",
      settingRemedy,
    );
  }
}

export function maxBatchBytes({ all }: Settings): number {
  return Number(all.get(MAX_BYTES) ?? OLD_MAX_BYTES);
}

export function isCompacted({ all }: Settings): boolean {
  return all.get("cleanup.policy")?.includes("compact") === true;
}

/** A retention setting that is lower on a mirror topic than the source's default, if any. */
function shorterRetention(
  original: Settings,
  copy: Settings,
): string | undefined {
  if (!copy.all.get("cleanup.policy")?.includes("delete")) return undefined;
  return ["retention.ms", "retention.bytes"].find((key) =>
    !original.own.has(key) && original.all.has(key) &&
    retainsLonger(key, original.all.get(key)!, copy.all.get(key)!)
  );
}

/** The warning for a mirror topic that deletes records before the source's defaults do. */
export function retentionWarning(
  flow: Flow,
  topic: string,
  original: Settings,
  copy: Settings,
): string | null {
  const key = shorterRetention(original, copy);
  if (key === undefined) return null;
  return `${topic} has ${key}=${copy.all.get(key)} on ${flow.target.alias}, ` +
    `but ${
      original.all.get(key)
    } on ${flow.source.alias}, so a failover loses older records; ` +
    "set it on the source topic, or run the mirror with use.defaults.from=source";
}

/** The topic that receives settings. */
export interface TargetTopic {
  readonly settings: Settings;
  readonly replicationFactor: number;
  readonly stage: Stage;
  /** Whether it is being created. An existing topic may hold records that its source has expired. */
  readonly isNew?: boolean;
  /** Whether it has no records yet. */
  readonly isEmpty?: boolean;
}

export function targetTopicOf(
  { settings, partitions }: Described,
  stage: Stage,
): TargetTopic {
  return { settings, stage, replicationFactor: partitions[0].replicas.length };
}

/** Why a mirror topic does not get the source's value of a setting. */
export type SkipReason =
  | "excluded"
  | "unknown"
  | "tiered"
  | "caching"
  | "longer"
  | "existing"
  | "inherited"
  | "replicas"
  | "deferred";

export function skipReasonOf(
  flow: Flow,
  key: string,
  original: Settings,
  { settings: copy, replicationFactor, stage, isNew, isEmpty }: TargetTopic,
): SkipReason | null {
  const value = original.all.get(key)!;
  // A mirror topic must survive the power cut that its source's owner has accepted.
  if (key === "write.caching" && value === "true") return "caching";
  const isKnown = copy.all.size === 0
    ? key === "cleanup.policy" || key.startsWith("retention.")
    : copy.all.has(key);
  if (!isKnown) return "unknown";
  if (!flow.names.choosesSetting(key)) return "excluded";
  if (isTieredSetting(key)) return "tiered";
  if (key === MAX_BYTES) {
    if (Number(value) > maxBatchBytes(copy)) return null;
    if (!flow.config["mirror.all"]) return "excluded";
  }
  if (!original.own.has(key)) {
    if (
      key.startsWith("retention.") && !isNew &&
      retainsLonger(key, copy.all.get(key)!, value)
    ) {
      return "longer";
    }
    // This default follows the number of replicas on each side.
    if (
      key === MIN_ISR && original.builtIn?.has(key) && copy.builtIn?.has(key)
    ) {
      return "unknown";
    }
    if (flow.config["use.defaults.from"] !== "source") return "inherited";
    const isEstablished = !isNew && !isEmpty &&
      !flow.given.has("use.defaults.from") &&
      DURABILITY_SETTINGS.has(key) && (key === MIN_ISR || !copy.own.has(key));
    if (isEstablished) {
      if (!retainsLonger(key, value, copy.all.get(key) ?? value)) {
        return "existing";
      }
      // Without compaction, a promoted topic would expire the last value of a key.
      if (stage !== "cutover") return "deferred";
    }
    // The default is the brokers' release, not a choice.
    if (key === "message.format.version") return "unknown";
  }
  if (key === MIN_ISR && Number(value) > replicationFactor) return "replicas";
  // These would reject the source's older records, or replace their timestamps.
  const affectsAppends =
    /^(message\.timestamp\.|max\.(decompressed\.)?message\.bytes)/.test(key);
  return affectsAppends && stage === "translated" && flow.config["mirror.all"]
    ? "deferred"
    : null;
}

/** The changes that make a topic behave like its source. An inherited value is set only if it differs. */
export function settingChanges(
  flow: Flow,
  original: Settings,
  target: TargetTopic,
): Map<string, string | null> {
  const changes = new Map<string, string | null>();
  const { all, own } = target.settings;
  for (const [key, text] of original.all) {
    const reason = skipReasonOf(flow, key, original, target);
    if (reason === "inherited" && own.has(key) && key !== MAX_BYTES) {
      changes.set(key, null);
    }
    if (reason !== null && reason !== "replicas") continue;
    const value = reason === null ? text : String(target.replicationFactor);
    if (all.get(key) !== value || (original.own.has(key) && !own.has(key))) {
      changes.set(key, value);
    }
  }
  return changes;
}

/** What a failback takes from a promoted topic: its own settings, where they differ from the source's. */
export function returnedSettings(
  promoted: Described,
  home: Settings,
): Settings {
  const { all, own } = promoted.settings;
  const returned = new Map([...all].filter(([key, value]) => {
    const wasCapped = key === MIN_ISR &&
      Number(home.all.get(key)) > promoted.partitions[0].replicas.length;
    return own.has(key) && value !== home.all.get(key) && !wasCapped;
  }));
  return { all: returned, own: new Set(returned.keys()) };
}

function addressOf({ cluster }: Admin): string {
  return formatAddress(cluster.settings.bootstrap[0]);
}
