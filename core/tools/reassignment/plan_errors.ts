// Converts planning errors into command errors.

import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { PlanError } from "../../replication/planner/plan_types.ts";

/**
 * Makes a plan.
 *
 * @param advice What to do where there is none.
 * @throws {ExitError} `REFUSED`, where there is none.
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
