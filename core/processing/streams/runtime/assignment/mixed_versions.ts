// During a rolling deployment, the members of a group have different topologies. The leader
// plans only its own, whose subtopologies may have other numbers and other topics.

import {
  clusterTopicName,
  type Subtopology,
  type TopologyPlan,
} from "../../topology/plan.ts";
import { matchesWhole } from "../../topology/topic_pattern.ts";
import { type TaskName, taskName } from "../task_name.ts";
import { type Place, type PlannedTask, TopicsError } from "../work_plan.ts";
import type { Party } from "./parties.ts";
import type { Placement } from "./placement.ts";
import { sourcesOf } from "./subscription.ts";

export class MixedVersions {
  readonly #plan: TopologyPlan;
  /** By the cluster name of each topic that a source names. */
  readonly #readers: ReadonlyMap<string, Subtopology>;
  /** The groups of topics that are joined. */
  readonly #joins: readonly (readonly string[])[];

  constructor(plan: TopologyPlan, applicationId: string) {
    this.#plan = plan;
    this.#readers = new Map(
      plan.subtopologies.flatMap((part) =>
        [...sourcesOf(part, plan, applicationId)].map((topic) => [topic, part])
      ),
    );
    this.#joins = plan.copartitioned.map((group) =>
      group.map((topic) => clusterTopicName(plan, applicationId, topic))
    );
  }

  /** Groups partitions into the tasks of this topology, and leaves out those that it does not read. */
  tasksOf(places: readonly Place[]): Map<TaskName, Place[]> {
    const tasks = new Map<TaskName, Place[]>();
    for (const place of places) {
      const reader = this.#readerOf(place.topic);
      if (reader === undefined) continue;
      const name = taskName(reader.id, place.partition);
      tasks.set(name, [...tasks.get(name) ?? [], place]);
    }
    return tasks;
  }

  /** Why this topology cannot process the partitions that it was assigned; `null` if it can. */
  problemWith(places: readonly Place[]): TopicsError | null {
    const unread = places.find(({ topic }) =>
      this.#readerOf(topic) === undefined
    );
    if (unread !== undefined) {
      return conflict(`${unread.topic}, which this version does not read`);
    }
    for (const inputs of this.tasksOf(places).values()) {
      const topics = inputs.map(({ topic }) => topic);
      for (const group of this.#joins) {
        const given = group.find((topic) => topics.includes(topic));
        const missing = given &&
          group.find((topic) =>
            !topics.includes(topic) &&
            this.#readerOf(topic) === this.#readerOf(given)
          );
        if (missing) {
          return conflict(
            `${given} without ${missing}, which this version joins with it`,
          );
        }
      }
    }
    return null;
  }

  /** For the leader: moves each task away from an instance that does not subscribe to its topics. */
  moveToSubscribers(
    { shares }: Placement,
    tasks: readonly PlannedTask[],
    parties: readonly Party[],
  ): void {
    for (const { name, partitions } of tasks) {
      // Members find the topics of a pattern at different times.
      const topics = partitions.map(({ topic }) => topic).filter((topic) =>
        this.#readers.has(topic)
      );
      const able = parties.filter(({ members: [{ member }] }) =>
        topics.every((topic) => member.topics.includes(topic))
      );
      if (able.length === 0 || able.length === parties.length) continue;
      const targets = able.map(({ id }) => shares.get(id)!).sort((a, b) =>
        a.active.size - b.active.size
      );
      for (const share of shares.values()) {
        if (targets.includes(share)) continue;
        share.standby.delete(name);
        if (!share.active.delete(name)) continue;
        targets[0].standby.delete(name);
        targets[0].active.add(name);
      }
    }
  }

  #readerOf(topic: string): Subtopology | undefined {
    return this.#readers.get(topic) ??
      this.#plan.subtopologies.find(({ nodes }) =>
        nodes.some((node) =>
          node.kind === "source" && node.topics instanceof RegExp &&
          matchesWhole(node.topics, topic)
        )
      );
  }
}

function conflict(assigned: string): TopicsError {
  return new TopicsError(
    `The group's leader runs another version of the topology, and assigned ${assigned}: ` +
      "stop all instances of the old version, then start the new version",
  );
}
