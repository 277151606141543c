// Finds the topics that `kq backup restore` has begun and not finished.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";

/** A restore with translated offsets keeps its labels in the offsets of this group. */
export const LABEL_GROUP = "kq-restore";

const LIST_TIMEOUT_MS = 3000;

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
    admin.describeConfigs(resources, { keys: ["mirror.source"] }),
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
  const sourceOf = (topic: string) =>
    /^backup:[^:]*:(\d{8}T.*|tiered-.*)$/.exec(labels.get(topic)!)?.[1];
  return [...Map.groupBy(labels.keys(), sourceOf)].flatMap(([source, names]) =>
    source === undefined ? [] : [
      `the restore of backup ${source} is unfinished, so records are missing from ${
        names.slice(0, 3).join(", ")
      }${names.length > 3 ? ` and ${names.length - 3} more topics` : ""}`,
    ]
  );
}

export const RESTORE_FIX =
  "wait for kq backup restore, or run it again to resume";
