// Which subtopologies need a watermark, and the topics that it is computed from.

import {
  clusterTopicName,
  type StoreKind,
  type Subtopology,
  type TopologyPlan,
} from "../../topology/plan.ts";
import { type Place, topicsOf } from "../work_plan.ts";

const TIMED_STORES: readonly StoreKind[] = ["window", "session", "versioned"];

/** The partitions through which records reach a subtopology's repartition topics. */
export interface Upstream {
  /** The subtopologies that read `sources` and `stages`. */
  readonly feeders: ReadonlySet<number>;
  /** Partitions of the application's input topics. */
  readonly sources: readonly Place[];
  /** The repartition topics in between, in the order in which records pass them. */
  readonly stages: readonly (readonly Place[])[];
  /** The partitions of the subtopology's own repartition topics. */
  readonly inputs: readonly Place[];
  /** False if the partition count of a topic was not known. */
  readonly isComplete: boolean;
}

/**
 * Finds the subtopologies that depend on event time, and whose records can overtake each other.
 *
 * @param counts The partition counts of the cluster's topics, as far as they are known.
 * @param kept The subtopologies whose tasks already depend on a watermark.
 */
export function upstreamsOf(
  plan: TopologyPlan,
  applicationId: string,
  counts: ReadonlyMap<string, number>,
  kept: readonly number[] = [],
): Map<number, Upstream> {
  const isInternal = (topic: string): boolean => plan.repartitions.has(topic);
  const placesOf = (name: string): Place[] => {
    const topic = clusterTopicName(plan, applicationId, name);
    const length = counts.get(topic) ?? 0;
    return Array.from({ length }, (_, partition) => ({ topic, partition }));
  };
  const writersOf = (topic: string): Subtopology[] =>
    plan.subtopologies.filter(({ nodes }) =>
      nodes.some((node) => node.kind === "sink" && node.topic === topic)
    );
  const upstreams = new Map<number, Upstream>();
  for (const part of plan.subtopologies) {
    if (!part.stores.some(({ of }) => TIMED_STORES.includes(of))) continue;
    const feeders = new Set<number>();
    const topics: string[] = [];
    const visit = (reader: Subtopology): void => {
      const internal = topicsOf(reader, counts).filter(isInternal);
      for (const writer of internal.flatMap(writersOf)) {
        // A foreign-key join forms a cycle.
        if (writer === part || feeders.has(writer.id)) continue;
        feeders.add(writer.id);
        visit(writer);
        topics.push(...topicsOf(writer, counts));
      }
    };
    visit(part);
    const own = topicsOf(part, counts);
    const isOnePath = own.length === 1 &&
      topics.length === feeders.size &&
      topics.every((topic) => placesOf(topic).length === 1);
    if (feeders.size === 0 || isOnePath && !kept.includes(part.id)) continue;
    upstreams.set(part.id, {
      feeders,
      sources: topics.filter((topic) => !isInternal(topic)).flatMap(placesOf),
      stages: topics.filter(isInternal).map(placesOf),
      isComplete: [...topics, ...own].every((topic) =>
        placesOf(topic).length > 0
      ),
      inputs: own.filter(isInternal).flatMap(placesOf),
    });
  }
  return upstreams;
}
