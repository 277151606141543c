// Kafka 0.10.0 forgets a group when its last member leaves, but keeps its offsets. A
// group with offsets is reported as empty, as in every later release.
//
// Source: Kafka protocol guide, "DescribeGroups"; observed: Kafka 0.10.0.1 and 0.10.2.2.

import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { joinGroupRequest } from "../../platform/wire/kafka/messages/join_group.ts";
import type { GroupDescription } from "./types.ts";
import type { Cluster } from "../cluster.ts";
import type { CoordinatorResult } from "../coordinator_calls.ts";
import { sendOffsetFetch } from "../group/group_offsets.ts";

/** This version came with the release that keeps empty groups. */
const JOIN_VERSION_MIN = 1;

type Result = CoordinatorResult<GroupDescription>;

/** A coordinator's results, plus the groups for which it has only offsets. */
export async function withForgotten(
  cluster: Cluster,
  results: readonly Result[],
  call: { readonly nodeId: number; readonly deadlineMs: number },
): Promise<readonly Result[]> {
  const connection = await cluster.connectionTo(call.nodeId, call);
  const missing = results.filter(({ errorCode }) =>
    errorCode === ErrorCode.GROUP_ID_NOT_FOUND
  );
  const forgets = connection.versionOf(joinGroupRequest) < JOIN_VERSION_MIN;
  if (missing.length === 0 || !forgets) return results;
  const offsets = await sendOffsetFetch(
    cluster,
    missing.map(({ group }) => ({ group, partitions: null })),
    { ...call, requireStable: false },
  );
  const known = new Set(
    offsets.filter(({ value }) => value.some(({ offset }) => offset >= 0))
      .map(({ group }) => group),
  );
  return results.map((reply) =>
    known.has(reply.group)
      ? {
        group: reply.group,
        errorCode: 0,
        value: {
          ...reply.value,
          state: "Empty",
          protocolType: "consumer",
          members: [],
        },
      }
      : reply
  );
}
