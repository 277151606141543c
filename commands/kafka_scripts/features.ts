// kafka-features.sh

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  describeFeatures,
  featureLevel,
  type Features,
} from "../../core/client/admin/features.ts";
import {
  defaultFeatures,
  METADATA_VERSION,
  metadataVersionName,
} from "../../core/log/metadata_log/feature_levels.ts";
import { exchange } from "../../core/platform/rpc/exchange.ts";
import { errorByCode } from "../../core/platform/wire/kafka/errors.ts";
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from "../../core/platform/wire/kafka/messages/update_features.ts";
import { nodeFlags, withQuorum } from "./_controllers.ts";
import { featureLevels, releaseLevel } from "./_features.ts";
import { on, text, texts } from "./_script.ts";
import { type ActionFlags, actionOfWord, keysOf } from "./_actions.ts";

const UPDATE_FEATURES = exchange(updateFeaturesRequest, updateFeaturesResponse);

const UpgradeType = { UPGRADE: 1, SAFE_DOWNGRADE: 2, UNSAFE_DOWNGRADE: 3 };

const FLAGS = {
  "release-version": text("Set every feature to its level in this release"),
  "metadata": text("Set only metadata.version, such as 3.9-IV0"),
  "feature": texts("NAME=LEVEL; with disable, NAME"),
  "unsafe": on("Downgrade even if metadata is lost"),
  "dry-run": on("Only validate the change"),
  ...nodeFlags,
} as const;

type Flags = FlagValues<typeof FLAGS>;

const CONNECTION = keysOf(nodeFlags);
const UPDATE = [...CONNECTION, "feature", "dry-run"] as const;
const RELEASE = ["release-version", "metadata"] as const;

const ACTION_FLAGS = {
  "describe": { uses: CONNECTION },
  "upgrade": { uses: [...UPDATE, ...RELEASE] },
  "downgrade": { uses: [...UPDATE, ...RELEASE, "unsafe"] },
  "disable": {
    uses: [...UPDATE, "metadata", "unsafe"],
    rejects: [[["release-version"], "to lower a level, use downgrade"]],
  },
  "version-mapping": { uses: ["release-version"] },
} satisfies ActionFlags<Flags>;

export default command({
  args: [{ name: "ACTION", doc: keysOf(ACTION_FLAGS).join(", ") }],
  flags: FLAGS,
  examples: ["kq kafka-features.sh --bootstrap-server localhost:9092 describe"],
  async run(context, { flags, args: [word] }) {
    const action = actionOfWord(context, flags, ACTION_FLAGS, word);
    if (action === "version-mapping") {
      return await context.out.text(mappingOf(flags["release-version"]));
    }
    if (action === "disable" && flags.metadata !== undefined) {
      context.note(
        `warning: --metadata with disable lowers ${METADATA_VERSION} to that level; Kafka's tool needs downgrade for this`,
      );
    }
    if (action !== "describe") return await update(context, flags, action);
    await withQuorum(
      context,
      flags,
      async (cluster) =>
        await context.out.text(descriptionOf(await describeFeatures(cluster))),
    );
  },
});

function mappingOf(release: string | undefined): string {
  return [...defaultFeatures(releaseLevel(release))].map(([name, level]) =>
    name === METADATA_VERSION
      ? `${name}=${level} (${release ?? metadataVersionName(level)})\n`
      : `${name}=${level}\n`
  ).join("");
}

function descriptionOf(features: Features): string {
  const epoch = features.finalizedFeaturesEpoch;
  return features.supportedFeatures
    .toSorted((a, b) => a.name < b.name ? -1 : 1)
    .map(({ name, minVersion, maxVersion }) => {
      const cell = (level: number) =>
        (name === METADATA_VERSION
          ? metadataVersionName(level) ?? `UNKNOWN ${level}`
          : String(level)).padEnd(15);
      return [
        `Feature: ${name.padEnd(40)}`,
        `SupportedMinVersion: ${cell(minVersion)}`,
        `SupportedMaxVersion: ${cell(maxVersion)}`,
        `FinalizedVersionLevel: ${cell(featureLevel(features, name))}`,
        `Epoch: ${epoch < 0 ? "-" : epoch}\n`,
      ].join("  ");
    }).join("");
}

/** The wanted level of each feature, ordered by name. */
function wantedLevels(flags: Flags, action: string): [string, number][] {
  const { "release-version": release, metadata, feature } = flags;
  if (release !== undefined && (metadata !== undefined || feature.length > 0)) {
    throw new UsageError("--release-version excludes --metadata and --feature");
  }
  const levels = action === "disable"
    ? new Map(feature.map((name) => [name, 0]))
    : release === undefined
    ? featureLevels(feature)
    : defaultFeatures(releaseLevel(release));
  if (metadata !== undefined) {
    const level = releaseLevel(metadata);
    if ((levels.get(METADATA_VERSION) ?? level) !== level) {
      throw new UsageError(
        `--metadata and --feature give different levels of ${METADATA_VERSION}: omit one of them`,
      );
    }
    levels.set(METADATA_VERSION, level);
  }
  if (levels.size === 0) {
    throw new UsageError(`specify at least one feature to ${action}`);
  }
  return [...levels]
    .filter(([, level]) =>
      release === undefined || action !== "upgrade" || level > 0
    )
    .sort(([a], [b]) => a < b ? -1 : 1);
}

async function update(
  context: CommandContext,
  flags: Flags,
  action: string,
): Promise<number> {
  const levels = wantedLevels(flags, action);
  const isDryRun = flags["dry-run"];
  const upgradeType = action === "upgrade"
    ? UpgradeType.UPGRADE
    : flags.unsafe
    ? UpgradeType.UNSAFE_DOWNGRADE
    : UpgradeType.SAFE_DOWNGRADE;
  const response = await withQuorum(
    context,
    flags,
    (cluster) =>
      cluster.callAny(UPDATE_FEATURES, {
        validateOnly: isDryRun,
        featureUpdates: levels.map(([feature, maxVersionLevel]) => ({
          feature,
          maxVersionLevel,
          upgradeType,
        })),
      }, { deadlineMs: cluster.deadline() }),
  );
  let failedCount = 0;
  for (const [name, level] of levels) {
    // Before version 2, each feature has its own result.
    const { errorCode, errorMessage } = response.results.find(({ feature }) =>
      feature === name
    ) ?? response;
    const target = action === "disable" ? "" : ` to ${level}`;
    if (errorCode !== 0) failedCount++;
    await context.out.line(
      errorCode === 0
        ? `${name} ${isDryRun ? "can be" : "was"} ${action}d${target}.`
        : `${isDryRun ? "Can" : "Could"} not ${action} ${name}${target}. ${
          errorMessage ?? errorByCode(errorCode).name
        }`,
    );
  }
  if (failedCount === 0) return ExitCode.DONE;
  context.fail(`${failedCount} out of ${levels.length} operation(s) failed.`);
  return ExitCode.FAILED;
}
