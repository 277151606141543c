// Checks that `kq` and `kq/testing` keep their released declarations, and export the types that they use.
//
// usage: scripts/deno run -A scripts/released/declarations/check.ts
//
// In its output, `f(0)` is the first argument of f, `f()` is the result, `f#2` is the second
// overload, and `Promise<0>` is the first type argument. record.ts records a release.

import { existsSync, readdirSync } from "node:fs";
import { corrections } from "../corrections.ts";
import { THIS_TREE } from "../source_tree.ts";
import { breaksOf } from "./compare.ts";
import { readDeclarations } from "./read.ts";

const RELEASES = `${THIS_TREE}testdata/released`;
const fileOf = (release: string): string =>
  `${RELEASES}/${release}/declarations.json`;

const { facts, problems } = await readDeclarations(THIS_TREE);
// The newest record is not enough: scripts/release records this tree before it runs the checks.
const releases = readdirSync(RELEASES).filter((name) =>
  existsSync(fileOf(name))
);
if (releases.length === 0) problems.push(`no file matches ${fileOf("*")}`);
for (const release of releases) {
  const released = JSON.parse(await Deno.readTextFile(fileOf(release)));
  for (const line of breaksOf(released, facts)) {
    if (!(line in corrections)) problems.push(`since ${release}: ${line}`);
  }
}
for (const problem of problems) console.error(`error: ${problem}`);
console.log(
  `Compared with ${releases.join(", ")}: ${problems.length} problems`,
);
Deno.exitCode = problems.length === 0 ? 0 : 1;
