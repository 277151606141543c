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

type Serdes = Readonly<Record<"key" | "value", Serde<unknown>>>;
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
    serdes: Serdes,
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

/**
 * For a test, which writes the topics that the topology only reads.
 *
 * @param writers The test's own serdes, by topic.
 */
export async function prepareInputs(
  plan: TopologyPlan,
  writers: ReadonlyMap<string, Serdes>,
): Promise<void> {
  const inputs = [...writers];
  for (const node of plan.subtopologies.flatMap(({ nodes }) => nodes)) {
    if (node.kind !== "source") continue;
    const { topics } = node;
    const names = topics instanceof RegExp
      ? [...writers.keys()].filter((name) => matchesWhole(topics, name))
      : topics.filter((name) => !plan.repartitions.has(name));
    for (const name of names) inputs.push([name, node]);
  }
  for (const [topic, serdes] of inputs) {
    for (const part of PARTS) {
      try {
        await serdes[part]?.prepare?.(topic, part);
      } catch {
        // The test may never write with this serde. If it does, `encode` fails.
      }
    }
  }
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
