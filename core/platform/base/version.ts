// The version of kq. package.json is the only place where it is written.

import manifest from "../../../package.json" with { type: "json" };

/** The release that this source is, or will become. */
export const VERSION: string = manifest.version;
