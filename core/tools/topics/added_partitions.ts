// The warning for adding partitions to a compacted topic.

import type { Admin } from "../../client/admin.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import { nameList } from "../cli/item_errors.ts";
import { ifAvailable } from "./replica_status.ts";
import type { CommandContext } from "../cli/command.ts";

/** Call it before these topics get more partitions. Skips topics whose settings the user may not read. */
export async function warnOfMovedKeys(
  context: CommandContext,
  admin: Admin,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return;
  const described = await ifAvailable(
    admin.describeConfigs(
      names.map((name) => ({ type: ConfigResourceType.topic, name })),
    ),
  );
  const compacted = described.filter(({ entries }) =>
    entries.some(({ name, value }) =>
      name === "cleanup.policy" && value?.includes("compact")
    )
  ).map(({ resource }) => resource.name);
  if (compacted.length === 0) return;
  context.note(
    `warning: ${
      nameList(compacted)
    }: adding partitions to a compacted topic sends keys to other partitions, ` +
      "where new values and tombstones do not replace their old values",
  );
}
