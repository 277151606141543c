// Checks whether more partitions would misplace the keys of a compacted topic.

import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { nameList } from "../cli/item_errors.ts";
import type { CommandContext } from "../cli/command.ts";
import type { Harm } from "../cli/harm.ts";
import { configsToCheck } from "./configs_to_check.ts";
import { deletableBounds } from "./purge_offsets.ts";

/** Call it before these topics get more partitions. It warns of what it finds. */
export async function movedKeyHarms(
  context: CommandContext,
  admin: Admin,
  names: readonly string[],
): Promise<Harm[]> {
  const filled = await withRecords(admin, names);
  if (filled.length === 0) return [];
  const described = await configsToCheck(
    context,
    admin,
    filled,
    "whether a topic is compacted",
  );
  const policyOf = new Map(described.map(({ resource, entries }) => [
    resource.name,
    entries.find(({ name }) => name === "cleanup.policy")?.value,
  ]));
  const compacted = filled.filter((name) =>
    policyOf.get(name)?.includes("compact")
  );
  if (compacted.length > 0) {
    context.note(
      `warning: ${
        nameList(compacted)
      }: adding partitions to a compacted topic sends keys to other partitions, ` +
        "where new values and tombstones do not replace their old values",
    );
  }
  const isUnknown = filled.some((name) => policyOf.get(name) === undefined);
  return compacted.length > 0 || isUnknown ? ["misplace keys"] : [];
}

/** The topics that are not known to be empty. */
async function withRecords(
  admin: Admin,
  names: readonly string[],
): Promise<string[]> {
  if (names.length === 0) return [];
  const topics = await admin.describeTopics(names);
  // A request for a partition without a leader would wait for one.
  const bounds = await deletableBounds(
    admin,
    topics.flatMap(({ partitions }) => partitions)
      .filter(({ leader }) => leader >= 0),
  );
  return topics.filter(({ partitions }) =>
    partitions.some((each) => {
      const { start = null, end = null } = bounds.get(partitionKey(each)) ?? {};
      return start === null || start !== end;
    })
  ).map(({ name }) => name);
}
