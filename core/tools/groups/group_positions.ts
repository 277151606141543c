// The positions of groups of any type: the committed offsets of consumer groups, and the
// start offsets of share groups.

import type { Admin, GroupDescription } from "../../client/admin.ts";
import type { ShareCounts } from "../../client/admin/types.ts";
import type { GroupResult } from "../../client/coordinator_calls.ts";
import type { CommittedOffset } from "../../client/group/group_offsets.ts";

/** The type of groups whose members share partitions, and commit no offsets. */
export const SHARE = "share";

export interface GroupPosition extends CommittedOffset {
  /**
   * Only for share groups, which finish records out of order: the unfinished records, or
   * `null` if the broker does not report them.
   */
  readonly lag?: number | null;
  readonly counts?: ShareCounts;
}

/**
 * The positions of groups in all their partitions, in the order of `groups`.
 *
 * @param described The same groups' descriptions, if the caller requests them anyway.
 */
export async function groupPositions(
  admin: Admin,
  groups: readonly string[],
  described?: Promise<GroupResult<GroupDescription>[]>,
): Promise<GroupResult<GroupPosition[]>[]> {
  const [committed, known] = await Promise.all([
    admin.listGroupOffsets(
      groups.map((group) => ({ group, partitions: null })),
    ),
    described,
  ]);
  const without = committed.filter(({ value }) => !value?.length).map((
    { group },
  ) => group);
  if (without.length === 0) return committed;
  const share = (known ?? await admin.describeGroups(without))
    .filter(({ value }) => value?.type === SHARE).map(({ group }) => group);
  if (share.length === 0) return committed;
  const found = new Map(
    (await admin.listShareGroupOffsets(share)).map((
      { group, error, value },
    ) => [group, {
      group,
      error,
      value: value?.map(({ startOffset, ...rest }) => ({
        ...rest,
        offset: startOffset,
        metadata: "",
      })) ?? null,
    }]),
  );
  return committed.map((each) => found.get(each.group) ?? each);
}
