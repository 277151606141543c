// The npm package for Windows. npm writes kq.cmd from the first line of the launcher, so that
// line must name Node. The usual package names the shell, which starts faster.

import { VERSION } from "../../core/platform/base/version.ts";
import { run } from "./bundle.ts";

/** Changes the launcher of the package in a folder so that it starts with Node. */
export function launchWithNode(folder: string): void {
  const path = `${folder}/scripts/packaging/kq`;
  Deno.writeTextFileSync(
    path,
    Deno.readTextFileSync(path).replace(/^#!.*/, "#!/usr/bin/env node"),
  );
}

/** @returns The name of the file in `work`. */
export async function makeWindowsPackage(work: string): Promise<string> {
  const name = `kq-${VERSION}-windows.tgz`;
  await run("npm", ["pack", "--pack-destination", work]);
  await run("tar", ["-xzf", `kq-${VERSION}.tgz`], { cwd: work });
  launchWithNode(`${work}/package`);
  await run("tar", ["-czf", name, "package"], { cwd: work });
  return name;
}
