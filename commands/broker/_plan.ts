// Prints or executes a reassignment plan that a command has computed itself.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { OutputFormat } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { PartitionReassignment } from "../../core/client/admin/types.ts";
import type { MovePlan } from "../../core/replication/planner/plan_types.ts";
import { targetOf } from "../../core/replication/metadata/reassigning_replicas.ts";
import { summaryOf } from "../../core/tools/reassignment/summary.ts";
import { runMoves } from "../../core/tools/reassignment/execute.ts";
import { requireAlterCluster } from "../../core/tools/admin/permissions.ts";

export const dryRunFlag = {
  "dry-run": {
    kind: "switch",
    doc: "Show the reassignment without executing it",
  },
} as const;

interface PlanFlags {
  readonly rate: number | null;
  readonly concurrency: number | undefined;
  readonly detach: boolean;
  readonly output: OutputFormat;
  /** This command without its flags, for messages. */
  readonly again: string;
}

/** Prints a plan, and checks that the user may execute it. */
export async function previewPlan(
  context: CommandContext,
  admin: Admin,
  plan: MovePlan,
  { rate, output }: Pick<PlanFlags, "rate" | "output">,
): Promise<void> {
  await printRows(context.out, output, {
    columns: ["topic", "partition", "from", "to", "sizeBytes"]
      .map((field) => ({ field })),
    nameField: "topic",
    rows: plan.moves.map((move) => ({ ...move })),
  });
  context.note(summaryOf(plan, rate));
  await requireAlterCluster(admin);
}

/**
 * Executes a plan.
 *
 * @param begun Reassignments that an earlier call started, which are also waited for.
 * @returns The exit code.
 */
export async function runPlan(
  context: CommandContext,
  admin: Admin,
  { plan, begun }: {
    readonly plan: MovePlan;
    readonly begun: readonly PartitionReassignment[];
  },
  flags: PlanFlags,
): Promise<number> {
  if (plan.moves.length > 0) context.note(summaryOf(plan, flags.rate));
  if (begun.length > 0) {
    context.note(
      `${begun.length} partition${begun.length === 1 ? " is" : "s are"} ` +
        "already being reassigned",
    );
  }
  return await runMoves(
    context,
    admin,
    [
      ...begun.map((move) => ({ ...move, replicas: targetOf(move) })),
      ...plan.moves.map((move) => ({ ...move, replicas: move.to })),
    ].map(({ topic, partition, replicas }) => ({
      topic,
      partition,
      replicas,
      logDirs: replicas.map(() => null),
    })),
    {
      bytesPerSecond: flags.rate,
      concurrency: flags.concurrency,
      isDetached: flags.detach,
      isAdditional: false,
      isForced: false,
      output: flags.output,
      again: flags.again,
    },
  );
}
