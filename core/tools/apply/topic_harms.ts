// What a plan's changes to existing topics may do to their records; see `cli/harm.ts`.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import type { CommandContext } from "../cli/command.ts";
import type { Harm } from "../cli/harm.ts";
import { retentionHarms } from "../configs/retention_cost.ts";
import { movedKeyHarms } from "../topics/added_partitions.ts";
import type { Change } from "./plan.ts";

/** Warns of the keys that validated changes misplace, and of the records that they delete. */
export async function topicHarms(
  context: CommandContext,
  admin: Admin,
  changes: readonly Change[],
): Promise<Harm[]> {
  const grown = changes.filter(({ step }) => step.type === "addPartitions");
  const configured = changes.flatMap(({ name, step }) =>
    step.type === "configure"
      ? [{
        resource: { type: ConfigResourceType.topic, name },
        changes: step.changes,
      }]
      : []
  );
  return [
    ...await movedKeyHarms(context, admin, grown.map(({ name }) => name)),
    ...await retentionHarms(context, admin, configured),
  ];
}
