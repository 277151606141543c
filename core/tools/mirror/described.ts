// Topics with their settings, and how one is created from or kept in sync with another.

import type { Admin } from "../../client/admin.ts";
import type { NewTopic } from "../../client/admin/types.ts";
import type { TopicMetadata } from "../../client/metadata.ts";
import { type Mark, markOf, settingsOf } from "./sink/mirror_calls.ts";
import { type Link } from "./link.ts";
import { replicasAt } from "./sink/producing.ts";
import {
  changeSettings,
  orThrow,
  readSettings,
  settingChanges,
  type Settings,
  TOPICS_PER_REQUEST,
} from "./topic_settings.ts";
import { knownTopic } from "../../client/topic_lookups.ts";
import { inParts } from "../../platform/base/concurrency.ts";

/** A topic of one cluster. */
export interface Described extends TopicMetadata {
  readonly settings: Settings;
}

/** A topic with the partitions and settings of another, at a link's target. */
export function newCopy(
  { target, flow }: Link,
  name: string,
  original: Described,
  usual: Settings,
  mark: Mark,
): NewTopic {
  const changes = settingChanges(flow, original.settings, {
    all: usual.all,
    own: new Set(),
  });
  const configs = [...changes, ...settingsOf(mark)].filter((
    entry,
  ): entry is [string, string] => entry[1] !== null);
  return {
    name,
    partitionCount: original.partitions.length,
    replicationFactor: replicasAt(
      target,
      flow.config["replication.factor"],
      original.partitions[0].replicas.length,
    ),
    configs: Object.fromEntries(configs),
  };
}

/** Topics as last seen in the metadata, with their current settings. */
export async function describe(
  admin: Admin,
  names: readonly string[],
): Promise<(Described | Error | null)[]> {
  const topics = names.map((name) => knownTopic(admin, name));
  const read = await readSettings(
    admin,
    names.filter((_, index) => topics[index] !== null),
  );
  return topics.map((topic) => {
    if (topic === null) return null;
    const settings = read.shift()!;
    return settings instanceof Error ? settings : { ...topic, settings };
  });
}

export async function syncSettings(
  { target, flow }: Link,
  original: Described,
  copy: Described,
): Promise<void> {
  if (copy.settings.all.size === 0) return;
  await changeSettings(
    target,
    copy.name,
    settingChanges(flow, original.settings, copy.settings),
  );
}

/** @throws The first failure, once all were tried. */
export async function copySettings(
  link: Link,
  all: readonly string[],
): Promise<void> {
  const { source, target, flow: { names } } = link;
  const failures = await inParts(
    all,
    TOPICS_PER_REQUEST,
    async (topics) => {
      const originals = await describe(source, topics);
      const copies = await describe(
        target,
        topics.map((topic) => names.copyOf(topic)),
      );
      const results = await Promise.allSettled(
        topics.map(async (_, index) => {
          const original = orThrow(originals[index]),
            copy = orThrow(copies[index]);
          if (
            original === null || copy === null ||
            markOf(copy.settings).state === "promoted"
          ) return;
          await syncSettings(link, original, copy);
        }),
      );
      return results.flatMap((each, index) =>
        each.status === "rejected"
          ? `${topics[index]}: ${each.reason.message}`
          : []
      );
    },
  );
  if (failures.length > 0) throw new Error(failures[0]);
}
