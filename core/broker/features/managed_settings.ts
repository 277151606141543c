// The `managedSettings` of all built-in features, for tools that must not load a broker.

import { MIRROR_STATE_SETTINGS } from "./mirror_topics/managed_settings.ts";

export const MANAGED_TOPIC_SETTINGS: ReadonlySet<string> = new Set(
  MIRROR_STATE_SETTINGS,
);
