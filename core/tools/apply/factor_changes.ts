// The reassignments of `kq apply`: one checked plan for each new replication factor.

import type { Admin } from "../../client/admin.ts";
import { requireAlterCluster } from "../access/permissions.ts";
import type { Effects } from "../change/effects.ts";
import type { Undo } from "../change/undo.ts";
import type { CommandContext } from "../cli/command.ts";
import {
  checkedFactorPlan,
  type FactorPlan,
  type FactorRequest,
  movesOfAddedPartitions,
  noteFactorPlan,
  startFactorPlan,
} from "../reassignment/factor_plan.ts";
import { reassignmentUndo } from "../reassignment/reassignment_undo.ts";

export class FactorChanges {
  readonly #plans: FactorPlan[] = [];

  constructor(
    private readonly context: CommandContext,
    private readonly admin: Admin,
    private readonly bytesPerSecond: number | null,
  ) {}

  /** Changes nothing. @throws If the factor is rejected for any partition. */
  async plan(request: FactorRequest): Promise<void> {
    const { context, admin, bytesPerSecond } = this;
    const plan = await checkedFactorPlan(admin, request);
    await noteFactorPlan(context, admin, plan, bytesPerSecond);
    if (plan.wanted.length > 0) await requireAlterCluster(admin);
    this.#plans.push(plan);
  }

  undo(throttle: string | undefined): Promise<Undo> {
    return reassignmentUndo(
      this.admin,
      this.#plans.flatMap(({ moves }) => moves),
      { throttle },
    );
  }

  /** Starts all plans, with the partitions that were added since. @returns The errors by topic. */
  async start(effects: Effects): Promise<Map<string, Error>> {
    const { context, admin, bytesPerSecond } = this;
    const added = await Promise.all(
      this.#plans.map((plan) =>
        movesOfAddedPartitions(admin, plan, plan.request.names)
      ),
    );
    const wanted = [...this.#plans.map(({ wanted }) => wanted), ...added]
      .flat();
    return await startFactorPlan(context, admin, {
      wanted,
      bytesPerSecond,
      effects,
    });
  }
}
