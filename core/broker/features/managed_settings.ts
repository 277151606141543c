// The `managedSettings` of the built-in features, for tools. Importing this file loads no
// other broker code; a test compares it with the features' declarations.

import { MIRROR_SETTINGS } from "./mirror_topics/settings.ts";

/** Topic settings that a feature owns. Tools must not export, change or prune them. */
export const MANAGED_TOPIC_SETTINGS: ReadonlySet<string> = new Set(
  MIRROR_SETTINGS,
);
