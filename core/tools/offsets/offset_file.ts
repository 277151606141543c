// Builds an offset plan from a file.

import type { CommandContext } from "../cli/command.ts";
import { readText, sourceName } from "../cli/read_text.ts";
import { UsageError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import {
  type ImportedOffset,
  omittedMetadataWarning,
  parseOffsetCsv,
} from "./offset_csv.ts";
import { type OffsetChange, planOffsets } from "./offset_plan.ts";

/**
 * Reads a file, or standard input for `-`.
 *
 * @throws {UsageError} If the file has no offsets for one of the groups, which would
 * otherwise silently stay unchanged.
 */
export async function readOffsetFile(
  context: CommandContext,
  path: string,
  groups: readonly string[],
): Promise<ImportedOffset[]> {
  const name = sourceName(path);
  const offsets = parseOffsetCsv(await readText(context, path), name, groups);
  const present = new Set(offsets.map(({ group }) => group));
  const missing = groups.filter((group) => !present.has(group));
  if (present.size > 0 && missing.length === 0) {
    const chosen = offsets.filter(({ group }) =>
      groups.length === 0 || groups.includes(group)
    );
    const omitted = chosen.filter(({ hasListedMetadata }) => hasListedMetadata);
    if (omitted.length > 0) context.note(omittedMetadataWarning(omitted));
    return chosen;
  }
  throw new UsageError(
    present.size === 0
      ? `${name}: has no offsets; expected lines of ` +
        "[GROUP,]TOPIC,PARTITION,OFFSET"
      : `${name}: has offsets for ${listed([...present])}, but none for ` +
        `${listed(missing)}`,
  );
}

function listed(groups: readonly string[]): string {
  const shown = groups.slice(0, 5).join(", ");
  return groups.length > 5 ? `${shown} and ${groups.length - 5} more` : shown;
}

/** Builds a plan from explicitly listed offsets. */
export function planGiven(
  admin: Admin,
  offsets: readonly ImportedOffset[],
  isExact: boolean = false,
): Promise<OffsetChange[]> {
  const byGroup = Map.groupBy(offsets, ({ group }) => group);
  const scopes = [...byGroup].map(([group, partitions]) => ({
    group,
    partitions,
  }));
  if (scopes.length === 0) return Promise.resolve([]);
  return planOffsets(admin, scopes, {
    kind: "given",
    isExact,
    offsets: new Map([...byGroup].map(([group, list]) => [
      group,
      new Map(list.map((place) => [partitionKey(place), place])),
    ])),
  });
}
