// Finds the topics that keep less after a change of topic or broker settings.

import type { Admin } from "../../client/admin.ts";
import {
  changedText,
  listItems,
  ownSource,
} from "../../client/admin/legacy_alter_configs.ts";
import {
  type ConfigChanges,
  type ConfigDescription,
  ConfigResourceType,
  ConfigSource,
  type ConfigSynonym,
} from "../../client/admin/types.ts";
import { withUnit } from "../cli/expressions/setting_units.ts";
import {
  brokerKeysOf,
  describeBrokerDefaults,
  inheritedValue,
  valueAfterUnset,
  valuesOf,
} from "./inherited_configs.ts";

const KEYS = ["cleanup.policy", "retention.ms", "retention.bytes"];
/** These are read too, for the estimate. */
const SEGMENT_KEY = "segment.bytes";
const TIERED_KEY = "remote.storage.enable";

/** The limits of a topic that become stricter. */
export interface RetentionChange {
  readonly topic: string;
  readonly retentionMs: number | null;
  readonly retentionBytes: number | null;
  /** The settings afterwards, also those that stay as they are; -1 is no limit. */
  readonly after: {
    readonly retentionMs: number;
    readonly retentionBytes: number;
    readonly isCompacted: boolean;
  };
  /** Set if the change applies to only one broker. */
  readonly brokerId?: number;
  readonly startsCompaction: boolean;
  readonly wasCompacted: boolean;
  readonly isTiered: boolean;
  /** NaN if it is unknown. */
  readonly segmentBytes: number;
}

/** Effective topic configs. */
type Settings = ReadonlyMap<string, string | null | undefined>;

/** Whether a request names a setting that decides which records are kept. */
export function affectsRetention(
  { resource: { type }, changes }: ConfigChanges,
): boolean {
  const keys = type === ConfigResourceType.topic
    ? KEYS
    : type === ConfigResourceType.broker
    ? KEYS.flatMap(brokerKeysOf)
    : [];
  return changes.some(({ name }) => keys.includes(name));
}

/**
 * @param requests For topics, or for one broker entity.
 * @throws {KafkaError} If the current settings cannot be read.
 */
export async function stricterRetention(
  admin: Admin,
  requests: readonly ConfigChanges[],
): Promise<RetentionChange[]> {
  if (requests[0].resource.type === ConfigResourceType.broker) {
    return await ofBrokers(admin, requests[0]);
  }
  const topics = await describeTopics(
    admin,
    requests.map(({ resource }) => resource.name),
  );
  const defaults = new Map<string, string | null | undefined>();
  const found: RetentionChange[] = [];
  for (const [index, { resource, entries, error }] of topics.entries()) {
    if (error !== null) throw error;
    const before = new Map(entries.map(({ name, value }) => [name, value]));
    const after = new Map(before);
    for (const change of requests[index].changes) {
      const entry = entries.find(({ name }) => name === change.name);
      if (entry === undefined || !KEYS.includes(entry.name)) continue;
      const text = changedText(change, entry.value);
      if (text === null && entry.source !== ConfigSource.dynamicTopic) continue;
      if (text === null && !defaults.has(entry.name)) {
        defaults.set(entry.name, (await valueAfterUnset(admin, entry))?.value);
      }
      const value = text ?? defaults.get(entry.name);
      if (typeof value !== "string") {
        throw new Error(
          `the brokers do not report the default of ${entry.name}`,
        );
      }
      after.set(entry.name, value);
    }
    found.push(...compare(resource.name, before, after));
  }
  return found;
}

async function ofBrokers(
  admin: Admin,
  request: ConfigChanges,
): Promise<RetentionChange[]> {
  const { name } = request.resource;
  const ids = name === ""
    ? (await admin.describeCluster()).nodes.map(({ id }) => id)
    : [Number(name)];
  const defaultsOf = (values: readonly ConfigSynonym[]): Settings =>
    new Map(KEYS.map((key) => [key, inheritedValue(key, values)?.value]));
  const brokers = (await describeBrokerDefaults(admin, ids, KEYS)).map(valuesOf)
    .map((values) => ({
      before: defaultsOf(values),
      after: defaultsOf(changedValues(values, request)),
    }));
  const listed = await admin.listTopics({ includeInternal: true });
  const topics = await describeTopics(
    admin,
    listed.map(({ name }) => name).sort(),
  );
  return topics.flatMap(({ resource, entries, error }) => {
    if (error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION") return [];
    if (error !== null) throw error;
    const own = entries.filter(({ name, source }) =>
      source === ConfigSource.dynamicTopic || !KEYS.includes(name)
    ).map(({ name, value }) => [name, value] as const);
    return brokers.flatMap(({ before, after }) =>
      compare(
        resource.name,
        new Map([...before, ...own]),
        new Map([...after, ...own]),
      )
    ).slice(0, 1).map((change) =>
      name === "" ? change : { ...change, brokerId: ids[0] }
    );
  });
}

function changedValues(
  values: readonly ConfigSynonym[],
  { resource, changes }: ConfigChanges,
): ConfigSynonym[] {
  const source = ownSource(resource);
  return [
    ...values.filter((each) =>
      each.source !== source || !changes.some(({ name }) => name === each.name)
    ),
    ...changes.map((change) => {
      const current = values.find((each) =>
        each.name === change.name && each.source >= source
      );
      return {
        name: change.name,
        source,
        value: changedText(change, current?.value),
      };
    }),
  ];
}

function describeTopics(
  admin: Admin,
  names: readonly string[],
): Promise<ConfigDescription[]> {
  return admin.describeConfigs(
    names.map((name) => ({ type: ConfigResourceType.topic, name })),
    { keys: [...KEYS, SEGMENT_KEY, TIERED_KEY], includeSynonyms: true },
  );
}

/** Empty if no limit becomes stricter. */
function compare(
  topic: string,
  before: Settings,
  after: Settings,
): RetentionChange[] {
  const hasPolicy = (settings: Settings, policy: string): boolean =>
    listItems(settings.get("cleanup.policy")).includes(policy);
  const limitOf = (settings: Settings, key: string): number => {
    const limit = Number(settings.get(key) ?? -1);
    return limit >= 0 && hasPolicy(settings, "delete") ? limit : Infinity;
  };
  const [retentionMs, retentionBytes] = ["retention.ms", "retention.bytes"].map(
    (key) =>
      limitOf(after, key) < limitOf(before, key) ? limitOf(after, key) : null,
  );
  const startsCompaction = hasPolicy(after, "compact") &&
    !hasPolicy(before, "compact");
  if (retentionMs === null && retentionBytes === null && !startsCompaction) {
    return [];
  }
  const limitAfter = (key: string): number =>
    Number.isSafeInteger(limitOf(after, key)) ? limitOf(after, key) : -1;
  return [{
    topic,
    after: {
      retentionMs: limitAfter("retention.ms"),
      retentionBytes: limitAfter("retention.bytes"),
      isCompacted: hasPolicy(after, "compact"),
    },
    retentionMs,
    retentionBytes,
    startsCompaction,
    wasCompacted: hasPolicy(before, "compact"),
    isTiered: before.get(TIERED_KEY) === "true",
    segmentBytes: Number(before.get(SEGMENT_KEY) ?? NaN),
  }];
}

/** The limits that become stricter, as settings. */
export function limitsText(
  { retentionMs, retentionBytes }: RetentionChange,
): string {
  return [
    ...retentionMs === null
      ? []
      : [`retention.ms=${durationText(retentionMs)}`],
    ...retentionBytes === null
      ? []
      : [`retention.bytes=${withUnit("retention.bytes", `${retentionBytes}`)}`],
  ].join(" with ");
}

const TIME_UNITS = [["days", 86_400_000], ["hours", 3_600_000], [
  "minutes",
  60_000,
], ["seconds", 1000]] as const;

/** Always shows a unit, because a time in seconds is a common mistake. */
function durationText(durationMs: number): string {
  const exact = withUnit("retention.ms", `${durationMs}`);
  if (exact !== `${durationMs}`) return exact;
  const unit = TIME_UNITS.find(([, sizeMs]) => durationMs >= 2 * sizeMs);
  return unit === undefined
    ? `${exact}ms`
    : `${exact} (${Math.round(durationMs / unit[1])} ${unit[0]})`;
}
