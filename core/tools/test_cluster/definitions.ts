// What a test cluster creates before it is ready: the `topics` option and the `apply` file.

import { type Definition, parseDefinition } from "../apply/definition.ts";
import { textOf } from "../cli/read_text.ts";
import type { Host } from "../../platform/host/host.ts";
import type { BrokerOptions } from "./types.ts";

/** @throws {ConfigError} For the first error. */
export async function definitionsOf(
  { host }: { readonly host: Host },
  { apply, topics = [] }: BrokerOptions,
): Promise<Definition[]> {
  const definitions: Definition[] = [];
  if (apply !== undefined) {
    const text = textOf(host.readFile(apply), apply);
    definitions.push(await parseDefinition(text, apply));
  }
  if (topics.length > 0) {
    const list = topics.map((topic) =>
      JSON.stringify(typeof topic === "string" ? { name: topic } : topic)
    );
    // One topic per line, so that an error's line is the topic's position in the list.
    const text = `{"topics": [${list.join(",\n")}]}`;
    definitions.push(await parseDefinition(text, "topics"));
  }
  return definitions;
}
