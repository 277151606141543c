// Shared code of `kq broker demote` and `kq broker promote`.

import type { Admin } from "../../core/client/admin.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import type { planDemotion } from "../../core/replication/planner/plan_leadership.ts";
import type { PlannedMove } from "../../core/replication/planner/plan_types.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { partitionLabel } from "../../core/tools/topics/topic_partitions.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";
import { runChange, undoFlags } from "../../core/tools/change/change.ts";
import {
  connectionFlags,
  dryRunFlags,
  type FlagValues,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { readPlacement } from "../../core/tools/reassignment/placement.ts";
import {
  byPartition,
  orderUndo,
} from "../../core/tools/reassignment/reassignment_undo.ts";
import { existingBrokers } from "./_node_brokers.ts";
import {
  changeMark,
  maintenanceLine,
  type Mark,
  type MarkChange,
  markUndo,
} from "../../core/tools/brokers/broker_marks.ts";
import { joinUndos, undoOf } from "../../core/tools/change/undo.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { brokerList } from "../../core/replication/metadata/replica_logs.ts";
import { type Effects, errorsOf } from "../../core/tools/change/effects.ts";
import { replicasOf } from "../../core/tools/reassignment/move_effects.ts";

export const leadershipFlags = {
  ...dryRunFlags,
  ...undoFlags,
  ...listingFlags,
  ...outputFlags,
  ...connectionFlags,
} as const;

/** @returns The exit code. */
export function changeLeadership(
  context: CommandContext,
  flags: FlagValues<typeof leadershipFlags>,
  { brokers, plan, whyStuck, warn, maintenance }: {
    readonly brokers: string;
    readonly plan: typeof planDemotion;
    readonly whyStuck: string;
    readonly maintenance: "start" | "end" | "keep";
    readonly warn?: (context: CommandContext, admin: Admin) => Promise<void>;
  },
): Promise<number> {
  const named = parseBrokerIds("ID", brokers);
  return withAdmin(context, flags, async (admin) => {
    await incompleteIfHidden(context, admin, "topics");
    const placement = await readPlacement(admin);
    const ids = existingBrokers(context, placement, named);
    const others = placement.maintenance.ids.filter((id) => !ids.includes(id));
    const { moves, stuck } = plan(
      // Other brokers in maintenance do not take over.
      placement.partitions.map((each) => ({
        ...each,
        isr: each.isr.filter((id) => !others.includes(id)),
      })),
      ids,
    );
    await requireAlterCluster(admin);
    const isStart = maintenance === "start";
    if (isStart) requireMaintenance(placement.maintenance);
    const change: MarkChange = {
      mark: "maintenance",
      isSet: isStart,
      ids: maintenance === "keep"
        ? []
        : ids.filter((id) =>
          placement.maintenance.ids.includes(id) !== isStart
        ),
    };
    await changeMark(admin, change, true);
    for (
      const [reason, alike] of Map.groupBy(
        stuck,
        ({ isFixed, replicas }) =>
          isFixed ? "a reassignment is in progress" : maintenance !== "end" &&
              replicas.some((id) => others.includes(id))
            ? "the other replicas are in maintenance or out of sync"
            : whyStuck,
      )
    ) {
      const text = `cannot change the leader of ${
        nameList(alike.map(partitionLabel))
      }: ${reason}`;
      if (isStart) {
        context.note(
          `warning: ${text}; the controller changes it as soon as it can`,
        );
      } else context.incomplete(text);
    }
    if (moves.length + stuck.length === 0) {
      context.note("no partition needs another leader");
    }
    await warn?.(context, admin);
    const subject = `the maintenance of broker ${change.ids.join(", ")}`;
    const errors = await runChange(context, admin, flags, {
      undo: () =>
        joinUndos([
          undoOf(subject, markUndo(change)),
          byPartition(moves, orderUndo),
        ]),
      confirm: () => context.stopIfIncomplete(),
      run: async (isDryRun, effects) => {
        if (isDryRun) return null;
        const setMaintenance = () =>
          effects.track(
            change.ids.map(() => subject),
            () => changeMark(admin, change),
          );
        if (!isStart) await setMaintenance();
        const errors = moves.length === 0
          ? null
          : await reorderAndElect(admin, effects, moves);
        // Last, or the controller would elect other leaders first.
        if (isStart) await setMaintenance();
        return errors;
      },
    });
    for (const id of isStart ? ids : change.ids) {
      if (flags["dry-run"]) {
        noteDryRun(context, `${maintenance} the maintenance of broker ${id}`);
      } else {context.note(
          isStart
            ? maintenanceLine(id)
            : `broker ${id} is no longer in maintenance`,
        );}
    }
    const items = moves.map((move) => ({
      ...move,
      name: partitionLabel(move),
      error: errors?.get(partitionKey(move)) ?? null,
    }));
    await printRows(context.out, flags.output, {
      columns: ["topic", "partition", "from", "to"].map((field) => ({ field })),
      nameField: "topic",
      rows: items.map(({ topic, partition, from, to, error }) => ({
        topic,
        partition,
        from,
        to,
        ...errorField(error),
      })),
    });
    return reportItems(context, items);
  });
}

/** @throws {ExitError} Unless every broker would honor a maintenance as controller. */
function requireMaintenance({ unsupported }: Mark): void {
  if (unsupported.length === 0) return;
  throw new ExitError(
    ExitCode.FAILED,
    `--maintenance needs kq on all brokers, and is not supported by ${
      brokerList(unsupported)
    }: demote without this flag; nothing was changed`,
  );
}

/** Waits until the metadata shows the new leaders. Returns the errors by `partitionKey`. */
async function reorderAndElect(
  admin: Admin,
  effects: Effects,
  moves: readonly PlannedMove[],
): Promise<Map<string, Error | null>> {
  const results = await effects.track(
    moves.map(replicasOf),
    () =>
      admin.alterPartitionReassignments(
        moves.map(({ topic, partition, to }) => ({
          topic,
          partition,
          replicas: to,
        })),
      ),
    errorsOf,
  );
  const errors = new Map<string, Error | null>(
    results.map((each) => [partitionKey(each), each.error]),
  );
  let pending = moves.filter((move) => !errors.get(partitionKey(move)));
  const deadlineMs = admin.cluster.deadline();
  for (let attempt = 1; pending.length > 0; attempt++) {
    const elections = await admin.electLeaders("preferred", pending);
    const topics = await admin.describeTopics([
      ...new Set(pending.map(({ topic }) => topic)),
    ]);
    const leaders = new Map(
      topics.flatMap(({ partitions }) => partitions).map((
        each,
      ) => [partitionKey(each), each.leader]),
    );
    pending = pending.filter((move) =>
      leaders.get(partitionKey(move)) !== move.to[0]
    );
    if (
      pending.length === 0 || await admin.cluster.pause(attempt, deadlineMs)
    ) continue;
    const failures = new Map(
      elections.filter(({ error }) =>
        error?.errorName !== "ELECTION_NOT_NEEDED"
      ).map((each) => [partitionKey(each), each.error]),
    );
    for (const key of pending.map(partitionKey)) {
      errors.set(
        key,
        failures.get(key) ??
          new KafkaError(
            "REQUEST_TIMED_OUT",
            "the leader has not changed yet; see kq reassign status, and repeat this command",
          ),
      );
    }
    break;
  }
  return errors;
}
