// Builds dist/npm, the npm package's content besides its launcher: the program, the
// library, and the library's types. package.json declares which is which.
//
//   scripts/deno run -A scripts/packaging/npm.ts

import { existsSync } from "node:fs";
import { NOTICES_FILE } from "./notices.ts";
import { bundleProgram, run } from "./bundle.ts";
import { buildLibrary } from "./library_bundles.ts";
import { LAUNCH_SETTINGS } from "./launch_settings.ts";
import { launchWithNode } from "./npm_windows.ts";

const OUTPUT = "dist/npm";

await Deno.mkdir("dist", { recursive: true });
/** A private folder for this run, so that no other process sees a partial package. */
const work = await Deno.makeTempDir({ dir: "dist", prefix: "work-" });
const notices = await bundleProgram("npm package", `${work}/kq.js`);
await Deno.writeTextFile(`${work}/${NOTICES_FILE}`, notices);
await Deno.writeTextFile(
  `${work}/launch.json`,
  JSON.stringify(LAUNCH_SETTINGS),
);
await buildLibrary(work);
if (Deno.build.os === "windows") launchWithNode(".");
else await Deno.chmod(work, 0o755);
await Deno.remove(OUTPUT, { recursive: true }).catch(() => {});
await Deno.rename(work, OUTPUT);
if (Deno.uid() === 0) {
  // After `sudo npm install`, the clone's owner must still be able to build in it and to delete it.
  const { uid, gid } = await Deno.stat(".");
  // Git may rewrite its index when it looks for changes.
  const written = ["dist", ".git/index"].filter((path) => existsSync(path));
  if (uid !== 0) await run("chown", ["-hR", `${uid}:${gid}`, ...written]);
}
