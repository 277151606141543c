// Builds the npm package's library: `kq` and `kq/testing` as ES modules and as CommonJS,
// and their type declarations.

import { bundlesOf, run } from "./bundle.ts";
import { keepDeclarations } from "./declarations.ts";
import { compilerPath } from "./locked_packages.ts";

const ENTRIES = ["library", "testing"];

/** An application's bundler may turn CommonJS into an ES module, which has no `__filename`. */
const MODULE_URL =
  '(typeof __filename === "string" ? process.getBuiltinModule("node:url").pathToFileURL(__filename).href : undefined)';
/** It has no `require` either. */
const BUILTIN_REQUIRE = /(?<![.\w])require\((?=\s*(\/\*.*?\*\/\s*)?"node:)/g;

export async function buildLibrary(directory: string): Promise<void> {
  const sources = ENTRIES.map((name) => `${name}.ts`);
  const esm = await bundlesOf(sources);
  const commonJs = await bundlesOf(sources, "cjs");
  for (const [at, name] of ENTRIES.entries()) {
    await Deno.writeTextFile(`${directory}/${name}.js`, esm[at].code);
    await Deno.writeTextFile(
      `${directory}/${name}.cjs`,
      commonJs[at].code.replaceAll(/\bimport_meta\d*\.url\b/g, MODULE_URL)
        .replaceAll(BUILTIN_REQUIRE, "process.getBuiltinModule("),
    );
  }
  await buildDeclarations(directory);
}

/** The declarations are CommonJS, because both module formats can import that. */
async function buildDeclarations(directory: string): Promise<void> {
  const types = `${directory}/types`;
  await run(compilerPath(), [
    ...["--declaration", "--emitDeclarationOnly", "--noCheck", "--strict"],
    ...["--ignoreConfig", "--singleThreaded", "--allowImportingTsExtensions"],
    ...["--target", "esnext", "--module", "preserve", "--resolveJsonModule"],
    ...["--rootDir", ".", "--outDir", types],
    ...ENTRIES.map((name) => `${name}.ts`),
  ]);
  await keepDeclarations(
    types,
    ENTRIES.map((name) => `${name}.d.ts`),
  );
  await Deno.writeTextFile(`${types}/package.json`, '{ "type": "commonjs" }\n');
  for (const name of ENTRIES) {
    const text =
      '/// <reference lib="es2022" />\n/// <reference lib="esnext.disposable" />\n' +
      `export * from "./types/${name}.js";\n`;
    await Deno.writeTextFile(`${directory}/${name}.d.ts`, text);
    await Deno.writeTextFile(`${directory}/${name}.d.cts`, text);
  }
}
