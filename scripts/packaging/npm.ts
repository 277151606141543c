// Makes dist/npm, what the npm package has besides its launcher: the program, the
// library, and the library's types. package.json says which is what.
//
//   scripts/deno run -A scripts/packaging/npm.ts

import { bundleClient, bundleProgram } from "./bundle.ts";
import { buildLibrary } from "./library_bundles.ts";

const OUTPUT = "dist/npm";

await Deno.mkdir("dist", { recursive: true });
/** A folder of this run's own, so that nobody meets half a package. */
const work = await Deno.makeTempDir({ dir: "dist", prefix: "work-" });
await bundleProgram("npm package", `${work}/kq.js`);
await bundleClient("npm package", work);
await buildLibrary(work);
await Deno.chmod(work, 0o755);
await Deno.remove(OUTPUT, { recursive: true }).catch(() => {});
await Deno.rename(work, OUTPUT);
