// Which subtopologies need a watermark, and the topics that it is computed from.

import {
  clusterTopicName,
  type StoreKind,
  type Subtopology,
} from "../../topology/plan.ts";
import { topicsOf } from "../work_plan.ts";
import { type Application, lookupTablesOf } from "./pipeline.ts";
import type { Input } from "./progress.ts";

const TIMED_STORES: readonly StoreKind[] = ["window", "session", "versioned"];

/** The partitions through which records reach a subtopology. */
export interface Upstream {
  /** The application's own subtopologies that read `sources` and `stages`. */
  readonly feeders: ReadonlySet<number>;
  /** The partitions whose times limit the watermark. */
  readonly sources: readonly Input[];
  /** The topics in between, in the order in which records pass them. */
  readonly stages: readonly (readonly Input[])[];
  /** The subtopology's own partitions at the end of those paths. */
  readonly inputs: readonly Input[];
  /** A topic whose partition count was not known, with the group that reads it. */
  readonly missing: Omit<Input, "partition"> | null;
}

/** Whether results depend on the watermark. Otherwise it only expires a table's history, which can wait. */
export function hasWindows({ stores }: Subtopology): boolean {
  return stores.some(({ of }) => TIMED_STORES.includes(of));
}

export function usesEventTime(part: Subtopology): boolean {
  return hasWindows(part) || part.stores.some(({ of }) => of === "history");
}

/**
 * Finds the subtopologies that depend on event time, and whose records can overtake each other.
 *
 * @param counts The partition counts of the cluster's topics, as far as they are known.
 * @param kept The subtopologies whose tasks already depend on a watermark.
 */
export function upstreamsOf(
  own: Application,
  counts: ReadonlyMap<string, number>,
  kept: readonly number[] = [],
): Map<number, Upstream> {
  const upstreams = new Map<number, Upstream>();
  for (const part of own.plan.subtopologies.filter(usesEventTime)) {
    const paths = new Paths(own, part, counts);
    const topics = timedTopicsOf(part, counts);
    const fed = topics.filter((topic) => isFed(own, topic));
    for (const topic of fed) paths.addInput(topic, true);
    const isOnePath = topics.length === 1 && paths.isSingle;
    if (fed.length === 0 || isOnePath && !kept.includes(part.id)) continue;
    upstreams.set(part.id, paths);
  }
  return upstreams;
}

/** The partitions through which rows reach the tables that a subtopology looks up by time. All are stages. */
export function tableUpstreamOf(
  own: Application,
  part: Subtopology,
  counts: ReadonlyMap<string, number>,
): Upstream {
  const paths = new Paths(own, part, counts);
  for (const { topic } of lookupTablesOf(part)) paths.addInput(topic, false);
  return paths;
}

/** A lookup's result has the time of the stream's record, so the table's time does not matter. */
function timedTopicsOf(
  part: Subtopology,
  counts: ReadonlyMap<string, number>,
): string[] {
  const tables = lookupTablesOf(part).map(({ topic }) => topic);
  return topicsOf(part, counts).filter((topic) => !tables.includes(topic));
}

function isFed({ plan }: Application, topic: string): boolean {
  return plan.repartitions.has(topic) ||
    (plan.pipeline?.feeds.has(topic) ?? false);
}

/** Follows topics back through their writers. */
class Paths implements Upstream {
  readonly feeders = new Set<number>();
  readonly sources: Input[] = [];
  readonly stages: Input[][] = [];
  readonly inputs: Input[] = [];
  missing: Upstream["missing"] = null;
  /** Whether all records come from one partition, and stay in their order. */
  isSingle = true;
  readonly #own: Application;
  readonly #counts: ReadonlyMap<string, number>;
  /** A foreign-key join forms a cycle, and so can queries. */
  readonly #visited: Set<string>;

  constructor(
    own: Application,
    part: Subtopology,
    counts: ReadonlyMap<string, number>,
  ) {
    this.#own = own;
    this.#counts = counts;
    this.#visited = new Set([`${own.applicationId} ${part.id}`]);
  }

  /** @param isTimed Whether the times of upstream records say something about those of the input. */
  addInput(topic: string, isTimed: boolean): void {
    this.#visitWriters(this.#own, topic, isTimed);
    this.inputs.push(...this.#placesOf(this.#own, topic));
  }

  #visitWriters(reader: Application, topic: string, isTimed: boolean): void {
    if (!isFed(reader, topic)) return;
    const feed = reader.plan.pipeline?.feeds.get(topic);
    const writers = (feed?.writers ?? [reader]).flatMap((application) =>
      application.plan.subtopologies
        .filter(({ nodes }) =>
          nodes.some((node) => node.kind === "sink" && node.topic === topic)
        )
        .map((part) => ({ application, part }))
    );
    if (writers.length !== 1 || feed?.isShared) this.isSingle = false;
    for (const { application, part } of writers) {
      this.#visit(application, part, isTimed && !feed?.changesTime);
    }
  }

  #visit(application: Application, part: Subtopology, isTimed: boolean): void {
    const { applicationId, plan } = application,
      key = `${applicationId} ${part.id}`;
    if (this.#visited.has(key)) return;
    this.#visited.add(key);
    if (applicationId === this.#own.applicationId) this.feeders.add(part.id);
    const topics = timedTopicsOf(part, this.#counts);
    for (const topic of topics) this.#visitWriters(application, topic, isTimed);
    for (const topic of topics) {
      const places = this.#placesOf(application, topic);
      const feed = plan.pipeline?.feeds.get(topic),
        hasWriters = isFed(application, topic);
      if (topics.length !== 1 || places.length !== 1) this.isSingle = false;
      if (hasWriters || !isTimed) this.stages.push(places);
      if (isTimed && (!hasWriters || feed?.isShared || feed?.changesTime)) {
        this.sources.push(...places);
      }
    }
  }

  #placesOf(
    { plan, applicationId: group }: Application,
    name: string,
  ): Input[] {
    const topic = clusterTopicName(plan, group, name);
    const length = this.#counts.get(topic) ?? 0;
    if (length === 0) this.missing = { group, topic };
    return Array.from(
      { length },
      (_, partition) => ({ group, topic, partition }),
    );
  }
}
