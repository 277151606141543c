// Converts planning errors into command errors.

import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { PlanError } from "../../replication/planner/plan_types.ts";

/**
 * Computes a plan.
 *
 * @param advice What to do if no plan is possible.
 * @throws {ExitError} `REFUSED`, if no plan is possible.
 */
export function withPlanErrors<T>(plan: () => T, advice?: string): T {
  try {
    return plan();
  } catch (error) {
    if (!(error instanceof PlanError)) throw error;
    throw new ExitError(
      ExitCode.REFUSED,
      advice === undefined ? error.message : `${error.message}: ${advice}`,
    );
  }
}
