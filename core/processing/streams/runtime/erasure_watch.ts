// Notices `kq topic erase` in the topics of an application.
//
// A state records how many erasures had finished in its inputs and changelogs before it was restored.
// If the cluster counts more, the state is emptied and restored again from the erased changelogs.

import type { Cluster } from "../../../client/cluster.ts";
import {
  describeErasures,
  ERASURE_POLL_MS,
  Erasures,
} from "../../../client/erasures.ts";
import { ignore } from "../../../platform/base/ignore.ts";
import { MetadataKey } from "../task/event_times.ts";
import type { Subtopology, TopologyPlan } from "../topology/plan.ts";
import { changelogTopicOf, sourcesOf } from "./assignment/subscription.ts";
import { partsOf, type TaskName } from "./task_name.ts";

/** The metadata of a committed offset has at most 4,096 characters by default. */
const OUTPUT_KEYS_BYTES_MAX = 1024;

/** The keys in a task's commits from which `kq topic erase` learns of the application and its outputs. */
export function erasureKeysOf(part: Subtopology, plan: TopologyPlan): string[] {
  const outputs = new Set(
    part.nodes.flatMap((node) =>
      node.kind === "sink" && typeof node.topic === "string" &&
        !plan.repartitions.has(node.topic)
        ? [MetadataKey.writes + node.topic]
        : []
    ),
  );
  let leftBytes = OUTPUT_KEYS_BYTES_MAX;
  return [
    MetadataKey.followsErasures,
    ...outputs.values().filter((key) => (leftBytes -= key.length) >= 0),
  ];
}

export class ErasureWatch {
  readonly #cluster: Cluster;
  /** The inputs and changelogs, by subtopology. */
  readonly #topics: ReadonlyMap<number, readonly string[]>;
  readonly #globalTopics: readonly string[];
  #latest = new Erasures([]);
  #handledCount = 0;
  #dueMs = 0;

  constructor(cluster: Cluster, plan: TopologyPlan, applicationId: string) {
    this.#cluster = cluster;
    this.#globalTopics = plan.globalTables.map(({ topic }) => topic);
    this.#topics = new Map(plan.subtopologies.map((part) => [part.id, [
      ...sourcesOf(part, plan, applicationId),
      ...part.stores.flatMap(({ changelog }) =>
        changelog ? changelogTopicOf(changelog, plan, applicationId) : []
      ),
    ]]));
  }

  /** Whether `count` and `globalCount` may have changed since the last `markHandled`. */
  get hasNews(): boolean {
    return this.#latest.finishedCount() !== this.#handledCount;
  }

  /** The finished erasures in the topics of the global tables. */
  get globalCount(): number {
    return this.#latest.finishedCount(this.#globalTopics);
  }

  /** The finished erasures in the inputs and changelogs of a task. */
  count(task: TaskName): number {
    const { subtopology, partition } = partsOf(task);
    return this.#latest.finishedCount(
      this.#topics.get(subtopology) ?? [],
      partition,
    );
  }

  markHandled(): void {
    this.#handledCount = this.#latest.finishedCount();
  }

  /** @param inputs Topics that the plan does not name, because a pattern matches them. */
  async refresh(inputs: readonly string[]): Promise<void> {
    const topics = new Set([
      ...this.#topics.values().flatMap((each) => each),
      ...this.#globalTopics,
      ...inputs,
      ...this.#latest.partitions.map(({ topic }) => topic),
    ]);
    const erasures = await describeErasures(this.#cluster, [...topics], {
      isCached: true,
    });
    // Another broker may not know of the last erasure yet.
    if (erasures.finishedCount() >= this.#latest.finishedCount()) {
      this.#latest = erasures;
    }
  }

  /** Refreshes in the background, when it is time. The consumer reports an outage. */
  run(nowMs: number, inputs: () => readonly string[]): void {
    if (nowMs < this.#dueMs) return;
    this.#dueMs = Infinity;
    this.refresh(inputs()).catch(ignore)
      .then(() => this.#dueMs = nowMs + ERASURE_POLL_MS);
  }
}
