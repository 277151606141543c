// Finds the file that an import of a Node project names, with webpack's resolver: node_modules,
// `exports` and `imports` of package.json, TypeScript's spellings and the `paths` of tsconfig.json.

import enhancedResolve from "enhanced-resolve";
import { fileNameOf, withSlashes } from "../../paths.ts";

const fs = process.getBuiltinModule("node:fs");
const { createRequire } = process.getBuiltinModule("node:module");
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule("node:url");
const { dirname, join } = process.getBuiltinModule("node:path");

export type Resolver = (specifier: string, importer: string) => string;

/** The closest file of this name in the folders above a file; `null` if there is none. */
export function closestFile(path: string, name: string): string | null {
  const folder = dirname(path);
  if (folder === path || fileNameOf(folder) === "node_modules") return null;
  const file = join(folder, name);
  return fs.existsSync(file) ? file : closestFile(folder, name);
}

export function isInPackage(path: string): boolean {
  return withSlashes(path).includes("/node_modules/");
}

/** @returns A function that throws if there is no such file. */
export function projectResolver(entry: string): Resolver {
  const { CachedInputFileSystem, ResolverFactory } = enhancedResolve;
  const shared = {
    fileSystem: new CachedInputFileSystem(fs as never, Infinity),
    useSyncFileSystemCalls: true,
    conditionNames: ["node", "import", "module-sync", "node-addons"],
    extensions: [".js", ".json", ".node"],
  };
  const ofPackages = ResolverFactory.createResolver(shared);
  const typeScript = {
    ...shared,
    extensions: [".js", ".ts", ".json", ".node"],
    extensionAlias: { ".js": [".js", ".ts"], ".mjs": [".mjs", ".mts"] },
  };
  const ofProject = ResolverFactory.createResolver(typeScript);
  const withPaths = ResolverFactory.createResolver({
    ...typeScript,
    tsconfig: closestFile(entry, "tsconfig.json") ?? false,
  });
  return (specifier, importer) => {
    const isPath = /^\.{0,2}\//.test(specifier);
    // tsconfig.json may be unusable, such as when it extends a package that is not deployed.
    const resolvers = isInPackage(importer)
      ? [ofPackages]
      : isPath
      ? [ofProject]
      : [withPaths, ofProject];
    try {
      const path = firstFile([
        ...resolvers.map((resolver) => () =>
          String(resolver.resolveSync({}, dirname(importer), specifier))
            .replaceAll("\0#", "#")
        ),
        // A URL with escapes or a query, or a package that only `require` finds.
        () =>
          isPath
            ? fileURLToPath(new URL(specifier, pathToFileURL(importer)))
            : createRequire(importer).resolve(specifier),
      ]);
      // What `tsc` has written next to a source file may be out of date.
      const source = path.replace(/\.(m?)js$/, ".$1ts");
      return !isInPackage(path) && fs.existsSync(source) ? source : path;
    } catch (error) {
      const { message, details } = error as Error & { details?: string };
      // Only a search that has found nothing lists the places that it tried.
      const reason = details === undefined
        ? message
        : /^[./#]/.test(specifier)
        ? "there is no such file"
        : "the package is not installed; run npm install in the project's folder";
      throw new Error(`cannot import ${specifier} in ${importer}: ${reason}`);
    }
  };
}

/** @throws The error of the first lookup, if none finds a file. */
function firstFile(lookups: readonly (() => string)[]): string {
  let failure: unknown;
  for (const lookup of lookups) {
    try {
      const path = lookup();
      if (fs.statSync(path).isFile()) return path;
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure;
}
