// Splits a stream: each record goes to the first branch whose test is true.

import type { Branches, Fn, KStream, Named } from "../api.ts";
import { branch, passThrough } from "../operators/stateless.ts";
import { TopologyError } from "../topology/topology_error.ts";
import type { BuilderContext } from "./context.ts";
import { checkName, processorNode } from "./graph.ts";
import type { Any, StreamPart } from "./parts.ts";

type AnyStream = KStream<Any, Any>;

const WHOLE_NUMBER = /^(0|[1-9][0-9]*)$/;

export function addBranches<B extends string>(
  context: BuilderContext,
  { repartition: _, ...part }: StreamPart,
  branches: Branches<Any, Any, B>,
  options: Named,
): Record<B, AnyStream> {
  const { graph } = context;
  const entries = Object.entries(branches) as [B, Branches<Any, Any, B>[B]][];
  const numeric = entries.find(([branch]) => WHOLE_NUMBER.test(branch));
  if (numeric !== undefined) {
    throw new TopologyError(
      `split: a branch cannot be called ${numeric[0]}: JavaScript moves such ` +
        "names to the front, and the first test that is true decides",
    );
  }
  const name = graph.named(options.name, "KSTREAM-BRANCH-");
  const tests = entries.filter(([_, test]) => test !== "rest")
    .map(([branch, test]) => ({
      child: name + branch,
      test: test as Fn<Any, Any, boolean>,
    }));
  const rest = entries.find(([_, test]) => test === "rest");
  if (rest !== undefined) {
    tests.push({ child: name + rest[0], test: () => true });
  }
  const splitter = processorNode(name, branch(tests));
  graph.add([part.node], splitter);
  const streams = entries.map(([branch]): [B, AnyStream] => {
    const child = checkName(name + branch);
    graph.numbered("");
    const node = processorNode(child, passThrough());
    graph.add([splitter], node);
    return [
      branch,
      context.stream({ ...part, name: child, node }),
    ];
  });
  return Object.fromEntries(streams) as Record<B, AnyStream>;
}
