// How this program was built. A bundle sets `globalThis.KQ_BUILD` before its
// first line; without it, the program runs from source.

import { BUILD_VERSION } from "../../platform/base/version.ts";

interface BuildInfo {
  readonly version: string;
  /** `source`, or as the build names it: `deno compile`, `self-extracting file`. */
  readonly kind: string;
  /** `""` if unknown. */
  readonly commit: string;
}

/** What `kq version` prints. */
export function buildInfo(): BuildInfo {
  const build = (globalThis as { KQ_BUILD?: Partial<BuildInfo> }).KQ_BUILD;
  return {
    version: BUILD_VERSION,
    kind: build?.kind ?? "source",
    commit: build?.commit ?? "",
  };
}
