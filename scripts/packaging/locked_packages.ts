// The packages of deno.lock, for build tools that run outside Deno.
//
// Users wait for the build when they install from a clone. `deno bundle` and `deno transpile`
// take several times as long as esbuild and the TypeScript compiler do on their own.

import { execFileSync } from "node:child_process";
import { isBuiltin } from "node:module";
import { fileURLToPath } from "node:url";
import type { Plugin } from "esbuild";
import { isWithin, withSlashes } from "../../core/platform/host/paths.ts";

const ROOT = new URL("../..", import.meta.url);

interface LockedPackage {
  readonly name: string;
  /** Each as `NAME@VERSION`. */
  readonly dependencies: readonly string[];
  /** Its folder in Deno's cache. */
  readonly localPath: string;
}

let locked: Record<string, LockedPackage> | undefined;

/** By `NAME@VERSION`. */
function lockedPackages(): Record<string, LockedPackage> {
  return locked ??= JSON.parse(
    execFileSync(Deno.execPath(), ["info", "--json", "--frozen", "esbuild"], {
      cwd: ROOT,
      encoding: "utf8",
    }),
  ).npmPackages;
}

/** The native executable of the TypeScript compiler. */
export function compilerPath(): string {
  const name = `@typescript/typescript-${process.platform}-${process.arch}`;
  const found = Object.values(lockedPackages()).find((each) =>
    each.name === name
  );
  if (found === undefined) throw new Error(`deno.lock has no ${name}`);
  return `${found.localPath}/lib/tsc${
    Deno.build.os === "windows" ? ".exe" : ""
  }`;
}

/** Resolves imports of libraries to the locked versions in Deno's cache. */
export function lockedImports(): Plugin {
  const { imports } = JSON.parse(
    Deno.readTextFileSync(new URL("deno.json", ROOT)),
  );
  const byId = lockedPackages(), all = Object.values(byId);
  return {
    name: "locked imports",
    setup: ({ onResolve, resolve }) =>
      onResolve({ filter: /^[@a-z]/ }, ({ path, importer, kind }) => {
        // An entry, or the call of `resolve` below.
        if (importer === "") return null;
        if (isBuiltin(path)) {
          return { path: path.replace(/^(node:)?/, "node:"), external: true };
        }
        const owner = all.find(({ localPath }) =>
          isWithin(withSlashes(importer), withSlashes(localPath))
        );
        if (owner === undefined && path in imports) {
          return resolve(fileURLToPath(import.meta.resolve(path)), {
            kind,
            resolveDir: fileURLToPath(ROOT),
          });
        }
        const candidates = owner
          ? [owner, ...owner.dependencies.map((id) => byId[id])]
          : all;
        const found = candidates.find(({ name }) =>
          `${path}/`.startsWith(`${name}/`)
        );
        if (found === undefined) return null;
        const resolveDir = found.localPath;
        // Only a package with `exports` can import itself by its name.
        const { exports } = JSON.parse(
          Deno.readTextFileSync(`${resolveDir}/package.json`),
        );
        const inPackage = exports
          ? path
          : `./${path.slice(found.name.length + 1)}`;
        return resolve(inPackage, { kind, resolveDir });
      }),
  };
}
