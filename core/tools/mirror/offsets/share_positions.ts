// Where share groups stand at a cutover. Apache Kafka reports the start offset from before
// the last acknowledgement, so workers that resumed there would repeat their last jobs.
//
// Source: KIP-932, "ReadShareGroupState"; observed of Kafka 4.4.

import type { Admin } from "../../../client/admin.ts";
import { knownTopic } from "../../../client/topic_lookups.ts";
import { DeliveryState } from "../../../coordinators/share/state_batch.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  readShareGroupStateRequest,
  readShareGroupStateResponse,
} from "../../../platform/wire/kafka/messages/read_share_group_state.ts";
import type { GroupOffset } from "../../inventory/groups.ts";
import { mapAtOnce } from "../clients.ts";
import { canKeepOffsets } from "../sink/mirror_calls.ts";
import { groupKey } from "./groups.ts";

const FIND_COORDINATOR = exchange(
  findCoordinatorRequest,
  findCoordinatorResponse,
);
const READ_STATE = exchange(
  readShareGroupStateRequest,
  readShareGroupStateResponse,
);
const SHARE_KEY_TYPE = 2;
const COMPLETE_STATES: readonly number[] = [
  DeliveryState.ACKNOWLEDGED,
  DeliveryState.ARCHIVED,
];

interface Position extends GroupOffset {
  /** The records that a share group has yet to acknowledge, if the cluster reports that. */
  readonly backlog?: number | null;
}

interface ShareState {
  readonly startOffset: number;
  readonly stateBatches: readonly {
    readonly firstOffset: number;
    readonly lastOffset: number;
    readonly deliveryState: number;
  }[];
}

/** The first offset that is neither acknowledged nor archived. */
export function firstPendingOffset(
  { startOffset, stateBatches }: ShareState,
): number {
  let offset = startOffset;
  for (
    const batch of stateBatches.toSorted((a, b) =>
      a.firstOffset - b.firstOffset
    )
  ) {
    if (batch.lastOffset < offset) continue;
    if (
      batch.firstOffset > offset ||
      !COMPLETE_STATES.includes(batch.deliveryState)
    ) break;
    offset = batch.lastOffset + 1;
  }
  return offset;
}

/** The same offsets, with those of share groups at their first pending record. */
export async function withSharePositions(
  admin: Admin,
  offsets: readonly GroupOffset[],
): Promise<readonly Position[]> {
  const groups = new Set(
    offsets.filter(({ isShare }) => isShare).map(({ group }) => group),
  );
  if (groups.size === 0) return offsets;
  const isKq = await canKeepOffsets(admin);
  const described = new Map(
    (await admin.listShareGroupOffsets([...groups])).flatMap((
      { group, value },
    ) =>
      (value ?? []).map((each) => [groupKey({ ...each, group }), each] as const)
    ),
  );
  return await mapAtOnce(offsets, async (each): Promise<Position> => {
    const share = described.get(groupKey(each));
    if (share === undefined) return each;
    const state = isKq ? null : await readState(admin, each, share.leaderEpoch);
    return {
      ...each,
      backlog: share.lag,
      offset: state === null ? each.offset : firstPendingOffset(state),
    };
  });
}

/**
 * @param leaderEpoch The epoch that the share coordinator has stored, so that it changes nothing.
 * @returns `null` if the request fails, as it does without ClusterAction. The start offset skips no record.
 */
async function readState(
  admin: Admin,
  { group, topic, partition }: GroupOffset,
  leaderEpoch: number,
): Promise<ShareState | null> {
  const { cluster } = admin, options = { deadlineMs: cluster.deadline() };
  const topicId = knownTopic(admin, topic)?.topicId;
  if (topicId === undefined) return null;
  try {
    const { coordinators: [coordinator] } = await cluster.callAny(
      FIND_COORDINATOR,
      {
        keyType: SHARE_KEY_TYPE,
        coordinatorKeys: [`${group}:${topicId}:${partition}`],
      },
      options,
    );
    if (coordinator.errorCode !== ErrorCode.NONE) return null;
    const { results: [{ partitions: [state] }] } = await cluster.callNode(
      coordinator.nodeId,
      READ_STATE,
      {
        groupId: group,
        topics: [{ topicId, partitions: [{ partition, leaderEpoch }] }],
      },
      options,
    );
    return state.errorCode === ErrorCode.NONE && state.startOffset >= 0
      ? state
      : null;
  } catch (error) {
    if (error instanceof KafkaError) return null;
    throw error;
  }
}
