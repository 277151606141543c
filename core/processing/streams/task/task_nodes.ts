// Creates a task's nodes from those of its plan, each with its children.

import { EdgeMeters } from "../metrics/task_meters.ts";
import type { SourceNode, TopologyNode } from "../topology/plan.ts";
import { type NodeHost, type NodeRun, ProcessorRun } from "./node_run.ts";
import { SinkRun } from "./sink_run.ts";

/** A source, and the nodes that it forwards its records to. */
export interface SourceRun {
  readonly node: SourceNode;
  readonly children: NodeRun[];
  readonly meters: EdgeMeters;
}

export interface TaskNodes {
  readonly sources: ReadonlyMap<string, SourceRun>;
  readonly processors: readonly ProcessorRun[];
}

/** @param nameOf Returns a topic's name on the cluster. */
export function makeNodes(
  task: NodeHost,
  nodes: readonly TopologyNode[],
  nameOf: (topic: string) => string,
): TaskNodes {
  const sources = new Map<string, SourceRun>();
  const processors = new Map<string, ProcessorRun>();
  for (const node of nodes) {
    if (node.kind === "source") {
      const meters = new EdgeMeters(task.meters, node.name, "consumed");
      sources.set(node.name, { node, children: [], meters });
      continue;
    }
    const run = node.kind === "sink"
      ? new SinkRun(task, node, nameOf)
      : new ProcessorRun(task, node);
    if (run instanceof ProcessorRun) processors.set(node.name, run);
    for (const parent of node.parents) {
      (sources.get(parent) ?? processors.get(parent)!).children.push(run);
    }
  }
  return { sources, processors: [...processors.values()] };
}
