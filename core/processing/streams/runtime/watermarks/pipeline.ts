// Applications that read each other's output, as the queries of a SQL service do.

import type { Admin } from "../../../../client/admin.ts";
import type { Subtopology, TopologyPlan } from "../../topology/plan.ts";
import { topicsToRead } from "../assignment/subscription.ts";

export interface Application {
  readonly applicationId: string;
  readonly plan: PipelinePlan;
}

/** The plan of an application that knows its neighbors. The library does not offer this. */
export interface PipelinePlan extends TopologyPlan {
  readonly pipeline?: Pipeline;
}

export interface Pipeline {
  /** The id of its query. */
  readonly queryId: string;
  /** Its input topics that other applications write or have written. */
  readonly feeds: ReadonlyMap<string, Feed>;
  /** Whether its own results, or those of another application, wait for its commits. */
  isAwaited(): boolean;
  /** Has its instance and those of its feeders commit now, as far as they run in this process. May never resolve. */
  requestCommits(): Promise<void>;
  /** Sets the function that `requestCommits` calls for its instance; `null` removes it. */
  onCommitRequest(listener: (() => Promise<void>) | null): void;
}

export interface Feed {
  readonly writers: readonly Application[];
  /** Whether the topic also has records of other producers. */
  readonly isShared: boolean;
  /** Whether the reader gives a record another time than its writer's input had. */
  readonly changesTime: boolean;
}

/** An application, and all that feed it. */
export function withFeeders(own: Application): Application[] {
  const all = new Map([[own.applicationId, own]]);
  for (const { plan } of all.values()) {
    for (const { writers } of plan.pipeline?.feeds.values() ?? []) {
      for (const writer of writers) {
        if (!all.has(writer.applicationId)) {
          all.set(writer.applicationId, writer);
        }
      }
    }
  }
  return [...all.values()];
}

/** The id of the feeding query that has a group; `undefined` for the application's own group. */
export function feederOf(own: Application, group: string): string | undefined {
  return withFeeders(own).slice(1).find(({ applicationId }) =>
    applicationId === group
  )?.plan.pipeline?.queryId;
}

/** The partition counts of the topics that an application and its feeders read. */
export async function inputCounts(
  { cluster }: Admin,
  own: Application,
): Promise<Map<string, number>> {
  const read = withFeeders(own).flatMap<string | RegExp>((
    { plan, applicationId },
  ) => topicsToRead(plan, applicationId));
  const { topics } = await cluster.fetchMetadata(
    read.every((topic) => typeof topic === "string")
      ? [...new Set(read)]
      : null,
    { deadlineMs: cluster.deadline() },
  );
  return new Map(
    topics.map(({ name, partitions }) => [name ?? "", partitions.length]),
  );
}

/** The tables with a history, each with its topic and its stores. */
export function lookupTablesOf(
  { nodes, stores }: Subtopology,
): { topic: string; stores: readonly string[] }[] {
  const topicOf = (name: string): string => {
    const node = nodes.find((each) => each.name === name)!;
    return node.kind === "source"
      ? (node.topics as string[])[0]
      : topicOf(node.parents[0]);
  };
  return stores.filter(({ of }) => of === "history").map(({ name }) => {
    // The table comes before the join.
    const table = nodes.filter((node) => node.kind === "processor").find((
      node,
    ) => node.stores.includes(name))!;
    return { topic: topicOf(table.name), stores: table.stores };
  });
}
