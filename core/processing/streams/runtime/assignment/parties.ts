// The instances behind a group's members: a Kafka Streams instance has one member per
// thread.

import { decodeBase64Url, encodeHex } from "../../../../platform/base/bytes.ts";
import type { HostPartitions, TaskAssignment } from "./group_messages.ts";
import type { StreamsMember } from "./member_shares.ts";
import type { Placement } from "./placement.ts";
import type { TaskName } from "../task_name.ts";
import type { WorkPlan } from "../work_plan.ts";

/** An instance with its members. */
export interface Party {
  readonly id: string;
  readonly members: StreamsMember[];
}

/** Groups members by instance, with the instances in Java's UUID order. */
export function partiesOf(members: readonly StreamsMember[]): Party[] {
  const byId = new Map<string, StreamsMember[]>();
  for (const each of members) {
    const list = byId.get(each.info.processId);
    if (list === undefined) byId.set(each.info.processId, [each]);
    else list.push(each);
  }
  return [...byId].map(([id, list]) => ({
    id,
    members: list.sort((a, b) =>
      a.member.memberId < b.member.memberId ? -1 : 1
    ),
    order: orderOf(id),
  })).sort((a, b) => a.order < b.order ? -1 : 1);
}

/** Sorts as two signed halves do. */
function orderOf(processId: string): string {
  const bytes = decodeBase64Url(processId);
  bytes[0] ^= 0x80;
  bytes[8] ^= 0x80;
  return encodeHex(bytes);
}

/** The host at which the state of each partition can be queried. */
export function hostsOf(
  parties: readonly Party[],
  { shares }: Placement,
  { tasks }: WorkPlan,
): Pick<TaskAssignment, "hosts" | "standbyHosts"> {
  const hosts: HostPartitions[] = [];
  const standbyHosts: HostPartitions[] = [];
  for (const { id, members } of parties) {
    const match = /^(.+):(\d+)$/.exec(members[0].info.endpoint);
    if (match === null) continue;
    const address = { host: match[1], port: Number(match[2]) };
    const share = shares.get(id)!;
    const partitionsOf = (names: ReadonlySet<TaskName>) =>
      tasks.filter(({ name }) => names.has(name))
        .flatMap(({ partitions }) => partitions);
    hosts.push({ ...address, partitions: partitionsOf(share.active) });
    standbyHosts.push({ ...address, partitions: partitionsOf(share.standby) });
  }
  return { hosts, standbyHosts };
}
