// Builds dist/kq: see scripts/build, which finds the pinned Deno and calls this.
//
// Both methods bundle first, so that `deno compile` and the self-extracting file contain
// the same program, with no imports left.

import { bundleProgram } from "./bundle.ts";
import { compile, EXECUTABLE, writeStandIn } from "./compiled.ts";
import { writeSelfExtracting } from "./self_extracting.ts";

if (Deno.args.includes("--stand-in")) {
  await writeStandIn("dist/stand-in");
  console.error("build: dist/stand-in/kq imitates the compiled executable");
  Deno.exit();
}

const OUTPUT = `dist/${EXECUTABLE}`;
/** A private folder for this build, so that concurrent builds do not mix their files. */
await Deno.mkdir("dist", { recursive: true });
const WORK = await Deno.makeTempDir({ dir: "dist", prefix: "work-" });
const MADE = `${WORK}/${EXECUTABLE}`;
const BUNDLE = `${WORK}/kq.js`;

type Kind = "deno compile" | "self-extracting file";

async function selfExtracting(): Promise<void> {
  await bundleProgram("self-extracting file", BUNDLE);
  await Deno.copyFile(Deno.execPath(), `${WORK}/deno`);
  await writeSelfExtracting(MADE, WORK);
}

let kind: Kind = "self-extracting file";
if (!Deno.args.includes("--self-extracting")) {
  const problem = await compile(WORK);
  if (problem === null) kind = "deno compile";
  else {
    console.error(`build: deno compile is not possible here (${problem})`);
    // The self-extracting file is a shell script.
    if (Deno.args.includes("--compile") || Deno.build.os === "windows") {
      await Deno.remove(WORK, { recursive: true });
      Deno.exit(1);
    }
  }
}
if (kind === "self-extracting file") await selfExtracting();
await Deno.rename(MADE, OUTPUT);
await Deno.remove(WORK, { recursive: true });
const { size } = await Deno.stat(OUTPUT);
console.error(
  `build: ${OUTPUT} as ${kind}, ${(size / 2 ** 20).toFixed(1)} MiB`,
);
