// The members of a streams group, with the partitions that their tasks read.

import type { StreamsGroupDescribeResponse } from "../../platform/wire/kafka/messages/streams_group_describe.ts";
import type { Cluster } from "../cluster.ts";
import { describeTopics } from "./describe_topics.ts";
import type { GroupMemberDescription } from "./types.ts";

type StreamsGroup = StreamsGroupDescribeResponse["groups"][number];
type TaskIds = StreamsGroup["members"][number]["assignment"]["activeTasks"];
type Task = NonNullable<GroupMemberDescription["tasks"]>[number];

/** A task reads the partition with its number from each input topic that has one. */
export async function streamsMembers(
  cluster: Cluster,
  { topology, members }: StreamsGroup,
  options: { readonly deadlineMs: number },
): Promise<GroupMemberDescription[]> {
  if (members.length === 0) return [];
  const inputs = new Map(
    topology?.subtopologies?.map((each) => [each.subtopologyId, [
      ...each.sourceTopics,
      ...each.repartitionSourceTopics.map(({ name }) => name),
    ]]),
  );
  const merged = [...inputs.values()].filter(({ length }) => length > 1).flat();
  const described = merged.length === 0
    ? []
    : await describeTopics(cluster, merged, options);
  const counts = new Map(
    described.filter(({ error }) => error === null).map((
      { name, partitions },
    ) => [name, partitions.length]),
  );
  const tasksOf = (role: Task["role"], ids: TaskIds): Task[] =>
    ids.flatMap(({ subtopologyId, partitions }) =>
      partitions.map((partition) => ({
        task: `${subtopologyId}_${partition}`,
        role,
        partitions: (inputs.get(subtopologyId) ?? [])
          .filter((topic) => partition < (counts.get(topic) ?? Infinity))
          .map((topic) => ({ topic, partition })),
      }))
    );
  return members.map(({ assignment, userEndpoint, ...member }) => {
    const active = tasksOf("active", assignment.activeTasks);
    return {
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      partitions: active.flatMap(({ partitions }) => partitions),
      topics: null,
      epoch: member.memberEpoch,
      tasks: [
        ...active,
        ...tasksOf("standby", [
          ...assignment.standbyTasks,
          ...assignment.warmupTasks,
        ]),
      ],
      endpoint: userEndpoint && `${userEndpoint.host}:${userEndpoint.port}`,
    };
  });
}
