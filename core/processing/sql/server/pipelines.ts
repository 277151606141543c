// How the persistent queries of a service feed each other.

import {
  type Application,
  type Feed,
  type Pipeline,
  withFeeders,
} from "../../streams/runtime/watermarks/pipeline.ts";
import { usesEventTime } from "../../streams/runtime/watermarks/upstream.ts";
import type { TopologyPlan } from "../../streams/topology/plan.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import { sourcesOf } from "../plan/query_plan.ts";
import { groupOfQuery } from "./world.ts";

export class Pipelines {
  readonly #plans = new WeakMap<PersistentQuery, TopologyPlan>();
  #applications = new Map<string, Application>();
  /** The groups of the queries whose results wait for a watermark of other queries, and of those queries. */
  #awaited = new Set<string>();
  /** By group. A running query keeps its `Pipeline` when `update` replaces it. */
  readonly #commitListeners = new Map<string, () => Promise<void>>();

  constructor(
    private readonly serviceId: string,
    private readonly planOf: (query: PersistentQuery) => TopologyPlan,
  ) {}

  applicationOf(id: string): Application | undefined {
    return this.#applications.get(id);
  }

  /** Returns the ids of the queries that must restart, because they follow other feeders now. */
  update(all: readonly PersistentQuery[]): Set<string> {
    const queries = all.filter((query) => this.#tryPlan(query));
    const before = this.#applications;
    const feedsOf = new Map(
      queries.map((query) => [query, new Map<string, Feed>()]),
    );
    this.#applications = new Map([...feedsOf].map(([query, feeds]) => {
      const applicationId = groupOfQuery(this.serviceId, query.id);
      const pipeline: Pipeline = {
        queryId: query.id,
        feeds,
        isAwaited: () => this.#awaited.has(applicationId),
        requestCommits: () => this.#requestCommits(query.id),
        onCommitRequest: (listener) => {
          if (listener === null) this.#commitListeners.delete(applicationId);
          else this.#commitListeners.set(applicationId, listener);
        },
      };
      return [query.id, {
        applicationId,
        plan: { ...this.#plans.get(query)!, pipeline },
      }];
    }));
    const byOutput = Map.groupBy(queries, ({ sink }) => sink.topic);
    for (const [{ plan }, feeds] of feedsOf) {
      for (const { topic, time, isQueried } of sourcesOf(plan)) {
        const writers = byOutput.get(topic) ?? [];
        // The output of a terminated query is still out of order.
        if (writers.length === 0 && !isQueried) continue;
        feeds.set(topic, {
          writers: writers.map(({ id }) => this.#applications.get(id)!),
          isShared: writers.every(({ isInsert }) => isInsert),
          changesTime: time !== null ||
            writers.some(({ sink }) => sink.time !== null),
        });
      }
    }
    this.#awaited = new Set(
      queries.filter((query) =>
        holdsResults(query) && feedsOf.get(query)!.size > 0
      )
        .flatMap(({ id }) => withFeeders(this.#applications.get(id)!))
        .map(({ applicationId }) => applicationId),
    );
    return new Set(
      [...this.#applications].filter(([id, now]) =>
        before.has(id) && now.plan.subtopologies.some(usesEventTime) &&
        String(feederGroups(before.get(id)!)) !== String(feederGroups(now))
      ).map(([id]) => id),
    );
  }

  async #requestCommits(id: string): Promise<void> {
    const own = this.#applications.get(id);
    if (own === undefined) return;
    await Promise.all(
      withFeeders(own).map(({ applicationId }) =>
        this.#commitListeners.get(applicationId)?.()
      ),
    );
  }

  /** A query without a valid topology must not stop the others. It reports the error when it runs. */
  #tryPlan(query: PersistentQuery): boolean {
    try {
      if (!this.#plans.has(query)) this.#plans.set(query, this.planOf(query));
      return true;
    } catch {
      return false;
    }
  }
}

function holdsResults(
  { plan: { emitsFinal, joins } }: PersistentQuery,
): boolean {
  return emitsFinal ||
    joins.some(({ kind, within }) =>
      kind !== "INNER" && within !== null && within.graceMs !== null
    );
}

function feederGroups(application: Application): string[] {
  return withFeeders(application).slice(1).map(({ applicationId }) =>
    applicationId
  ).sort();
}
