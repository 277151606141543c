// A broker's share of what exporters tell of a whole cluster: the partitions that it
// leads and the groups that it coordinates, so that sums over all brokers are right.

import type { TopicImage } from "../../controller/cluster_image.ts";
import type { Group } from "../../groups/group.ts";
import { only, sumOf } from "../../monitor/mbean.ts";
import type { Pace } from "../../monitor/pace.ts";
import { type Series, seriesOf } from "../../monitor/prometheus.ts";
import type { Broker } from "../broker.ts";
import type { Partition } from "../partition.ts";
import type { EndOffsets } from "./end_offsets.ts";
import { coordinatedGroups } from "./group_mbeans.ts";

/** Where a group is in one partition. */
export interface Position {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface ClusterShare {
  readonly partitions: readonly Partition[];
  /** Those whose first partition with a leader it leads; the controller has those without any. */
  readonly topics: readonly TopicImage[];
  readonly groups: readonly {
    readonly group: Group;
    readonly commitCount: number;
  }[];
  /** Each list is of one group and topic. */
  readonly positions: readonly (readonly Position[])[];
  /** `null` where nobody says where the partition ends. */
  lagOf(position: Position): number | null;
}

/** Series with a sample for each of many. */
export interface Detail {
  readonly series: readonly Series[];
  readonly subjectCount: number;
}

export async function clusterShare(
  broker: Broker,
  ends: EndOffsets,
  pace: Pace,
): Promise<ClusterShare> {
  const groups = [];
  const positions: Position[][] = [];
  const wanted = new Map<string, Set<number>>();
  for (const { group, offsets } of coordinatedGroups(broker)) {
    const { groupId } = group;
    for (const [topic, committed] of offsets.of(groupId)) {
      const indexes = wanted.get(topic) ?? new Set();
      wanted.set(topic, indexes);
      const inTopic: Position[] = [];
      for (const [partition, kept] of committed) {
        // What a client commits to say that it has no place.
        if (kept.offset < 0) continue;
        indexes.add(partition);
        inTopic.push({
          groupId,
          topic,
          partition,
          offset: Number(kept.offset),
        });
      }
      if (inTopic.length > 0) positions.push(inTopic);
    }
    groups.push({ group, commitCount: offsets.commitCountOf(groupId) });
    if (pace.isDue) await pace.rest();
  }
  await ends.refresh(wanted);
  await pace.rest();
  return {
    partitions: [...broker.partitions].filter(({ isLeader }) => isLeader),
    topics: ownTopics(broker),
    groups,
    positions,
    lagOf: ({ topic, partition, offset }) => {
      const end = ends.of(topic, partition);
      return end === null ? null : Math.max(0, end - offset);
    },
  };
}

function ownTopics({ cluster: { image }, brokerId }: Broker): TopicImage[] {
  return [...image.topics.values()].filter(({ partitions }) =>
    brokerId ===
      (partitions.find(({ leader }) => leader >= 0)?.leader ??
        image.controllerId)
  );
}

/** What both exporters tell of a group and a topic. */
export function positionSums({ lagOf }: ClusterShare) {
  type All = readonly Position[];
  return {
    offset: [
      "Sum of the committed offsets.",
      (all: All) => sumOf(all, ({ offset }) => offset),
    ],
    lag: [
      "Records not yet read, in all partitions.",
      (all: All) => sumOf(all, (each) => lagOf(each) ?? 0),
    ],
  } as const;
}

/** The details that fit, in their order, and one series that says how much did not. */
export function withinLimit(
  details: readonly Detail[],
  samplesMax: number,
): Series[] {
  let room = samplesMax;
  let leftOut = 0;
  const kept: Series[] = [];
  for (const { series, subjectCount } of details) {
    const count = series.length * subjectCount;
    if (count > room) leftOut += count;
    else {
      room -= count;
      kept.push(...series);
    }
  }
  return kept.concat(seriesOf("kq_metrics_", only(null), {
    left_out: [
      "Samples of single partitions that only ?partitions=all tells.",
      () => leftOut,
    ],
  }));
}
