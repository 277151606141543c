// Makes dist/npm, what the npm package has besides its launcher: the program, the
// library, and the library's types. package.json says which is what.
//
//   scripts/deno run -A scripts/packaging/npm.ts

import { bundle, bundleClient, bundleProgram, run } from "./bundle.ts";
import { keepDeclarations } from "./declarations.ts";

const OUTPUT = "dist/npm";

await Deno.mkdir("dist", { recursive: true });
/** A folder of this run's own, so that nobody meets half a package. */
const work = await Deno.makeTempDir({ dir: "dist", prefix: "work-" });
await bundleProgram("npm package", `${work}/kq.js`);
await bundleClient("npm package", work);
await bundle("library.ts", `${work}/library.js`);
await bundle("testing.ts", `${work}/testing.js`);
for (const name of ["library.js", "testing.js"]) {
  const newer =
    /\b((Map|Object)\.groupBy|Promise\.(withResolvers|try)|Array\.fromAsync)\(/
      .exec(await Deno.readTextFile(`${work}/${name}`));
  if (newer === null) continue;
  throw new Error(
    `${name} calls ${
      newer[1]
    }, which Node 20 lacks: see core/platform/base/older_runtimes.ts`,
  );
}
const types = `${work}/types`;
await run(Deno.execPath(), [
  "transpile",
  "--quiet",
  "--declaration",
  "--outdir",
  types,
  "library.ts",
  "testing.ts",
]);
await keepDeclarations(types, ["library.d.ts", "testing.d.ts"], Deno.cwd());
await Deno.chmod(work, 0o755);
await Deno.remove(OUTPUT, { recursive: true }).catch(() => {});
await Deno.rename(work, OUTPUT);
