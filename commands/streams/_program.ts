// Loads a stream application: a TypeScript or JavaScript module whose default export is
// a topology. Types are stripped, `kq` resolves to this program's own library, and
// other modules are resolved relative to the file. It therefore runs the same from
// source, from the npm package and from the single executable, none of which resolve
// packages themselves.

import { parse } from "es-module-lexer/js";
import { encodeBase64, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { readText } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Hooks } from "../../core/processing/streams/runtime/hooks.ts";
import type { Topology } from "../../core/processing/streams/topology/topology.ts";

/** The exports of an application's file. */
export interface StreamsProgram {
  readonly topology: Topology;
  /** Its `config` export, keyed by Kafka setting. */
  readonly config: Readonly<Record<string, string>>;
  /** Its export `hooks`. */
  readonly hooks: Hooks;
}

/** Where the loaded modules find this program's library. */
const LIBRARY = Symbol.for("kq.library");
const PACKAGE = "kq";
const META = -2;

/** @throws {UsageError} With the file and the problem. */
export async function loadProgram(
  context: CommandContext,
  file: string,
): Promise<StreamsProgram> {
  const library = await import("../../library.ts");
  Object.assign(globalThis, { [LIBRARY]: library });
  const directory = `file://${context.process.workingDirectory}/`;
  const url = new URL(file, directory);
  const loader = new Loader(context, Object.keys(library));
  let loaded;
  try {
    loaded = await import(await loader.module(url, []));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${file}: ${(error as Error).message}`);
  }
  const topology = loaded.default?.build?.() ?? loaded.default;
  if (typeof topology?.describe !== "function" || !topology.plan) {
    throw new UsageError(
      `${file}: expected a topology as its default export, as in ` +
        `"export default builder.build()"`,
    );
  }
  return { topology, config: loaded.config ?? {}, hooks: loaded.hooks ?? {} };
}

/** Builds modules whose imports are all fully resolved. */
class Loader {
  readonly #context: CommandContext;
  readonly #library: string;
  readonly #known = new Map<string, string>();

  constructor(context: CommandContext, names: readonly string[]) {
    this.#context = context;
    this.#library = asModule(
      `export const { ${names.join(", ")} } = ` +
        `globalThis[Symbol.for(${JSON.stringify(LIBRARY.description)})];`,
    );
  }

  /** @param above The chain of importing modules, the program first. */
  async module(url: URL, above: readonly string[]): Promise<string> {
    const known = this.#known.get(url.href);
    if (known !== undefined) return known;
    const path = decodeURIComponent(url.pathname);
    if (above.includes(url.href)) {
      throw new UsageError(`${path}: circular import`);
    }
    const text = codeOf(await readText(this.#context, path), path);
    const pieces: string[] = [];
    let end = 0;
    for (const { n: name, s: start, e, d: kind } of parse(text, path)[0]) {
      const replacement = kind === META
        ? metaOf(url)
        : name === undefined
        ? null
        : await this.#locate(name, url, [...above, url.href]);
      if (replacement === null) continue;
      // The specifier range of a dynamic import includes its quotes.
      const isQuoted = kind >= 0;
      pieces.push(
        text.slice(end, start),
        isQuoted ? JSON.stringify(replacement) : replacement,
      );
      end = e;
    }
    pieces.push(text.slice(end), `\n//# sourceURL=${url.href}`);
    const module = asModule(pieces.join(""));
    this.#known.set(url.href, module);
    return module;
  }

  async #locate(
    name: string,
    from: URL,
    above: readonly string[],
  ): Promise<string | null> {
    if (name === PACKAGE) return this.#library;
    if (/^\.{0,2}\//.test(name)) {
      return await this.module(new URL(name, from), above);
    }
    if (/^\w+:/.test(name)) return null;
    try {
      const { createRequire } = process.getBuiltinModule("node:module");
      const path = createRequire(from).resolve(name);
      return path === name ? null : new URL(path, "file:///").href;
    } catch {
      throw new UsageError(
        `${decodeURIComponent(from.pathname)}: cannot find the package ` +
          `${name}; run npm install in the file's directory`,
      );
    }
  }
}

function codeOf(text: string, path: string): string {
  try {
    return /\.m?ts$/.test(path)
      ? process.getBuiltinModule("node:module").stripTypeScriptTypes(text, {
        mode: "transform",
      })
      : text;
  } catch (error) {
    throw new UsageError(`${path}: ${(error as Error).message}`);
  }
}

/** The value of `import.meta` in a file. */
function metaOf(url: URL): string {
  const filename = decodeURIComponent(url.pathname);
  const dirname = filename.replace(/\/[^/]*$/, "");
  // The command runs the topology, so a file that runs it as the main module must not.
  const meta = { url: url.href, filename, dirname, main: false };
  return `(${JSON.stringify(meta)})`;
}

function asModule(text: string): string {
  return `data:text/javascript;base64,${encodeBase64(encodeUtf8(text))}`;
}
