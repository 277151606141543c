// Builds dist/kq: see scripts/build, which finds the pinned Deno and calls this.
//
// Both methods bundle first, so that `deno compile` and the self-extracting file contain
// the same program, with no imports left.

import { bundleProgram, run } from "./bundle.ts";
import { writeSelfExtracting } from "./self_extracting.ts";

const OUTPUT = "dist/kq";
/** A private folder for this build, so that concurrent builds do not mix their files. */
await Deno.mkdir("dist", { recursive: true });
const WORK = await Deno.makeTempDir({ dir: "dist", prefix: "work-" });
const MADE = `${WORK}/kq`;
const BUNDLE = `${WORK}/kq.js`;

type Kind = "deno compile" | "self-extracting file";

/** The V8 flags that launch.sh sets. */
async function v8Flags(): Promise<string> {
  const launcher = await Deno.readTextFile("scripts/packaging/launch.sh");
  return /export DENO_V8_FLAGS="([^$"]+)/.exec(launcher)![1];
}

/** @returns The reason for a failure, or `null`. */
async function compile(): Promise<string | null> {
  await bundleProgram("deno compile", BUNDLE, { isOneFile: true });
  const flags = ["--quiet", "--no-config", "--no-lock", "-A", "-o", MADE];
  // The sources are checked elsewhere; the JSDoc types of bundled libraries do not resolve.
  flags.push("--no-check");
  // The runtime would keep its code cache in the temporary folder, where any user can replace it.
  flags.push("--no-code-cache");
  flags.push(`--v8-flags=${await v8Flags()}`);
  try {
    await run(Deno.execPath(), ["compile", ...flags, BUNDLE]);
    return null;
  } catch (error) {
    // The innermost cause is more informative than the outer ones and the stack below it.
    const causes = (error as Error).message.split("Stack backtrace")[0];
    return causes.trim().split("\n").at(-1)!.trim();
  }
}

/** A compiled executable has another runtime than the tests. @returns What does not work in it, or `null`. */
async function tryCompiled(): Promise<string | null> {
  console.error("build: trying the compiled executable");
  const { success, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "-A", "scripts/checks/executable.ts", MADE],
  }).output();
  const [failure] = /(?<=^FAIL ).*/m.exec(new TextDecoder().decode(stdout)) ??
    ["no result"];
  return success ? null : `its executable failed a check: ${failure}`;
}

async function selfExtracting(): Promise<void> {
  await bundleProgram("self-extracting file", BUNDLE);
  await Deno.copyFile(Deno.execPath(), `${WORK}/deno`);
  await writeSelfExtracting(MADE, WORK);
}

let kind: Kind = "self-extracting file";
if (!Deno.args.includes("--self-extracting")) {
  const problem = await compile() ?? await tryCompiled();
  if (problem === null) kind = "deno compile";
  else {
    console.error(`build: deno compile is not possible here (${problem})`);
    if (Deno.args.includes("--compile")) {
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
