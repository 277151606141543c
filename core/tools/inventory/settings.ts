// Reads the effective settings of topics and groups.

import { MANAGED_TOPIC_SETTINGS } from "../../broker/features/managed_settings.ts";
import { ConfigResourceType, ConfigSource } from "../../client/admin/types.ts";
import type { Admin } from "../../client/admin.ts";
import { formatAddress } from "../../platform/rpc/client.ts";
import { isDenied } from "./read_errors.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

export interface Settings {
  /** The effective settings, except sensitive ones; empty if the cluster is too old to report them. */
  readonly all: ReadonlyMap<string, string>;
  /** The settings that are set on the topic or group itself. */
  readonly own: ReadonlySet<string>;
  /** The names of the settings that neither the resource nor a broker sets. */
  readonly builtIn?: ReadonlySet<string>;
}

export const NO_SETTINGS: Settings = { all: new Map(), own: new Set() };

/** Reassignments set and remove these. */
export const THROTTLE_SETTING = /\.replication\.throttled\.replicas$/;

const OWN_SOURCES = {
  topic: ConfigSource.dynamicTopic,
  group: ConfigSource.group,
} as const;

/** True for a topic setting that reassignments or a broker feature set and remove. */
export function isManagedSetting(name: string): boolean {
  return THROTTLE_SETTING.test(name) || MANAGED_TOPIC_SETTINGS.has(name);
}

/** The values that are not inherited; `null` is a sensitive value. */
export function ownSettings(
  { all, own }: Settings,
): Map<string, string | null> {
  return new Map([...own].map((key) => [key, all.get(key) ?? null]));
}

/** In one request, and in the order of the names. */
export async function describeSettings(
  admin: Admin,
  kind: "topic" | "group",
  names: readonly string[],
): Promise<(Settings | Error)[]> {
  const described = await admin.describeConfigs(
    names.map((name) => ({ type: ConfigResourceType[kind], name })),
  );
  return described.map(({ resource, error, entries }) => {
    if (error !== null) {
      // A broker's error names neither the resource nor the permission.
      const address = formatAddress(admin.cluster.settings.bootstrap[0]);
      const reason = isDenied(error)
        ? "this user needs the permission DescribeConfigs on it"
        : error.message;
      return new KafkaError(
        error.errorName,
        `cannot read the settings of ${kind} ${
          JSON.stringify(resource.name)
        }: ${reason} (at ${address})`,
        { cause: error },
      );
    }
    const all = new Map<string, string>(), own = new Set<string>();
    for (const { name, value, source } of entries) {
      if (value !== null) all.set(name, value);
      if (source === OWN_SOURCES[kind]) own.add(name);
    }
    const builtIn = new Set(
      entries.filter(({ source }) => source === ConfigSource.default)
        .map(({ name }) => name),
    );
    return { all, own, builtIn };
  });
}
