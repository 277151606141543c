// Finds the Go toolchain.

import { timed } from "./probe.ts";
import { UnavailableError } from "./unavailable.ts";

/** @throws {UnavailableError} */
export async function findGo(): Promise<string> {
  for (const go of ["go", "/usr/local/go/bin/go"]) {
    if (await timed(go, ["version"]).then(() => true, () => false)) return go;
  }
  throw new UnavailableError("there is no Go on this machine");
}
