// Checks that `kq` and `kq/testing` keep the latest release's declarations, and export the types that they use.
//
// usage: scripts/deno run -A scripts/released/declarations/check.ts
//
// In its output, `f(0)` is the first argument of f, `f()` is the result, `f#2` is the second
// overload, and `Promise<0>` is the first type argument. record.ts records a release.

import { comparedReleases, isDeliberate, readRecord } from "../records.ts";
import { THIS_TREE } from "../source_tree.ts";
import { breaksOf } from "./compare.ts";
import { readDeclarations } from "./read.ts";

const { facts, problems } = await readDeclarations(THIS_TREE);
const [release] = comparedReleases;
problems.push(
  ...breaksOf(readRecord(release, "declarations"), facts)
    .map((line) => `types: ${line}`).filter((line) => !isDeliberate(line)),
);
for (const problem of problems) console.error(`error: ${problem}`);
console.log(
  `Compared with ${release}: ${problems.length} problems`,
);
Deno.exitCode = problems.length === 0 ? 0 : 1;
