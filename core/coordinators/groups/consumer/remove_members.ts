// Removes members from a KIP-848 consumer group. If only classic protocol members remain, the
// group is downgraded to a classic group, where the migration policy and `group.max.size` allow it.
//
// The caller appends `removalRecords` to the shard, and then calls `rebalanceIfDowngraded`.

import { ClassicGroup } from "../classic/classic_group.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { Now } from "../../shards/shard_content.ts";
import type { GroupShard } from "../group_content.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import { type ConsumerSettings, mayMigrate } from "./consumer_settings.ts";
import { decideRemoval } from "./decide_removal.ts";
import { canDowngrade, downgradeRecords } from "./migrate.ts";

/** The records that remove members, and either downgrade the group or advance its epoch. */
export function removalRecords(
  settings: ConsumerSettings,
  group: ConsumerGroup,
  leavingIds: ReadonlySet<string>,
  { wallMs }: Now,
): CoordinatorRecord[] {
  const view = settings.view();
  return shouldDowngrade(settings, group, leavingIds)
    ? downgradeRecords(group, leavingIds, { view, wallMs })
    : decideRemoval(group, leavingIds, view);
}

/** Whether the group becomes a classic one once these members have left. */
export function shouldDowngrade(
  settings: ConsumerSettings,
  group: ConsumerGroup,
  leavingIds: ReadonlySet<string>,
): boolean {
  const remainingCount = group.members.size - leavingIds.size;
  return mayMigrate(settings, "downgrade") && canDowngrade(group, leavingIds) &&
    remainingCount <= settings.config()["group.max.size"];
}

/** If the removal has made the group a classic one, starts its sessions and a rebalance. */
export function rebalanceIfDowngraded(
  settings: ConsumerSettings,
  shard: GroupShard,
  groupId: string,
): void {
  const group = shard.state.groups.get(groupId);
  if (group instanceof ClassicGroup) {
    settings.beginClassic(shard, group, { mustRebalance: true });
  }
}
