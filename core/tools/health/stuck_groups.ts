// The groups whose running consumers make no progress, as their group coordinators have observed.

import type { Admin } from "../../client/admin.ts";
import { diagnose } from "../../coordinators/groups/progress/diagnosis.ts";
import { bestEffort } from "../change/best_effort.ts";
import { notChecked, unsupportedCheck } from "../cli/check_result.ts";
import type { CommandContext } from "../cli/command.ts";
import { isDiagnosable, observedFacts } from "../groups/group_facts.ts";

const CHECK = "whether groups are stuck";

export type StuckGroup = { readonly group: string; readonly summary: string };

/** Never rejects, but reports what it could not check. */
export async function stuckGroups(
  context: CommandContext,
  admin: Admin,
): Promise<StuckGroup[]> {
  const found = await bestEffort(admin, async () =>
    await observedFacts(
      admin.cluster,
      (await admin.listGroups()).filter(isDiagnosable),
    ));
  if (found instanceof Error) {
    context.notChecked(notChecked(CHECK, found));
    return [];
  }
  const [error] = found.errors.values();
  if (error !== undefined) context.notChecked(notChecked(CHECK, error));
  if (!found.isSupported) {
    context.notChecked(
      unsupportedCheck(CHECK, "only kq brokers observe groups"),
    );
  }
  return [...found.groups.values()].flatMap((facts) => {
    const { kind, isStalled, summary } = diagnose(facts);
    return isStalled || kind === "stuck"
      ? [{ group: facts.groupId, summary }]
      : [];
  }).sort((a, b) => a.group.localeCompare(b.group));
}
