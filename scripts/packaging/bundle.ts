// Bundles a program and all its imports into one file.

import { dirname } from "node:path";
import {
  lazyProgram,
  MODULES_FILE,
  type PackageForm,
  threadProgram,
} from "./lazy_program.ts";
import { lockedImports } from "./locked_packages.ts";
import { noticesOf } from "./notices.ts";
import { crc32OfText } from "../../core/platform/base/crc32.ts";
import { VERSION } from "../../core/platform/base/version.ts";
import { builtPage } from "../../core/platform/host/deno/page.ts";

/** Runs a command, and returns its trimmed output. */
export async function run(
  command: string,
  args: readonly string[],
  options: Pick<Deno.CommandOptions, "cwd" | "env"> = {},
): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(command, {
    ...options,
    args: [...args],
    stdout: "piped",
    stderr: "piped",
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes).trim();
  if (success) return text(stdout);
  throw new Error(`${command} ${args[0]}: ${text(stderr)}`);
}

/** A library's folder in Deno's cache, as the bundler names it; then its name and version. */
const LIBRARY =
  /(?<=^\/\/ |^ +")[^"\n]*\/npm\/[^/\n]+\/((?:@[\w.-]+\/)?[\w.-]+\/\d[^/\n]*)/gm;

/** An ES module has no `require`. Importing `node:module` for it costs 10 to 20 ms, and the libraries need only built-ins. */
const REQUIRE = /^var __require = [^]*?^\}\);$/m;
const BUILTIN_REQUIRE =
  "var __require = (name) => process.getBuiltinModule(name);";

/**
 * Bundles a module of the project, without paths of this machine.
 *
 * @returns The folders of the libraries that are in it.
 */
export async function bundle(
  entry: string,
  output: string,
  format: "esm" | "cjs" = "esm",
): Promise<string[]> {
  const { build, stop } = await import("esbuild");
  const work = await Deno.makeTempDir({ prefix: "kq-bundle-" });
  try {
    await build({
      entryPoints: [entry],
      outfile: output,
      format,
      bundle: true,
      platform: "node",
      logLevel: "silent",
      jsx: "automatic",
      jsxImportSource: "preact",
      tsconfigRaw: { compilerOptions: { useDefineForClassFields: true } },
      plugins: [lockedImports(work)],
    });
  } finally {
    await stop();
    await Deno.remove(work, { recursive: true });
  }
  const text = await Deno.readTextFile(output);
  await Deno.writeTextFile(
    output,
    text.replaceAll(LIBRARY, "npm/$1").replace(REQUIRE, BUILTIN_REQUIRE),
  );
  return [...new Set(text.match(LIBRARY))].sort();
}

/**
 * Bundles kq itself, with what `kq version` prints, the console's page and the code of
 * worker threads. Unless it must be one file, `MODULES_FILE` is written next to the output.
 *
 * @param kind How it is packed, in the words of `kq version`.
 * @returns The notices of what it contains.
 */
export async function bundleProgram(
  kind: string,
  output: string,
  form: PackageForm = {},
): Promise<string> {
  // The program contains the page minified, without the names of its libraries.
  const libraries = await bundle("page/page.tsx", output);
  const threads: Record<string, string> = {};
  for (const entry of threadEntries("core")) {
    libraries.push(...await bundle(entry, output));
    threads[`KQ_THREADS ${entry}`] = threadProgram(await readBundle(output));
  }
  libraries.push(...await bundle("main.ts", output));
  const notices = noticesOf(libraries);
  const globals = {
    KQ_BUILD: await buildOf(kind),
    KQ_LICENSES: `${notices}\n${await Deno.readTextFile("LICENSE")}`,
    KQ_PAGE: await builtPage(),
    ...threads,
  };
  const { program, modules } = lazyProgram(await readBundle(output), {
    commandTable: "commands/mod.ts",
    globals,
    ...form,
  });
  await Deno.writeTextFile(output, program);
  if (modules !== null) {
    await Deno.writeTextFile(`${dirname(output)}/${MODULES_FILE}`, modules);
  }
  return notices;
}

/** The entry modules of worker threads under a folder: see core/platform/host/deno/worker.ts. */
function threadEntries(folder: string): string[] {
  if (folder === "core/testing") return [];
  return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) => {
    const path = `${folder}/${name}`;
    if (isDirectory) return threadEntries(path);
    return name.endsWith("_thread.ts") ? [path] : [];
  }).sort();
}

async function buildOf(kind: string): Promise<object> {
  const git = (...args: string[]) => run("git", args).catch(() => "");
  const commit = await git("describe", "--always", "--dirty") || "unknown";
  const version = buildVersion({
    hash: await git("rev-parse", "--short=8", "HEAD"),
    tags: (await git("tag", "--points-at", "HEAD")).split("\n"),
    changes: await git("diff", "HEAD"),
  });
  return { version, kind, commit, deno: Deno.version.deno };
}

interface Checkout {
  /** `""` outside a Git repository. */
  readonly hash: string;
  readonly tags: readonly string[];
  /** The uncommitted changes, as a diff. */
  readonly changes: string;
}

/** A version that distinguishes this checkout's build from others. */
export function buildVersion({ hash, tags, changes }: Checkout): string {
  if (changes === "" && tags.includes(`v${VERSION}`)) return VERSION;
  const changed = changes === "" ? "" : `.${crc32OfText(changes).toString(16)}`;
  return `${VERSION}+${hash || "unknown"}${changed}`;
}

/**
 * The bundler drops the functions of hyparquet's Node entry, which hyparquet-writer loads,
 * but keeps its import. This matches only if no function follows that import.
 */
const UNUSED_PARQUET_IMPORT =
  /(?<=\/hyparquet\/[\d.]+\/src\/node\.js\n)import .* from "node:fs";\n(?=var init_)/;

/** A bundle's text, without the imports that would slow every start. */
async function readBundle(path: string): Promise<string> {
  const program = (await Deno.readTextFile(path))
    .replace(UNUSED_PARQUET_IMPORT, "");
  rejectEarlyImports(program);
  return program;
}

/**
 * The bundler hoists imports of built-in modules, even those of lazily loaded files;
 * together they doubled the time of a command.
 */
function rejectEarlyImports(program: string): void {
  const early = /^import .*"node:.*"/m.exec(program);
  if (early === null) return;
  throw new Error(
    `Every command would wait for ${
      early[0]
    }: take it by process.getBuiltinModule()`,
  );
}
