// Creates a topic from another, and keeps its settings in sync.

import type { NewTopic } from "../../client/admin/types.ts";
import {
  type MirrorState,
  mirrorStateOf,
  settingsOf,
} from "./sink/mirror_calls.ts";
import type { FlowClients } from "./clients.ts";
import { replicasAt } from "./sink/producing.ts";
import {
  changeTopicSettings,
  settingChanges,
  targetTopicOf,
} from "./topic_settings.ts";
import { inParts } from "../../platform/base/concurrency.ts";
import { GIB } from "../../platform/base/units.ts";
import {
  describe,
  type Described,
  readSettings,
  TOPICS_PER_REQUEST,
} from "../inventory/topics.ts";
import { NO_SETTINGS, type Settings } from "../inventory/settings.ts";
import type { Stage } from "./direction.ts";
import { orThrow } from "../inventory/read_errors.ts";

export function replicaCountOf({ partitions }: Described): number {
  return partitions[0].replicas.length;
}

/** The replication factor for `newCopy`; `undefined` for the target's default. */
export function copyReplicas(
  { target, flow }: FlowClients,
  name: string,
  original: Described,
): Promise<number | undefined> {
  const requested = flow.config["replication.factor"];
  return replicasAt(target, name, requested, replicaCountOf(original));
}

/** A topic with the partitions and settings of another, on the clients' target. */
export function newCopy(
  { flow }: FlowClients,
  { name, replicationFactor }: Pick<NewTopic, "name" | "replicationFactor">,
  original: Described,
  usual: Settings,
  mirrorState: MirrorState,
): NewTopic {
  const changes = settingChanges(flow, original.settings, {
    settings: usual,
    replicationFactor: replicationFactor ?? 1,
    stage: stageOf(mirrorState),
    isNew: true,
  });
  const configs = [...changes, ...settingsOf(mirrorState)].filter((
    entry,
  ): entry is [string, string] => entry[1] !== null);
  return {
    name,
    partitionCount: original.partitions.length,
    replicationFactor,
    configs: Object.fromEntries(configs),
  };
}

export function stageOf({ state }: MirrorState): Stage {
  return state === "none" ? "translated" : "exact";
}

/** The target's topic defaults, as the state topic inherits them; Kafka's for that topic's own settings. */
export async function targetDefaults(
  { target, flow }: FlowClients,
): Promise<Settings> {
  const { all, own, builtIn } = orThrow(
    (await readSettings(target, [flow.names.stateTopic]))[0],
  );
  if (all.size === 0) return NO_SETTINGS;
  const defaults = new Map(all).set("cleanup.policy", "delete");
  if (own.has("segment.bytes")) defaults.set("segment.bytes", String(GIB));
  return { all: defaults, own: new Set(), builtIn };
}

export async function syncSettings(
  { target, flow }: FlowClients,
  original: Settings,
  copy: Described,
  stage: Stage,
  isEmpty = false,
): Promise<void> {
  if (copy.settings.all.size === 0) return;
  await changeTopicSettings(
    target,
    copy.name,
    settingChanges(flow, original, { ...targetTopicOf(copy, stage), isEmpty }),
  );
}

/** @throws The first failure, once all were tried. */
export async function copySettings(
  clients: FlowClients,
  all: readonly string[],
): Promise<void> {
  const { source, target, flow: { names } } = clients;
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
          if (original === null || copy === null) return;
          const stored = mirrorStateOf(copy.settings);
          if (stored.state === "promoted") return;
          await syncSettings(clients, original.settings, copy, stageOf(stored));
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
