// An earlier release of kq, from this repository's history.

import { timed } from "../harness/probe.ts";

/** Unpacks a tag or commit into the folder `work`, and returns the program that runs it. */
export async function releasedCommand(
  release: string,
  work: string,
): Promise<string> {
  await timed("git", [
    "archive",
    "--prefix=release/",
    "-o",
    `${work}/release.tar`,
    release,
  ]);
  await timed("tar", ["-xf", `${work}/release.tar`, "-C", work]);
  const released = `${work}/release/scripts/kq`;
  // The first run installs that release's dependencies.
  await timed(released, ["version"]);
  return released;
}
