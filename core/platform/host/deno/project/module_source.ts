// The files of a Node project as ES modules, which is all that Deno's load hook accepts.

import { initSync, parse as parseCommonJs } from "cjs-module-lexer";
import { closestFile } from "./resolver.ts";
import { compile } from "./compile.ts";

const { readFileSync } = process.getBuiltinModule("node:fs");
const { createRequire, isBuiltin } = process
  .getBuiltinModule("node:module");

/** The variables that a CommonJS file has, as expressions. */
function commonJsNames(
  path: string,
): Record<"require" | "__dirname" | "__filename", string> {
  const __filename = JSON.stringify(path);
  return {
    require:
      `process.getBuiltinModule("node:module").createRequire(${__filename})`,
    __dirname: "import.meta.dirname",
    __filename,
  };
}

function requireCall(path: string): string {
  return `${commonJsNames(path).require}(${JSON.stringify(path)})`;
}

/** By the path of a package.json. */
const packageTypes = new Map<string, string | undefined>();

/** The `type` in the package.json that a file belongs to. */
export function packageTypeOf(path: string): string | undefined {
  const file = closestFile(path, "package.json");
  if (file === null) return undefined;
  if (!packageTypes.has(file)) {
    packageTypes.set(file, JSON.parse(readFileSync(file, "utf8").trim()).type);
  }
  return packageTypes.get(file);
}

/** Whether `tsc` turns the imports of a file into calls of `require`. */
export function compilesToCommonJs(path: string): boolean {
  return path.endsWith(".ts") && packageTypeOf(path) !== "module";
}

/** A module that exports the properties of the value of an expression. */
export function reexporting(
  expression: string,
  names: Iterable<string>,
  defaultExport = "all",
): string {
  const lines = [...new Set(names)].filter((name) => name !== "default").map((
    name,
    index,
  ) =>
    `const e${index} = all[${JSON.stringify(name)}]; export { e${index} as ${
      JSON.stringify(name)
    } };`
  );
  return [
    `const all = ${expression};`,
    `export default ${defaultExport};`,
    ...lines,
  ].join("\n");
}

/** Whether a file is for `require`: CommonJS, JSON or a native addon. */
export function isRequired(path: string): boolean {
  if (/\.(cjs|json|node)$/.test(path)) return true;
  return path.endsWith(".js") && packageTypeOf(path) !== "module" &&
    !hasModuleSyntax(readFileSync(path, "utf8"));
}

function hasModuleSyntax(text: string): boolean {
  if (!/\b(import|export)\b/.test(text)) return false;
  initSync();
  try {
    parseCommonJs(text);
    return false;
  } catch (error) {
    return (error as { code?: string }).code === "ERR_LEXER_ESM_SYNTAX";
  }
}

/** The exports of a CommonJS file that Node finds without running it. */
function exportedNames(entry: string): string[] {
  initSync();
  const names: string[] = [];
  const paths = new Set([entry]);
  for (const path of paths) {
    if (isBuiltin(path) || !/\.c?js$/.test(path) || !isRequired(path)) continue;
    const { exports, reexports } = parseCommonJs(readFileSync(path, "utf8"));
    names.push(...exports);
    for (const name of reexports) {
      try {
        paths.add(createRequire(path).resolve(name));
      } catch {
        // An optional dependency. If the file needs it, `require` reports that.
      }
    }
  }
  return names;
}

/** A file for `require` as compiled TypeScript sees it: with all its properties, and `esModuleInterop`. */
export function interopSource(path: string): string {
  const found = exportedNames(path);
  // Running it now would be out of order, so that is only for files that hide their names.
  const names = found.includes("__esModule")
    ? found
    : Object.keys(createRequire(path)(path) ?? {});
  return reexporting(
    requireCall(path),
    names,
    "all?.__esModule ? all.default : all",
  );
}

/** A file as Node's `import` sees it, without its types. */
export function moduleSource(path: string): string {
  if (isRequired(path)) {
    return reexporting(requireCall(path), exportedNames(path));
  }
  const text = readFileSync(path, "utf8");
  if (!/\.m?ts$/.test(path)) return text;
  const code = compile(path, text.replace(/^#!.*/, ""));
  if (!compilesToCommonJs(path)) return code;
  return Object.entries(commonJsNames(path))
    .filter(([name]) =>
      code.includes(name) &&
      !new RegExp(`\\b(const|let|var|function) ${name}\\b`).test(code)
    )
    .map(([name, value]) => `const ${name} = ${value}; `).join("") + code;
}
