// Calls the asynchronous hooks of a topology's serdes, so that the engine never waits.

import type { Serde } from "../serde.ts";
import {
  changelogName,
  clusterTopicName,
  type SourceNode,
  type TopologyPlan,
} from "./plan.ts";
import { matchesWhole } from "./topic_pattern.ts";

const PARTS = ["key", "value"] as const;

type Encoded = Readonly<Record<"key" | "value", Uint8Array | null>>;

/** Prepares the decoding of input records; `null` if there is nothing to wait for. */
export type DecodePreparer = (
  topic: string,
  records: readonly Encoded[],
) => Promise<unknown> | null;

/**
 * Awaits `Serde.prepare` for every sink with a fixed topic, and for every store.
 *
 * @returns The prepared serdes that have `refresh`.
 */
export async function prepareSerdes(
  plan: TopologyPlan,
  applicationId: string,
): Promise<Serde<unknown>[]> {
  const prepared = new Set<Serde<unknown>>();
  const prepare = async (
    topic: string,
    serdes: Readonly<Record<"key" | "value", Serde<unknown>>>,
  ): Promise<void> => {
    for (const part of PARTS) {
      await serdes[part]?.prepare?.(topic, part);
      if (serdes[part]?.refresh) prepared.add(serdes[part]);
    }
  };
  for (const { nodes, stores } of plan.subtopologies) {
    for (const node of nodes) {
      if (node.kind !== "sink" || typeof node.topic !== "string") continue;
      await prepare(clusterTopicName(plan, applicationId, node.topic), node);
    }
    for (const store of stores) {
      await prepare(changelogName(applicationId, store), store);
    }
  }
  for (const { store, topic } of plan.globalTables) await prepare(topic, store);
  return [...prepared];
}

/** Returns a function that calls `Serde.prepareDecode` of a topic's source. */
export function decodePreparer(
  plan: TopologyPlan,
  applicationId: string,
): DecodePreparer {
  const sources = [
    ...plan.subtopologies.flatMap(({ nodes }) => nodes),
    ...plan.globalTables.map(({ source }) => source),
  ].filter((node): node is SourceNode =>
    node.kind === "source" && PARTS.some((part) => node[part]?.prepareDecode)
  );
  return (topic, records) => {
    const source = sources.find(({ topics }) =>
      topics instanceof RegExp
        ? matchesWhole(topics, topic)
        : topics.some((name) =>
          clusterTopicName(plan, applicationId, name) === topic
        )
    );
    if (source === undefined) return null;
    return Promise.all(PARTS.map((part) =>
      source[part].prepareDecode?.(
        records.map((record) => record[part]).filter((bytes) => bytes !== null),
        topic,
      )
    ));
  };
}
