// Topic settings that only a feature's own commands may change.

/** Tools must not export, change or prune these. They hold a mirror topic's state. */
export const MANAGED_TOPIC_SETTINGS: ReadonlySet<string> = new Set([
  "mirror.promoted.offsets",
  "mirror.source",
  "mirror.state",
]);
