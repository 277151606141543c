// kq streams describe

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import { loadProgram } from "./_program.ts";

export default command({
  details: `
    FILE is a TypeScript or JavaScript module whose default export is a topology. Its internal
    topics match those of Kafka Streams for the same operators.`,
  args: [{ name: "FILE", doc: "The application" }],
  flags: outputFlags,
  permissions: null,
  examples: [
    "kq streams describe words.ts",
    "kq streams describe words.ts -o json",
  ],
  run: async (context, { flags, args }) => {
    const { topology } = await loadProgram(context, args[0]);
    const { subtopologies, globalTables, repartitions } = topology.plan;
    if (flags.output === "table" || flags.output === "wide") {
      return await context.out.text(topology.describe());
    }
    await printDocument(context.out, flags.output, {
      subtopologies: subtopologies.map(({ id, nodes, stores }) => ({
        id,
        nodes: nodes.map((node) => ({
          name: node.name,
          kind: node.kind,
          ...node.kind === "source"
            ? { topics: String(node.topics).split(",") }
            : { parents: [...node.parents] },
        })),
        stores: stores.map(({ name, of, changelog }) => ({
          name,
          kind: of,
          changelog: changelog?.topic ?? null,
        })),
      })),
      globalTables: globalTables.map(({ topic, store }) => ({
        topic,
        store: store.name,
      })),
      repartitionTopics: [...repartitions.keys()],
    });
  },
});
