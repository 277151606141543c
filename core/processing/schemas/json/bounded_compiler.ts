// Bounds the work of compiling a JSON Schema. The size of its text does not: ajv compiles a subschema
// again for each `$ref` to one that encloses it, and some keywords need quadratic time.

import type { Ajv, CodeKeywordDefinition, KeywordCxt } from "ajv";
import { stepLimit } from "../errors.ts";
import { JSON_COMPILE_STEPS_MAX } from "../limits.ts";

/** Makes `ajv` count the steps of each keyword before it generates the code. */
export function boundCompiler(ajv: Ajv): void {
  const spend = stepLimit(
    JSON_COMPILE_STEPS_MAX,
    `compiling it takes more than ${JSON_COMPILE_STEPS_MAX} steps; share repeated subschemas with $ref`,
  );
  for (const keyword of Object.keys(ajv.RULES.all)) {
    const definition = ajv.getKeyword(keyword) as CodeKeywordDefinition;
    const { code } = definition;
    if (code === undefined) continue;
    definition.code = (context, ruleType) => {
      if (!context.it.schemaEnv.root.meta) spend(stepsOf(context));
      renderSubschemasEarly(context);
      code(context, ruleType);
    };
  }
}

/** The private members of ajv's code generator. */
interface CodeTree {
  readonly opts: object;
  readonly _currNode: { readonly nodes: { render(opts: object): string }[] };
}

/** Replaces the tree of each finished subschema's code with its text, which is far smaller. */
function renderSubschemasEarly(context: KeywordCxt): void {
  const tree = context.gen as unknown as CodeTree;
  const subschema = context.subschema.bind(context);
  context.subschema = (...args) => {
    const { nodes } = tree._currNode;
    const start = nodes.length;
    const result = subschema(...args);
    if (tree._currNode.nodes !== nodes) return result;
    const text = nodes.splice(start).map((each) => each.render(tree.opts)).join(
      "",
    );
    nodes.push({ render: () => text });
    return result;
  };
}

function stepsOf({ keyword, schema }: KeywordCxt): number {
  if (
    typeof schema !== "object" || schema === null ||
    /^(const|enum|required)$/.test(keyword)
  ) return 1;
  const members = Object.values(schema);
  if (keyword === "patternProperties") {
    return members.length * (1 + members.length / 100);
  }
  // The error of each name in a list of dependencies repeats the list.
  return members.reduce<number>(
    (sum, each) =>
      sum +
      (keyword.startsWith("depend") && Array.isArray(each)
        ? each.length * (1 + `${each}`.length / 200)
        : 1),
    0,
  );
}

/** ajv copies a function's declarations of patterns and `$ref` targets for each one that it adds. */
export function useLinearDeclarations({ scope }: Ajv): void {
  const declare = scope.scopeRefs.bind(scope);
  // ajv uses the result only as text.
  scope.scopeRefs = (scopeName, values = {}) =>
    Object.entries(values).flatMap(([prefix, names]) =>
      [...names?.values() ?? []].map((name) =>
        declare(scopeName, { [prefix]: new Set([name]) })
      )
    ).join("") as never;
}
