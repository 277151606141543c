// Changes the replication factor of topics: plans and starts the reassignment in one
// step.

import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { planReassignment } from "../../replication/planner/plan_reassignment.ts";
import { ReassignmentStart } from "./start.ts";
import { summaryOf } from "./summary.ts";
import { checkedPlan } from "./execute.ts";
import { readPlacement } from "./placement.ts";
import { withPlanErrors } from "./plan_errors.ts";
import { requireAlterCluster } from "../access/permissions.ts";

/** @throws {ExitError} If that many replicas cannot be placed, or a reassignment in progress has another count. */
export async function planFactor(
  admin: Admin,
  names: readonly string[],
  factor: number,
): Promise<ReturnType<typeof planReassignment>> {
  const { brokers, partitions } = await readPlacement(admin);
  const skipped = partitions.find(({ topic, isFixed, replicas }) =>
    isFixed && names.includes(topic) && replicas.length !== factor
  );
  if (skipped !== undefined) {
    throw new ExitError(
      ExitCode.REFUSED,
      `cannot change the replication factor while ${partitionKey(skipped)} ` +
        "is being reassigned: wait for that (kq reassign status), or cancel it (kq reassign cancel)",
    );
  }
  return withPlanErrors(() =>
    planReassignment(
      partitions.map((each) =>
        names.includes(each.topic) ? each : { ...each, isFixed: true }
      ),
      brokers,
      {
        holders: [
          ...new Set([
            ...brokers.map(({ id }) => id),
            ...partitions.flatMap(({ replicas }) => replicas),
          ]),
        ],
        replicationFactor: factor,
        even: [],
      },
    )
  );
}

/**
 * Starts the reassignment, and does not wait for the new replicas.
 *
 * @returns The errors of rejected topics, by name.
 * @throws {ExitError} As `planFactor` does.
 */
export async function changeFactor(
  context: CommandContext,
  admin: Admin,
  { names, factor, validateOnly }: {
    readonly names: readonly string[];
    readonly factor: number;
    readonly validateOnly: boolean;
  },
): Promise<Map<string, Error>> {
  const plan = await planFactor(admin, names, factor);
  const wanted = await checkedPlan(
    admin,
    plan.moves.map(({ topic, partition, to }) => ({
      topic,
      partition,
      replicas: to,
      logDirs: to.map(() => null),
    })),
    { isAdditional: false, isForced: false },
  );
  context.note(summaryOf(plan, null));
  if (wanted.length === 0) return new Map();
  if (validateOnly) {
    await requireAlterCluster(admin);
    return new Map();
  }
  const errors = await new ReassignmentStart(context, admin, null).begin(
    wanted,
  );
  if (plan.copiedReplicas > 0 && errors.size < wanted.length) {
    context.note("kq reassign status shows the progress of the new replicas");
  }
  return new Map(wanted.flatMap((move) => {
    const error = errors.get(partitionKey(move));
    return error === undefined ? [] : [[move.topic, error]];
  }));
}
