// Which instance has the state of which partitions. Members route interactive queries by it.

import type { StreamsGroupHeartbeatResponse } from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import { type ConfiguredTopology, fingerprint } from "./configure_topology.ts";
import type { StreamsMember } from "./streams_member.ts";
import { type TaskIds, taskListsOf } from "./tasks.ts";
import { inputTopicsOf } from "./topology.ts";

type Entry = NonNullable<
  StreamsGroupHeartbeatResponse["partitionsByUserEndpoint"]
>[number];

export interface Endpoints {
  /**
   * Members send it back, and get the entries only if it has changed. It is a hash,
   * because a counter would start over on the next coordinator and repeat old values.
   */
  readonly epoch: number;
  readonly entries: Entry[];
}

export function endpointsOf(
  members: Iterable<StreamsMember>,
  configured: ConfiguredTopology,
): Endpoints {
  const entries: Entry[] = [];
  for (const { userEndpoint, assigned } of members) {
    if (userEndpoint === null) continue;
    const { activeTasks, standbyTasks, warmupTasks } = taskListsOf(assigned);
    entries.push({
      userEndpoint,
      activePartitions: inputPartitionsOf(activeTasks, configured),
      standbyPartitions: inputPartitionsOf(
        [...standbyTasks, ...warmupTasks],
        configured,
      ),
    });
  }
  return {
    epoch: entries.length === 0 ? 0 : 1 + fingerprint(entries, 28),
    entries,
  };
}

/** The partitions that tasks consume. A topic may have fewer partitions than its subtopology has tasks. */
export function inputPartitionsOf(
  tasks: readonly TaskIds[],
  { subtopologies, partitionCounts }: ConfiguredTopology,
): Entry["activePartitions"] {
  return tasks.flatMap(({ subtopologyId, partitions }) => {
    const subtopology = subtopologies.get(subtopologyId);
    if (subtopology === undefined) return [];
    return inputTopicsOf(subtopology).map((topic) => ({
      topic,
      partitions: partitions.filter((each) =>
        each < partitionCounts.get(topic)!
      ),
    }));
  }).filter(({ partitions }) => partitions.length > 0);
}
