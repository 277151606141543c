// Turns a bundle into a small program that loads other modules when they are imported.
//
// The runtime needs about 6 ms for each megabyte of a program, whether or not the code runs.
// So the program keeps only the modules that many commands need. The others, and large
// constants, become JSON records that `lazy_loader.js` reads. Separate ES modules would cost
// more each, and a running server could lose them to an upgrade.

import { crc32OfText } from "../../core/platform/base/crc32.ts";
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

interface LazyOptions {
  /** The module whose dynamic imports are the commands. */
  readonly commandTable: string;
  /** Global variables by name. A field of one is named `VARIABLE FIELD`. */
  readonly globals: Readonly<Record<string, unknown>>;
  /** Puts the records into a comment of the program, for packages that are one file. */
  readonly isOneFile: boolean;
}

/** @returns The text of the program, and of its `MODULES_FILE` unless it is one file. */
export function lazyProgram(
  bundle: string,
  { commandTable, globals, isOneFile }: LazyOptions,
): { program: string; modules: string | null } {
  const all = modulesOf(bundle);
  const kept = closureOf([
    ...all.filter(({ isDeferrable }) => !isDeferrable),
    ...commonModules(all.filter(({ path }) => path === commandTable)),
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

  const records = [
    ...deferred.map((module) => [idsOf(module.needs), codeOf(module)]),
    ...Object.values(globals),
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
  const loader = Deno.readTextFileSync(
    new URL("lazy_loader.js", import.meta.url),
  )
    .replace("export default ", "");
  const source = isOneFile
    ? `function () {//${text}\n}`
    : `new URL("${MODULES_FILE}", import.meta.url)`;
  const program = [
    `var ${IMPORT_META} = import.meta;`,
    `var __kqImport = (${loader})(${
      JSON.stringify(index)
    }, ${source}, (__kqCode) => eval(__kqCode));`,
    ...all.filter((module) => kept.has(module)).map(codeOf),
  ].join("\n");
  return { program: toAscii(program), modules: isOneFile ? null : text };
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
export function toAscii(program: string): string {
  return program.replaceAll(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
