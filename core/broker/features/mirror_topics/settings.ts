/** The topic settings that hold a mirror topic's state; `kq mirror` sets them. */
export const MIRROR_SETTINGS: readonly string[] = [
  "mirror.promoted.offsets",
  "mirror.source",
  "mirror.state",
];
