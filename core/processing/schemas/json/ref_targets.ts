// Finds the subschema that each `$ref` of a JSON Schema points to, for the compatibility check.

import type { JsonMap } from "../exact_json.ts";

/** A parsed schema, and the files that it references by name. */
export interface Document {
  readonly json: unknown;
  readonly references: ReadonlyMap<string, unknown>;
}

/** The base URI of a schema without `$id`. It is never requested. */
const ROOT_URI = "schema:/";

/** Maps each subschema that has a `$ref` to its target, if there is one. */
export function refTargets(
  { json, references }: Document,
): Map<unknown, unknown> {
  const byUri = new Map<string, unknown>();
  const uses: { node: JsonMap; file: unknown; base: string }[] = [];
  const visit = (value: unknown, file: unknown, base: string): void => {
    if (typeof value !== "object" || value === null) return;
    const node = value as JsonMap;
    const id = node.$id ?? node.id;
    if (typeof id === "string") {
      byUri.set(resolve(id, base), node);
      base = resolve(id, base).split("#")[0];
    }
    if (typeof node.$anchor === "string") {
      byUri.set(resolve(`#${node.$anchor}`, base), node);
    }
    if (typeof node.$ref === "string") uses.push({ node, file, base });
    for (const inner of Object.values(node)) visit(inner, file, base);
  };
  visit(json, json, ROOT_URI);
  const rootUri = [...byUri].find(([, node]) => node === json)?.[0] ?? ROOT_URI;
  for (const [name, file] of references) {
    byUri.set(resolve(name, rootUri), file);
    visit(file, file, resolve(name, rootUri));
  }
  const targets = new Map<unknown, unknown>();
  for (const { node, file, base } of uses) {
    const ref = node.$ref as string;
    const [name, fragment = ""] = ref.split("#");
    const target = /^(\/|$)/.test(fragment)
      ? atPointer(name === "" ? file : references.get(name), fragment) ??
        atPointer(byUri.get(resolve(name, base)), fragment)
      : byUri.get(resolve(ref, base));
    if (target !== undefined) targets.set(node, target);
  }
  return targets;
}

function resolve(uri: string, base: string): string {
  return (URL.canParse(uri, base) ? new URL(uri, base).href : uri).replace(
    /#$/,
    "",
  );
}

function atPointer(json: unknown, pointer: string): unknown {
  return pointer.split("/").slice(1).reduce(
    (inner, step) => (inner as JsonMap | undefined)?.[decodeStep(step)],
    json,
  );
}

function decodeStep(step: string): string {
  try {
    step = decodeURIComponent(step);
  } catch {
    // A bare % stands for itself.
  }
  return step.replaceAll("~1", "/").replaceAll("~0", "~");
}
