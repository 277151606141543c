// The flags --release-version and --feature of kafka-storage.sh and kafka-features.sh.

import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  KAFKA_RELEASES,
  parseMetadataVersion,
} from "../../core/log/metadata_log/feature_levels.ts";

/** The `metadata.version` of a release; by default that of the newest. */
export function releaseLevel(text: string = KAFKA_RELEASES.at(-1)!): number {
  const level = parseMetadataVersion(text);
  if (level !== undefined) return level;
  throw new UsageError(
    `Unknown metadata.version ${
      JSON.stringify(text)
    }: expected a release from ${KAFKA_RELEASES[0]} to ${
      KAFKA_RELEASES.at(-1)
    }, such as 3.9 or 3.9-IV0`,
  );
}

/** Reads `NAME=LEVEL` items. */
export function featureLevels(items: readonly string[]): Map<string, number> {
  return new Map(items.map((item) => {
    const [, name, level] = /^\s*([^=\s]+)\s*=\s*(\d{1,4})\s*$/.exec(item) ??
      [];
    if (name !== undefined) return [name, Number(level)];
    throw new UsageError(
      `--feature: expected NAME=LEVEL, got ${JSON.stringify(item)}`,
    );
  }));
}
