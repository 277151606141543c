// Lists what can be run in scripts/: see scripts/list.
//
// A script is listed if its header comment has a line with `usage:` or, for a benchmark, with `short:`.
// Its description is the header's first sentence. The forms of a check come from the table of checks.

import { Results, RESULTS_FOLDER } from "../checks/runner/results.ts";
import { CHECKS, programsOf } from "../checks/table/mod.ts";
import { filesOf } from "../harness/files.ts";

/** A runnable script. */
interface Command {
  /** From the project's root. */
  readonly path: string;
  /** Its description. */
  readonly is: string;
  /** How to run a short form of it, or how to run it at all. */
  readonly run: string;
}

/** Describes a script from its text; `null` if it is not meant to be run. */
export function describeScript(path: string, text: string): Command | null {
  const comment = text.replace(/^#!.*\n/, "").match(/^(?:(?:#|\/\/).*\n)+/);
  if (comment === null) return null;
  const header = comment[0].replaceAll(/^(#|\/\/) ?/gm, "");
  const run = /^ *short: (.*)$/m.exec(header) ?? /usage: (.*)$/m.exec(header);
  // Programs that only other scripts start use a different name in their usage.
  if (run === null || !run[1].includes("scripts/")) return null;
  const [paragraph] = header.split(/\n\s*\n/);
  const [sentence] = paragraph.replaceAll(/\s+/g, " ").trim()
    .split(/: see scripts\/|[.;:] |\.$/);
  return { path, is: sentence, run: run[1].trim().replace(/ {2,}/, "   # ") };
}

/** Prints each form of the checks that run this program, and its last result. */
function printChecksOf(path: string): void {
  const results = new Results(RESULTS_FOLDER);
  for (const check of CHECKS) {
    if (!programsOf(check).includes(path)) continue;
    for (const form of ["short", "long"] as const) {
      if (check[form] === undefined) continue;
      const kind = form === "short" && check.isInGate ? "gate" : form;
      console.log(
        `    ${kind} "${check.name}": ${
          results.describe({ check, form })
        }\n        ${check[form][0]}`,
      );
    }
  }
}

if (import.meta.main) {
  const [word = ""] = Deno.args;
  for (const path of filesOf("scripts")) {
    if (!path.includes(word)) continue;
    const command = describeScript(path, Deno.readTextFileSync(path));
    if (command === null) continue;
    console.log(`${path}: ${command.is}\n    ${command.run}`);
    printChecksOf(path);
  }
}
