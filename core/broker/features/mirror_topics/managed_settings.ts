/** The topic settings that hold a mirror topic's state. */
export const MIRROR_STATE_SETTINGS: readonly string[] = [
  "mirror.promoted.offsets",
  "mirror.source",
  "mirror.state",
];
