// The last copy of everything but records and offsets, just before clients change clusters.

import type { Comparison, Item } from "../compare/item.ts";
import type { MirroredTopic } from "../mirrored_topic.ts";
import { asError } from "../../../client/client_error.ts";
import { intervalMs } from "../flow_config.ts";
import { mapAtOnce } from "../clients.ts";
import {
  changeTopicSettings,
  returnedSettings,
  settingChanges,
  targetTopicOf,
} from "../topic_settings.ts";
import { copyGroupSettings } from "../group_settings.ts";
import { copiesAccess, copiesAllAccess, copyAccess } from "../access.ts";
import { isDenied } from "../../inventory/read_errors.ts";

export interface CutoverFailure {
  readonly error: Error;
  /** Whether it fails the command only with `--strict`. */
  readonly isWarning?: boolean;
}

/**
 * @param items The comparison before the cutover.
 * @returns The failures. None stops a cutover, which may be an emergency.
 */
export async function copyAtCutover(
  direction: Comparison,
  topics: readonly MirroredTopic[],
  items: readonly Item[],
): Promise<CutoverFailure[]> {
  const { flow, to, isBack, isNarrowed } = direction;
  const failures: CutoverFailure[] = [];
  const noteFailure = (error: unknown, mayBeDenied = false): void =>
    void failures.push({
      error: asError(error),
      isWarning: mayBeDenied && isDenied(error),
    });
  const isOptional = !copiesAllAccess(direction);
  if (intervalMs(flow.config, "sync.topic.configs") !== null) {
    await mapAtOnce(topics, async ({ original, copy, hasOriginal }) => {
      if (!hasOriginal) return;
      const target = isBack ? original! : copy!;
      if (target.settings.all.size === 0) return;
      const settings = isBack
        ? returnedSettings(copy!, original!.settings)
        : original!.settings;
      const changes = settingChanges(
        flow,
        settings,
        targetTopicOf(target, "cutover"),
      );
      await changeTopicSettings(to, target.name, changes).catch(noteFailure);
    });
  }
  await copyGroupSettings(direction).catch((error) =>
    noteFailure(error, isOptional)
  );
  if (copiesAccess(direction)) {
    const names = new Set(topics.map(({ topic }) => topic));
    const promoted = {
      has: (topic: string) => names.has(topic),
      arePromoted: true,
    };
    const stage = !isNarrowed
      ? "cutover"
      : topics.every((each) => each.keepsOffsets)
      ? "exact"
      : "translated";
    const isDue = items.some(({ kind, status }) =>
      kind === "ACL" && status === "behind"
    );
    await copyAccess(direction, promoted, stage).catch((error) =>
      noteFailure(error, isOptional && !isDue)
    );
  }
  return failures;
}
