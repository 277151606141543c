// The undo of setting or deleting the offsets of groups.

import type { Admin, GroupDescription } from "../../client/admin.ts";
import { inOrder } from "../../client/group/consumer_protocol.ts";
import { exactOffset } from "../../client/group/group_offsets.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import {
  type GroupPosition,
  groupPositions,
  SHARE,
} from "../groups/group_positions.ts";
import { isActive } from "../groups/groups.ts";
import { deniedGroups } from "../access/permissions.ts";
import {
  cannotRestore,
  joinUndos,
  type Undo,
  undoBy,
  undoOf,
} from "../change/undo.ts";
import { hasName } from "../inventory/read_errors.ts";
import { exactOffsetCsv } from "./offset_csv.ts";
import type { OffsetScope } from "./offset_plan.ts";

/** The subject of a change of offsets. */
export function offsetsOfGroup(group: string): string {
  return `the offsets of group ${group}`;
}

/** One scope for each group of these offsets. */
export function scopesOfOffsets(
  offsets: readonly (TopicPartition & { readonly group: string })[],
): OffsetScope[] {
  return [...Map.groupBy(offsets, ({ group }) => group)].map((
    [group, partitions],
  ) => ({ group, partitions }));
}

/**
 * Restores the current offsets with their metadata, and deletes the offsets and groups that do not exist now.
 *
 * @param isLive Whether the user allows the removal of members.
 */
export async function offsetUndo(
  admin: Admin,
  scopes: readonly OffsetScope[],
  isLive: boolean = false,
): Promise<Undo> {
  if (scopes.length === 0) return undoBy();
  const groups = scopes.map(({ group }) => group);
  const describing = admin.describeGroups(groups);
  const [described, positions, undeletable] = await Promise.all([
    describing,
    groupPositions(admin, groups, describing),
    deniedGroups(admin, "Delete", groups),
  ]);
  return joinUndos(scopes.map(({ group, partitions }, index) => {
    const { value: description, error } = described[index];
    if (error !== null && !hasName(error, "GROUP_ID_NOT_FOUND")) throw error;
    const failure = positions[index].error ??
      positions[index].value!.find((each) => each.error !== null)?.error;
    if (failure) throw failure;
    const committed = inOrder(positions[index].value!).filter(({ offset }) =>
      offset >= 0
    );
    return undoOf(
      offsetsOfGroup(group),
      groupUndo({
        group,
        description,
        committed,
        isLive,
        isOneOfMany: scopes.length > 1,
        mayDelete: !undeletable.has(group),
      }, partitions ?? committed),
    );
  }));
}

interface GroupState {
  readonly group: string;
  /** `null` if the group does not exist. */
  readonly description: GroupDescription | null;
  readonly committed: readonly GroupPosition[];
  readonly isOneOfMany: boolean;
  readonly mayDelete: boolean;
  readonly isLive: boolean;
}

function groupUndo(
  state: GroupState,
  changed: NonNullable<OffsetScope["partitions"]>,
): Undo {
  const { group, description, committed, isLive } = state;
  const isShare = description?.type === SHARE;
  const committedKeys = new Set(committed.map(partitionKey));
  const changedKeys = new Set(changed.map(partitionKey));
  const added = byTopic(
    changed.filter((each) => !committedKeys.has(partitionKey(each))),
  );
  // The offsets of a share group can be deleted only for a whole topic.
  const restored = committed.filter((each) =>
    changedKeys.has(partitionKey(each)) || (isShare && added.has(each.topic))
  );
  const deletion = deletionOf(
    state,
    [...added].map(([topic, own]) =>
      isShare ? topic : `${topic}:${own.map(({ partition }) => partition)}`
    ),
  );
  if (restored.length === 0) return deletion;
  const parts = [
    deletion,
    undoBy({
      command: "offset import",
      args: ["-", group],
      flags: {
        exact: true,
        share: isShare,
        live: isLive,
        "skip-missing": state.isOneOfMany || byTopic(restored).size > 1,
        execute: true,
      },
      input: exactOffsetCsv(
        restored.map((each) => ({ ...each, offset: exactOffset(each) })),
        // Without the column, an import keeps the metadata of an unchanged offset.
        changed.some(({ newMetadata }) => newMetadata),
      ),
    }),
  ];
  if (isShare) {
    parts.push(
      cannotRestore(
        `the acknowledgements and delivery counts of share group ${group} after its start offsets`,
      ),
    );
  }
  if (!isLive && description !== null && isActive(description)) {
    parts.push(
      cannotRestore(`the offsets of group ${group} until you stop its members`),
    );
  }
  return joinUndos(parts);
}

/** Deletes the offsets that a change adds. @param topics As `--topic` takes them. */
function deletionOf(
  { group, description, committed, mayDelete }: GroupState,
  topics: readonly string[],
): Undo {
  if (topics.length === 0) return undoBy();
  if (!mayDelete || (description !== null && isActive(description))) {
    return cannotRestore(
      `group ${group} to having no offset in ${topics.join(" ")}, because ${
        mayDelete
          ? "the group has members"
          : "this user lacks Delete on the group"
      }`,
    );
  }
  const flags = { "if-exists": true, yes: true };
  return description === null && committed.length === 0
    ? undoBy({ command: "group delete", args: [group], flags })
    : undoBy(
      ...topics.map((topic) => ({
        command: "offset delete",
        args: [group],
        flags: { topic, ...flags },
      })),
    );
}
