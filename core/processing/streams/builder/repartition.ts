// Sending records through a repartition topic, so that those with the same key meet in
// one task.

import { partitionForKey } from "../../../platform/base/murmur2.ts";
import { passThrough, withoutNullKeys } from "../operators/stateless.ts";
import { isWindowedSerde } from "../serdes.ts";
import type { SinkNode } from "../topology/plan.ts";
import { REPARTITION_CONFIG } from "../topology/store_plans.ts";
import { type AnySerde, checkName, type Graph, GraphNode } from "./graph.ts";

const SUFFIX = "-repartition";
/** Names made of a node's number, whose own nodes are numbered, too. */
const NUMBERED = /^KSTREAM.*-[0-9]{10}$/;

/** What a repartition topic needs beside its name. */
export interface RepartitionOptions {
  readonly key?: AnySerde;
  readonly value?: AnySerde;
  readonly partition?: SinkNode["partition"];
  readonly partitions?: number;
  /** Whether it may be merged with an equal one. */
  readonly canMerge?: boolean;
}

/** The step of a repartition topic; it is named after the source that reads it. */
export class RepartitionNode extends GraphNode {
  readonly topic: string;
  readonly options: RepartitionOptions;

  constructor(
    graph: Graph,
    names: { topic: string; sink: string; filter: string; source: string },
    options: RepartitionOptions,
  ) {
    super(names.source, (topology, parents) => {
      const { topic } = names;
      const serdes = graph.serdesOf(names.sink, options.key, options.value);
      topology.addRepartition({
        topic,
        partitions: options.partitions ?? null,
        config: REPARTITION_CONFIG,
      });
      topology.addProcessor(
        names.filter,
        this.dropsNullKeys ? withoutNullKeys() : passThrough(),
        parents,
      );
      topology.addSink(names.sink, topic, [names.filter], {
        ...serdes,
        partition: options.partition ?? null,
      });
      topology.addSource(names.source, topic, serdes);
    });
    this.topic = names.topic;
    this.options = options;
  }

  /** Left and outer joins downstream need records without a key too. */
  dropsNullKeys = false;
}

/**
 * Creates the step, without adding it.
 *
 * @param base The name from which its topic name is derived.
 */
export function makeRepartition(
  graph: Graph,
  base: string,
  options: RepartitionOptions,
): RepartitionNode {
  const topic = checkName(base.endsWith(SUFFIX) ? base : base + SUFFIX);
  const numbered = {
    sink: graph.numbered("KSTREAM-SINK-"),
    filter: graph.numbered("KSTREAM-FILTER-"),
    source: graph.numbered("KSTREAM-SOURCE-"),
  };
  const names = NUMBERED.test(base) ? numbered : {
    sink: `${topic}-sink`,
    filter: `${topic}-filter`,
    source: `${topic}-source`,
  };
  return new RepartitionNode(graph, { topic, ...names }, options);
}

/**
 * The default partitioner for a program's own topics: windowed keys go to the partition
 * of the plain key, and other keys by the hash of all their bytes.
 */
export function partitionOf(key: AnySerde): SinkNode["partition"] {
  if (!isWindowedSerde(key)) return null;
  return (windowed, _value, count) =>
    partitionForKey(key.inner.encode(windowed.key, ""), count);
}
