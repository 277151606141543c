// Topic settings, and which of them a mirror topic gets.

import type { Admin } from "../../client/admin.ts";
import { ConfigResourceType, ConfigSource } from "../../client/admin/types.ts";
import { isUnsupported } from "../../client/client_error.ts";
import { isTieredSetting } from "../../platform/config/topic/topic_config_tiered.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import type { Flow } from "./flows.ts";
import { explained } from "./topic_errors.ts";
import { inParts } from "../../platform/base/concurrency.ts";

export const TOPICS_PER_REQUEST = 50;
const MAX_BYTES = "max.message.bytes";
/** The default for releases that do not report it. */
const OLD_MAX_BYTES = 1_000_012;

export interface Settings {
  /** The effective settings; empty if the cluster is too old to report them. */
  readonly all: ReadonlyMap<string, string>;
  /** The settings that are set on the topic itself. */
  readonly own: ReadonlySet<string>;
}

export const NO_SETTINGS: Settings = { all: new Map(), own: new Set() };

/** In the order of the names. */
export function readSettings(
  admin: Admin,
  names: readonly string[],
): Promise<(Settings | Error)[]> {
  return inParts(names, TOPICS_PER_REQUEST, async (slice) => {
    const resources = slice.map((name) => ({
      type: ConfigResourceType.topic,
      name,
    }));
    const described = await admin.describeConfigs(resources).catch((error) => {
      if (!isUnsupported(error)) throw error;
      return slice.map(() => ({ error: null, entries: [] }));
    });
    return described.map(({ error, entries }, index) => {
      if (error !== null && !isUnsupported(error)) {
        return explained(
          error,
          `cannot read the settings of ${slice[index]} at ${addressOf(admin)}`,
        );
      }
      const all = new Map<string, string>(), own = new Set<string>();
      for (const { name, value, source } of entries) {
        if (value !== null) all.set(name, value);
        if (source === ConfigSource.dynamicTopic) own.add(name);
      }
      return { all, own };
    });
  });
}

export function orThrow<T>(result: T | Error): T {
  if (result instanceof Error) throw result;
  return result;
}

/** `null` deletes a setting. */
export async function changeSettings(
  admin: Admin,
  name: string,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  if (changes.size === 0) return;
  const [{ error }] = await admin.incrementalAlterConfigs([{
    resource: { type: ConfigResourceType.topic, name },
    changes: [...changes].map(([name, value]) => ({
      name,
      value,
      operation: value === null ? "delete" : "set",
    })),
  }]);
  if (error !== null) {
    throw explained(
      error,
      `cannot change the settings of ${name} at ${addressOf(admin)}`,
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
  const limitOf = ({ all }: Settings, key: string): number => {
    const value = Number(all.get(key));
    return value < 0 ? Infinity : value;
  };
  if (!copy.all.get("cleanup.policy")?.includes("delete")) return undefined;
  return ["retention.ms", "retention.bytes"].find((key) =>
    !original.own.has(key) && limitOf(copy, key) < limitOf(original, key)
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

/** The source's settings that a mirror topic lacks, among those that the target knows. */
export function settingChanges(
  flow: Flow,
  original: Settings,
  copy: Settings,
): Map<string, string | null> {
  const changes = new Map<string, string | null>();
  const takesDefaults = flow.config["use.defaults.from"] === "source";
  for (const [key, value] of original.all) {
    const isKnown = copy.all.size === 0
      ? key === "cleanup.policy" || key.startsWith("retention.")
      : copy.all.has(key);
    if (!isKnown || !flow.names.choosesSetting(key)) continue;
    if (isTieredSetting(key)) continue;
    if (key === MAX_BYTES) {
      // Never lowered: the source may hold larger batches from before.
      if (Number(value) > maxBatchBytes(copy)) changes.set(key, value);
    } else if (original.own.has(key) || takesDefaults) {
      if (!copy.own.has(key) || copy.all.get(key) !== value) {
        changes.set(key, value);
      }
    } else if (copy.own.has(key)) changes.set(key, null);
  }
  return changes;
}

function addressOf({ cluster }: Admin): string {
  return formatAddress(cluster.settings.bootstrap[0]);
}
