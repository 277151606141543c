// The feature levels of KRaft clusters that kq can adopt and export.
//
// Source: `MetadataVersion` and `Feature` of Apache Kafka 4.4.0.

export const METADATA_VERSION = "metadata.version";
export const ELR_VERSION = "eligible.leader.replicas.version";

/** The highest `metadata.version` of each release. */
export const RELEASE_LEVELS = {
  "3.3": 7,
  "3.4": 8,
  "3.5": 11,
  "3.6": 14,
  "3.7": 19,
  "3.8": 20,
  "3.9": 21,
  "4.0": 25,
  "4.1": 27,
  "4.2": 29,
  "4.3": 30,
  "4.4": 33,
} as const;

export type KafkaRelease = keyof typeof RELEASE_LEVELS;

export const KAFKA_RELEASES = Object.keys(RELEASE_LEVELS) as KafkaRelease[];

export const KRAFT_VERSION = "kraft.version";

/** For the levels 1, 2, … of each feature: the first `metadata.version` that enables it. */
const FEATURE_SINCE: Readonly<Record<string, readonly number[]>> = {
  [KRAFT_VERSION]: [21],
  "transaction.version": [24, 24],
  "group.version": [22],
  [ELR_VERSION]: [26],
  "share.version": [28, 31],
  "streams.version": [29],
};

/** The level of every feature in a new cluster with this `metadata.version`; 0 is off. */
export function defaultFeatures(level: number): Map<string, number> {
  return new Map([
    [METADATA_VERSION, level],
    ...Object.entries(FEATURE_SINCE).map(([name, since]) =>
      [name, since.filter((first) => first <= level).length] as const
    ),
  ]);
}

/** The highest level of each feature in the newest release. */
export const MAX_FEATURE_LEVELS: ReadonlyMap<string, number> = defaultFeatures(
  RELEASE_LEVELS["4.4"],
);

/** The first `metadata.version` that can store each of these. */
export const FIRST_LEVEL_WITH = {
  scram: 11,
  tokens: 14,
  directories: 17,
  groupConfigs: 22,
  twoPhaseCommitAcls: 26,
  cidrAcls: 32,
} as const;

/** The oldest release that runs a `metadata.version`; `undefined` if it is too new. */
export function releaseOf(level: number): KafkaRelease | undefined {
  return KAFKA_RELEASES.find((release) => RELEASE_LEVELS[release] >= level);
}

/** Kafka's name of a `metadata.version`, such as `3.9-IV0`; `undefined` if kq has none. */
export function metadataVersionName(level: number): string | undefined {
  const release = releaseOf(level);
  if (release === undefined || level < RELEASE_LEVELS["3.3"]) return undefined;
  const previous = KAFKA_RELEASES[KAFKA_RELEASES.indexOf(release) - 1];
  // 3.3-IV0 is level 4.
  const first = previous === undefined ? 4 : RELEASE_LEVELS[previous] + 1;
  return `${release}-IV${level - first}`;
}

/** Reads `3.9`, `3.9.1` or `3.9-IV0`; `undefined` for a version that kq does not know. */
export function parseMetadataVersion(text: string): number | undefined {
  const release = /^(\d+\.\d+)(\.\d+)*$/.exec(text)?.[1];
  if (release !== undefined) return RELEASE_LEVELS[release as KafkaRelease];
  return Array.from({ length: RELEASE_LEVELS["4.4"] + 1 }, (_, level) => level)
    .find((level) => metadataVersionName(level) === text);
}
