// The processes of a flow, which may select different topics and groups, as two teams do.
//
// The flow's group assigns each shard to one process. For every other selection, one process
// works on that shard as a guest. If several selections have the same topic, the first to
// claim it in the state store mirrors it, for as long as that selection has a process.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { murmur2 } from "../../platform/base/murmur2.ts";
import { hasName } from "../inventory/read_errors.ts";
import type { Flow } from "./flows.ts";
import type { FlowClients } from "./clients.ts";

const SELECTION_SUFFIX = /-selection-([0-9a-f]+)$/;

export interface Member {
  readonly id: string;
  readonly selection: string;
  /** Empty during a rebalance. */
  readonly shards: readonly number[];
}

/** A short id for the topics and groups that a flow selects. */
export function selectionOf({ config }: Flow): string {
  const patterns =
    (["topics", "topics.exclude", "groups", "groups.exclude"] as const).map((
      key,
    ) => config[key].toSorted());
  return (murmur2(
    encodeUtf8(JSON.stringify([patterns, config["mirror.all"]])),
  ) >>> 0).toString(16);
}

/** The client id by which a member shows its selection to the other members. */
export function memberClientId(flow: Flow): string {
  return `${flow.target.client.get("client.id")}-selection-${
    selectionOf(flow)
  }`;
}

/** The flow's processes; `null` if the target rejects the request. */
export async function readMembers(
  { target, flow }: FlowClients,
): Promise<Member[] | null> {
  const [{ value, error }] = await target.describeGroups([flow.names.group]);
  if (hasName(error, "GROUP_ID_NOT_FOUND")) return [];
  return value?.members.map(({ memberId, clientId, partitions }) => ({
    id: memberId,
    selection: SELECTION_SUFFIX.exec(clientId)?.[1] ?? "",
    shards: partitions.map(({ partition }) => partition),
  })) ?? null;
}

/** The shards on which a member works as a guest. */
export function guestShards(
  members: readonly Member[],
  memberId: string,
): number[] {
  const own = members.find(({ id }) => id === memberId)?.selection;
  const peers = members.filter(({ selection }) => selection === own).map((
    { id },
  ) => id).sort();
  return members
    .flatMap(({ selection, shards }) => selection === own ? [] : shards)
    .filter((shard) => peers[shard % peers.length] === memberId);
}
