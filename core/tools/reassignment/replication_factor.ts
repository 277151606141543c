// Plans the reassignment for a new replication factor.

import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { planReassignment } from "../../replication/planner/plan_reassignment.ts";
import { readPlacement } from "./placement.ts";
import { withPlanErrors } from "./plan_errors.ts";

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
