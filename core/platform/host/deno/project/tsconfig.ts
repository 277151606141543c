// The options of a project's tsconfig.json that change what its code does.

import { closestFile } from "./resolver.ts";

const { readFileSync } = process.getBuiltinModule("node:fs");
const { createRequire } = process.getBuiltinModule("node:module");

export interface EmitOptions {
  readonly useDefineForClassFields: boolean;
  readonly experimentalDecorators: boolean;
  readonly emitDecoratorMetadata: boolean;
  readonly verbatimModuleSyntax: boolean;
}

type CompilerOptions = Partial<EmitOptions> & { readonly target?: string };

const STRING_OR_COMMENT = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[^]*?\*\//g;
const STRING_OR_LAST_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[}\]])/g;
const TARGET_BEFORE_CLASS_FIELDS = /^es(\d|201\d|202[01])$/i;

/** By the path of a tsconfig.json. */
const known = new Map<string, CompilerOptions>();

/** The options for a source file. Those of a missing or invalid tsconfig.json have their defaults. */
export function emitOptionsOf(path: string): EmitOptions {
  const file = closestFile(path, "tsconfig.json");
  const options = file === null ? {} : compilerOptions(file);
  return {
    useDefineForClassFields: options.useDefineForClassFields ??
      !TARGET_BEFORE_CLASS_FIELDS.test(options.target ?? ""),
    experimentalDecorators: options.experimentalDecorators ?? false,
    emitDecoratorMetadata: options.emitDecoratorMetadata ?? false,
    verbatimModuleSyntax: options.verbatimModuleSyntax ?? false,
  };
}

function compilerOptions(file: string): CompilerOptions {
  if (known.has(file)) return known.get(file)!;
  const options: CompilerOptions = {};
  // Before the bases are read, which may form a cycle.
  known.set(file, options);
  try {
    const json = JSON.parse(
      readFileSync(file, "utf8").trim().replace(STRING_OR_COMMENT, "$1")
        .replace(STRING_OR_LAST_COMMA, "$1"),
    );
    const bases = [json.extends ?? []].flat().map((name: string) =>
      baseOptions(name, file)
    );
    Object.assign(options, ...bases, json.compilerOptions);
  } catch {
    // The project's own build reports that.
  }
  return options;
}

function baseOptions(name: string, from: string): CompilerOptions {
  for (const specifier of [`${name}/tsconfig.json`, name]) {
    try {
      return compilerOptions(createRequire(from).resolve(specifier));
    } catch {
      // A development package is often not deployed.
    }
  }
  return {};
}
