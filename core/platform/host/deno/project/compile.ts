// Compiles a TypeScript file of a project. The runtime's compiler is fast, but ignores
// tsconfig.json. Where that makes a difference, the project's own compiler takes over.

import { warnOnce } from "../../node/warn_once.ts";
import { type EmitOptions, emitOptionsOf } from "./tsconfig.ts";

const { createRequire, stripTypeScriptTypes } = process.getBuiltinModule(
  "node:module",
);

export const RUN_ON_NODE =
  "run the project on Node, with createStreams from the npm package kq";

/** The part of the package `typescript` that is used here. */
interface Compiler {
  readonly ModuleKind: { readonly Preserve?: number; readonly ESNext: number };
  transpileModule(
    text: string,
    options: object,
  ): { readonly outputText: string };
}

// These match the output of the runtime's compiler, which has a fixed layout.
const DECORATOR = /^\s*(export (default )?)?@[\w$]|[(,] ?@[\w$]+\(/m;
const FIELD_WITHOUT_VALUE =
  /^ +(static )?(?!(return|break|continue);)[\w$]+;$/m;
const IMPORT_ASSIGNMENT = /^import [\w$]+ = require\(/m;

const IMPORTED_FILES = /(?<=^import (?!type )[^"';]*["'])[^"']+/gm;

/** The JavaScript of a TypeScript file, as an ES module. */
export function compile(path: string, text: string): string {
  const code = stripTypeScriptTypes(text, { mode: "transform" });
  const options = emitOptionsOf(path);
  const feature = unsupportedFeature(text, code, options);
  if (feature === null) return code;
  const compiler = compilerOf(path);
  if (compiler === null) {
    warnOnce(
      `${path} may behave differently here, because it uses ${feature}: ` +
        `install the package typescript (version 5 or 6) in the project, or ${RUN_ON_NODE}`,
      feature,
    );
    return code;
  }
  const { Preserve, ESNext } = compiler.ModuleKind;
  return compiler.transpileModule(text, {
    fileName: path,
    compilerOptions: {
      ...options,
      target: "es2022",
      module: Preserve ?? ESNext,
    },
  }).outputText;
}

/** What the runtime's compiler, which made `code` of `text`, treats differently from `tsc`. */
function unsupportedFeature(
  text: string,
  code: string,
  options: EmitOptions,
): string | null {
  if (/\bclass\b/.test(code)) {
    if (DECORATOR.test(code)) return "decorators";
    if (!options.useDefineForClassFields && FIELD_WITHOUT_VALUE.test(code)) {
      return "class fields without useDefineForClassFields";
    }
  }
  if (IMPORT_ASSIGNMENT.test(code)) return "import = require()";
  const dropsImport = options.verbatimModuleSyntax &&
    text.match(IMPORTED_FILES)?.some((name) => !code.includes(name));
  return dropsImport ? "an import that only verbatimModuleSyntax keeps" : null;
}

function compilerOf(path: string): Compiler | null {
  try {
    const compiler = createRequire(path)("typescript");
    return typeof compiler.transpileModule === "function" ? compiler : null;
  } catch {
    return null;
  }
}
