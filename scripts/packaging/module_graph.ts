// Divides a bundle into its source modules again, and finds which ones refer to which.
//
// The bundler gives each top-level name one meaning in the whole file, and starts each
// module with a comment. It wraps a module that is imported dynamically, and all that this
// one imports, in a function that runs at the first import.

import { type AnyNode, parse } from "acorn";

export interface Module {
  readonly path: string;
  /** Whether its code only declares names, so that it can be evaluated at any time. */
  readonly isDeferrable: boolean;
  /** The code, interrupted by its dynamic imports. */
  readonly pieces: (string | DynamicImport)[];
  /** The modules whose names it uses outside of dynamic imports. */
  readonly needs: Set<Module>;
}

export interface DynamicImport {
  /** Runs the module, and evaluates to its exports. */
  readonly expression: string;
  readonly needs: Set<Module>;
}

/** The names in each piece of code. */
type Uses = Map<Module | DynamicImport, Set<string>>;

type Edit = [start: number, end: number, replacement: string | DynamicImport];

/** Stands for `import.meta`, which evaluated code cannot use. */
export const IMPORT_META = "__kqMeta";

const WRAPPER = /^var [\w$]+ = (__esm|__commonJS)\(\{/;
const DYNAMIC_IMPORT =
  /^Promise\.resolve\(\)\.then\(\(\) => (\(init_[\w$]+\(\), [\w$]+\)|__toESM\(require_[\w$]+\(\)(, 1)?\))\)$/;
const NUMBER_ASSIGNMENT = /^([A-Z][A-Z\d_]+) = ((?:\de|[-+*<.\d ])+);$/;
const HEADING = /^\/\/ (\S+)\n/;

/** The modules of a bundle, in its order. The first is the bundler's own helpers. */
export function modulesOf(bundle: string): Module[] {
  const modules: Module[] = [];
  const owners = new Map<string, Module>();
  const uses: Uses = new Map();
  for (const { code, statements } of sectionsOf(bundle)) {
    const module: Module = {
      path: HEADING.exec(code)?.[1] ?? "",
      isDeferrable: statements.some(({ start, end }) =>
        WRAPPER.test(code.slice(start, end))
      ),
      pieces: [],
      needs: new Set(),
    };
    modules.push(module);
    uses.set(module, new Set());
    const numbers = hasConstantFunctions(module)
      ? numberConstantsOf(statements, code)
      : new Map();
    for (const statement of statements) {
      for (const name of declaredNames(statement)) owners.set(name, module);
      append(module, statement, code, uses, numbers);
    }
  }
  for (const [{ needs }, names] of uses) {
    for (const name of names) {
      if (owners.has(name)) needs.add(owners.get(name)!);
    }
  }
  return modules;
}

/** These modules, and all that they need. */
export function closureOf(modules: Iterable<Module>): Set<Module> {
  const all = new Set(modules);
  for (const { needs } of all) for (const each of needs) all.add(each);
  return all;
}

/** Parses each module alone, because the parser's time grows with the square of the names in one scope. */
function* sectionsOf(
  bundle: string,
): Generator<{ code: string; statements: AnyNode[] }> {
  const parts = bundle.split(/(?<=\n)(?=\/\/ \S+\n)/);
  let code = "";
  for (const [at, part] of parts.entries()) {
    code += part;
    try {
      const { body } = parse(code, {
        ecmaVersion: "latest",
        sourceType: "module",
      });
      yield { code, statements: body };
      code = "";
    } catch (error) {
      // A line of a template may look like a heading. The module then continues in the next part.
      if (at === parts.length - 1) throw error;
    }
  }
}

/** Without destructuring, which the bundler leaves only in modules that it does not wrap. */
function declaredNames(node: AnyNode): string[] {
  if (node.type === "VariableDeclaration") {
    return node.declarations.flatMap(declaredNames);
  }
  return "id" in node && node.id?.type === "Identifier" ? [node.id.name] : [];
}

/** The statement of a wrapper that gives a constant its value. */
interface NumberConstant {
  readonly start: number;
  readonly end: number;
  readonly value: string;
}

/** A wrapper's constants that are plain numbers, by name. Only constants have names in capitals. */
function numberConstantsOf(
  statements: readonly AnyNode[],
  code: string,
): Map<string, NumberConstant> {
  let nodes = statements.filter(({ start, end }) =>
    WRAPPER.test(code.slice(start, end))
  );
  while (nodes.length > 0 && nodes[0].type !== "BlockStatement") {
    nodes = nodes.flatMap(childrenOf);
  }
  return new Map(
    nodes.flatMap(childrenOf).flatMap(({ start, end }) => {
      const [, name, value] = NUMBER_ASSIGNMENT.exec(code.slice(start, end)) ??
        [];
      return name === undefined ? [] : [[name, { start, end, value }]];
    }),
  );
}

/** The bundler turns each constant into a variable, which V8 reads at every use. This undoes that for numbers. */
function constantEdits(
  statement: AnyNode,
  numbers: ReadonlyMap<string, NumberConstant>,
): Edit[] {
  const { start, end } = statement;
  const names = declaredNames(statement);
  if (names.some((name) => numbers.has(name))) {
    const declarations = names.map((name) =>
      numbers.has(name)
        ? `const ${name} = ${numbers.get(name)!.value};`
        : `var ${name};`
    );
    return [[start, end, declarations.join(" ")]];
  }
  return [...numbers.values()].filter((each) =>
    start <= each.start && each.end <= end
  )
    .map((each) => [each.start, each.end, ""]);
}

/** Adds a statement's code to its module, and its names to `uses`. */
function append(
  module: Module,
  statement: AnyNode,
  code: string,
  uses: Uses,
  numbers: ReadonlyMap<string, NumberConstant>,
): void {
  const edits = constantEdits(statement, numbers);
  const visit = (node: AnyNode, names: Set<string>): void => {
    const { start, end } = node;
    if (node.type === "Identifier") {
      names.add(node.name);
      return;
    } else if (node.type === "MetaProperty") {
      if (node.meta.name === "import") edits.push([start, end, IMPORT_META]);
      return;
    } else if (node.type === "TemplateElement") {
      // Its white space must stay.
      edits.push([start, end, code.slice(start, end)]);
    } else if (node.type === "CallExpression") {
      const expression = DYNAMIC_IMPORT.exec(code.slice(start, end))?.[1];
      if (expression !== undefined) {
        const dynamic: DynamicImport = { expression, needs: new Set() };
        uses.set(dynamic, names = new Set());
        edits.push([end - 1 - expression.length, end - 1, dynamic]);
      }
    } else if (node.type === "Property" && isWrapper(node)) {
      // V8 compiles a function in parentheses at once, so the code cache includes it.
      edits.push([start, node.value.start, "init: (function"], [end, end, ")"]);
    }
    for (const child of childrenOf(node)) visit(child, names);
  };
  const isWrapper = ({ start }: AnyNode): boolean =>
    code.startsWith(`__esm({\n  "`, start - `__esm({\n  `.length);
  visit(statement, uses.get(module)!);
  if (
    statement.type === "FunctionDeclaration" && hasConstantFunctions(module)
  ) {
    // Next to an `eval`, V8 assumes that every name but a `const` may change, and checks it at each call.
    const { start, end, id } = statement;
    edits.push(
      [start, start, `const ${id!.name} = `],
      [id!.start, id!.end, ""],
      [end, end, ";"],
    );
  }
  edits.sort(([a], [b]) => a - b).push([statement.end, statement.end, "\n"]);
  let at = statement.start;
  for (const [start, end, replacement] of edits) {
    module.pieces.push(compact(code.slice(at, start)), replacement);
    at = end;
  }
}

/** TypeScript never assigns to a function, and a deferrable module calls none before its declaration. */
function hasConstantFunctions({ path, isDeferrable }: Module): boolean {
  return isDeferrable && path.endsWith(".ts");
}

/** Removes indentation and documentation comments from code that has no template text. */
function compact(code: string): string {
  return code.replaceAll(/\n +/g, "\n").replaceAll(/\n\/\*\*[^]*?\*\//g, "\n");
}

/** Without the names of properties, which refer to no variable. */
function childrenOf(node: AnyNode): AnyNode[] {
  const hasName = "computed" in node && !node.computed;
  const children: AnyNode[] = [];
  for (const field in node) {
    if (hasName && (field === "key" || field === "property")) continue;
    const value = Reflect.get(node, field);
    if (typeof value !== "object") continue;
    if (Array.isArray(value)) {
      for (const each of value) if (each !== null) children.push(each);
    } else if (value?.type !== undefined) children.push(value);
  }
  return children;
}
