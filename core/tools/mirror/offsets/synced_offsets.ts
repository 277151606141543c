// The group offsets that a mirror last committed on the target. They distinguish a group that was
// rewound on the source from a group that has read further on the target, also after a restart.

import type { GroupOffset } from "../../inventory/groups.ts";
import type { Entry, StateStore } from "../state_store.ts";
import type { Checkpoint } from "./mm2_records.ts";
import type { Point } from "./offset_map.ts";

function syncedOffsets(
  store: StateStore,
  topic: string,
  group: string,
): Record<number, Point | undefined> {
  return JSON.parse(
    store.slots(`groups ${topic}`).get(encodeURIComponent(group)) ?? "{}",
  );
}

/** Whether a group has moved back on the source, and has not moved on the target. */
export function isRewound(
  store: StateStore,
  { topic, partition, group, offset }: Omit<GroupOffset, "metadata">,
  targetOffset: number,
): boolean {
  const synced = syncedOffsets(store, topic, group)[partition];
  return synced !== undefined && offset < synced[0] &&
    targetOffset === synced[1];
}

/** The state store's entries for one topic's commits. They also delete the groups that no longer exist. */
export function syncedEntries(
  store: StateStore,
  topic: string,
  commits: readonly Checkpoint[],
  isDeleted: (group: string) => boolean,
): Entry[] {
  const keyOf = (group: string): string =>
    `groups ${topic}#${encodeURIComponent(group)}`;
  const entries = [...store.slots(`groups ${topic}`).keys()].map(
    decodeURIComponent,
  ).filter(isDeleted).map((group): Entry => [keyOf(group), null]);
  for (const [group, own] of Map.groupBy(commits, ({ group }) => group)) {
    const offsets = syncedOffsets(store, topic, group);
    for (const { partition, upstream, downstream } of own) {
      offsets[partition] = [upstream, downstream];
    }
    entries.push([keyOf(group), JSON.stringify(offsets)]);
  }
  return entries;
}
