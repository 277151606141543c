// Turns a bundle into a small program that loads other modules when they are imported.
//
// The runtime needs about 6 ms for each megabyte of a program, whether or not the code runs.
// So the program keeps only the modules that many commands need. The others, and large
// constants, become JSON records that `lazy_loader.js` reads. Separate ES modules would cost
// more each, and a running server could lose them to an upgrade.

import { crc32OfText } from "../../core/platform/base/crc32.ts";
import type { ModuleStarts } from "../../core/platform/base/source_modules.ts";
import {
  closureOf,
  type DynamicImport,
  IMPORT_META,
  type Module,
  modulesOf,
} from "./module_graph.ts";

/** The file with the records, next to the program. */
export const MODULES_FILE = "kq.modules";

/** The program keeps the modules that at least this share of the commands need. */
const COMMON_SHARE = 0.4;

export interface PackageForm {
  /** Puts the records into a comment of the program, for packages that are one file. */
  readonly isOneFile?: boolean;
  /** Without a code cache, a module costs as much in the program as in a record, so the common ones are deferred too. */
  readonly hasCodeCache?: boolean;
}

interface LazyOptions extends PackageForm {
  /** The module whose dynamic imports are the commands. */
  readonly commandTable: string;
  /** Global variables by name. A field of one is named `VARIABLE FIELD`. */
  readonly globals: Readonly<Record<string, unknown>>;
}

/** @returns The text of the program, and of its `MODULES_FILE` unless it is one file. */
export function lazyProgram(
  bundle: string,
  { commandTable, globals, isOneFile = false, hasCodeCache = true }:
    LazyOptions,
): { program: string; modules: string | null } {
  const all = modulesOf(bundle);
  const kept = closureOf([
    ...all.filter(({ isDeferrable }) => !isDeferrable),
    ...hasCodeCache
      ? commonModules(all.filter(({ path }) => path === commandTable))
      : [],
  ]);
  const deferred = all.filter((module) => !kept.has(module));
  const ids = new Map(deferred.map((module, id) => [module, id]));
  const idsOf = (needs: Set<Module>): number[] =>
    [...needs].flatMap((module) => ids.get(module) ?? []);
  const importOf = ({ expression, needs }: DynamicImport): string =>
    idsOf(needs).length === 0
      ? expression
      : `__kqImport([${idsOf(needs)}], "${expression}")`;
  const codeOf = ({ pieces }: Module): string =>
    pieces.map((piece) => typeof piece === "string" ? piece : importOf(piece))
      .join("");

  const loader = Deno.readTextFileSync(
    new URL("lazy_loader.js", import.meta.url),
  )
    .replace("export default ", "");
  const head = (index: object, text: string): string => {
    const source = isOneFile
      ? `function () {//${text}\n}`
      : `new URL("${MODULES_FILE}", import.meta.url)`;
    // V8 reads JSON faster than a literal of this size.
    return `var ${IMPORT_META} = import.meta;\nvar __kqImport = (${loader})(JSON.parse(${
      JSON.stringify(JSON.stringify(index))
    }), ${source}, (__kqCode) => eval(__kqCode));\n`;
  };
  const inProgram = all.filter((module) => kept.has(module));
  let line = head({}, "").split("\n").length;
  const programStarts: ModuleStarts = inProgram.map((module) => {
    const first = line;
    line += codeOf(module).split("\n").length - 1;
    return [first, module.path];
  });

  const records = [
    ...deferred.map((
      module,
    ) => [idsOf(module.needs), codeOf(module), module.path]),
    ...Object.values(globals),
    programStarts,
  ].map((record) => toAscii(JSON.stringify(record)));
  const stamp = `kq:${crc32OfText(records.join("")).toString(16)}`;
  const starts = [stamp.length];
  for (const { length } of records) starts.push(starts.at(-1)! + length);
  const text = stamp + records.join("");
  const index = {
    stamp,
    starts,
    globals: Object.keys(globals).map((
      name,
      at,
    ) => [name, deferred.length + at]),
  };
  const program = head(index, text) + inProgram.map(codeOf).join("");
  return { program: toAscii(program), modules: isOneFile ? null : text };
}

/** A thread's bundle stays whole, and only gets the list of its modules for stack traces. */
export function threadProgram(bundle: string): string {
  const starts: ModuleStarts = bundle.split("\n").flatMap((text, at) =>
    /^\/\/ \S+$/.test(text) ? [[at + 3, text.slice(3)]] : []
  );
  return toAscii(
    `globalThis.KQ_MODULES_OF = (file) => file === import.meta.url ? ${
      JSON.stringify(starts)
    } : undefined;\n${bundle}`,
  );
}

function commonModules(table: readonly Module[]): Module[] {
  const commands = table.flatMap(({ pieces }) => pieces).filter((piece) =>
    typeof piece !== "string"
  );
  if (commands.length === 0) {
    throw new Error(
      "The bundle has no table of commands: has the bundler's output changed?",
    );
  }
  const uses = Map.groupBy(
    commands.flatMap(({ needs }) => [...closureOf(needs)]),
    (module) => module,
  );
  return [...uses.keys()].filter((module) =>
    uses.get(module)!.length >= COMMON_SHARE * commands.length
  );
}

/**
 * Escapes what the bundler leaves in comments and regular expressions. One character
 * outside ASCII makes the runtime convert the whole source at every start.
 */
function toAscii(program: string): string {
  return program.replaceAll(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
