// A self-extracting file: the shell header of self_extracting_header.sh, then a gzipped tar.

import { run } from "./bundle.ts";
import { MODULES_FILE } from "./lazy_program.ts";
import { ownText, sha256 } from "./tree.ts";

const FILES = ["deno", "kq.js", MODULES_FILE];
/** macOS has bsdtar, which names these options differently. */
const AS_ROOT = Deno.build.os === "darwin"
  ? ["--uid=0", "--gid=0", "--no-mac-metadata"]
  : ["--owner=0", "--group=0"];

/** Writes an executable of the runtime and the program in `directory`. The same input gives the same bytes. */
export async function writeSelfExtracting(
  path: string,
  directory: string,
): Promise<void> {
  let sizeBytes = 0;
  for (const name of FILES) {
    sizeBytes += Deno.statSync(`${directory}/${name}`).size;
    Deno.utimeSync(`${directory}/${name}`, 0, 0);
  }
  const options = { cwd: directory };
  await run("tar", [
    "--format=ustar",
    "--numeric-owner",
    ...AS_ROOT,
    "-cf",
    "payload.tar",
    ...FILES,
  ], options);
  await run("gzip", ["-6n", "payload.tar"], options);
  const payload = await Deno.readFile(`${directory}/payload.tar.gz`);

  const template = ownText("self_extracting_header.sh") + ownText("launch.sh");
  const lineCount = template.trimEnd().split("\n").length;
  const header = template.replace("@ID@", sha256(payload).slice(0, 32))
    .replaceAll("@FILES@", FILES.join(" "))
    .replace("@BYTES@", String(sizeBytes))
    .replace("@LINES@", String(lineCount + 1));
  await Deno.writeTextFile(path, header);
  await Deno.writeFile(path, payload, { append: true, mode: 0o755 });
}
