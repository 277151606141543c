// Finds the topics that `kq backup restore` has started and not finished.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import { ifAvailable } from "./replica_status.ts";

/** A restore with translated offsets keeps its labels in the offsets of this group. */
export const LABEL_GROUP = "kq-restore";

const LIST_TIMEOUT_MS = 3000;

/** The snapshot that a topic's label names; `undefined` if no restore wrote the label. */
export function snapshotIdOf(label: string | undefined): string | undefined {
  return /^backup:[^:]*:(\d{8}T.*|tiered-.*)$/.exec(label ?? "")?.[1];
}

/** The flag of `kq backup restore` that selects a snapshot; `null` for tiered storage. */
export function selectingFlag(snapshotId: string): string | null {
  const [, id, untilMs] = /^(\d[^@]*)(?:@(\d+))?$/.exec(snapshotId) ?? [];
  return untilMs ? `--until ${untilMs}` : id ? `--backup-id ${id}` : null;
}

/** One line for each backup that is partly restored. What the principal may not see is left out. */
export async function unfinishedRestores(
  admin: Admin,
  topics: readonly string[],
): Promise<string[]> {
  const labels = new Map<string, string>();
  const resources = topics.map((name) => ({
    type: ConfigResourceType.topic,
    name,
  }));
  const [described, groups] = await Promise.all([
    ifAvailable(admin.describeConfigs(resources, { keys: ["mirror.source"] })),
    // Other checks report brokers and group coordinators that are offline.
    admin.listGroups({ timeoutMs: LIST_TIMEOUT_MS }).catch(() => []),
  ]);
  for (const { resource, entries } of described) {
    labels.set(
      resource.name,
      entries.find(({ name }) => name === "mirror.source")?.value ?? "",
    );
  }
  if (groups.some(({ group }) => group === LABEL_GROUP)) {
    const [{ value }] = await admin.listGroupOffsets([{
      group: LABEL_GROUP,
      partitions: null,
    }]);
    for (const { topic, metadata } of value ?? []) labels.set(topic, metadata);
  }
  return describeUnfinishedRestores(
    [...labels].map(([topic, label]) => [topic, snapshotIdOf(label)]),
  );
}

/** One line for each snapshot. Topics without one are left out. */
export function describeUnfinishedRestores(
  topics: readonly (readonly [name: string, snapshotId: string | undefined])[],
): string[] {
  return [...Map.groupBy(topics, ([, id]) => id)].flatMap(([id, own]) =>
    id === undefined ? [] : [
      `the restore of backup ${id} is unfinished, so records are missing from ${
        own.slice(0, 3).map(([name]) => name).join(", ")
      }${own.length > 3 ? ` and ${own.length - 3} more topics` : ""}`,
    ]
  );
}

export const RESTORE_FIX =
  "wait for kq backup restore, or run it again to resume";
