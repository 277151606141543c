// One member of a streams group, which is one stream thread of an application instance.

import type { StreamsGroupMemberMetadataValue } from "../../../platform/wire/kafka/messages/streams_group_records.ts";
import type { StreamsGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import type { Member } from "../reconciliation/member.ts";

export interface StreamsMember extends Member {
  readonly topologyEpoch: number;
  /** The threads of an instance have the same process id, and share a state directory. */
  readonly processId: string;
  /** Where the instance serves interactive queries. */
  readonly userEndpoint: StreamsGroupMemberMetadataValue["userEndpoint"];
  readonly clientTags: StreamsGroupMemberMetadataValue["clientTags"];
}

export type TaskOffset = NonNullable<
  StreamsGroupHeartbeatRequest["taskOffsets"]
>[number];

/** How much local state a member has for each task, and where the changelogs end. */
export interface ReportedOffsets {
  readonly taskOffsets: TaskOffset[];
  readonly taskEndOffsets: TaskOffset[];
}

/** The value of a client tag, if the member has it. */
export function tagOf(
  { clientTags }: StreamsMember,
  name: string,
): string | undefined {
  return clientTags.find(({ key }) => key === name)?.value;
}
