// Executes a reassignment plan: starts it, reports progress, and returns when it is
// complete. The reassignments continue even if the command is interrupted.

import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { type FlagValues, type OutputFormat } from "../cli/args/flags.ts";
import { printRows } from "../cli/formats/rows.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import { errorField, reportItems } from "../cli/item_errors.ts";
import { ReassignmentStart, type WantedMove } from "./start.ts";
import { checkMoves, type CheckOptions } from "./checks.ts";
import { originOf } from "../../replication/metadata/reassigning_replicas.ts";
import { throttleFlag } from "./throttle.ts";
import type { Reassignment } from "./reassignment_file.ts";
import { directoryBrokers } from "./replica_directories.ts";
import { minInSyncOf } from "../topics/replica_status.ts";
import { throttleWarnings } from "./throttle_warnings.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { requireAlterCluster } from "../access/permissions.ts";
import { follow } from "./follow.ts";
import { failuresOf, type MoveStates } from "./plan_step.ts";
import { clearingFailures } from "./throttle_configs.ts";
import { undoFlags } from "../change/change.ts";
import type { CallFlags } from "../../platform/base/command_call.ts";
import { spaceWarnings } from "./disk_space.ts";
import { knownNodes } from "./broker_status.ts";
import { sharedNodeWarnings } from "./shared_nodes.ts";
import type { Effects } from "../change/effects.ts";
import { replicasOf, THROTTLES } from "./move_effects.ts";

export const moveFlags = {
  ...throttleFlag(
    "Replication throttle per broker, such as 30MB/s (default: no limit)",
  ),
  concurrency: {
    kind: "whole",
    min: 1,
    doc: "Maximum partitions reassigned at the same time (default: all)",
  },
  detach: {
    kind: "switch",
    doc: "Start the reassignment and exit without waiting",
  },
  ...undoFlags,
} as const;

/** The flags with which an undo moves replicas at the same pace as its change. */
export function paceOf(
  { throttle, concurrency }: {
    readonly throttle?: string;
    readonly concurrency?: number;
  },
): CallFlags {
  return { throttle, concurrency: concurrency?.toString() };
}

/** @throws {UsageError} If `moveFlags` contradict each other. */
export function checkMoveFlags(
  { detach, concurrency }: FlagValues<typeof moveFlags>,
): void {
  if (!detach || concurrency === undefined) return;
  throw new UsageError(
    "--detach starts all partitions at once, so it cannot be used with --concurrency",
  );
}

interface MoveRunOptions {
  readonly effects: Effects;
  readonly bytesPerSecond: number | null;
  /** The limit for moves between the log directories of a broker. */
  readonly directoryBytesPerSecond?: number | null;
  readonly concurrency: number | undefined;
  readonly isDetached: boolean;
  readonly isDryRun?: boolean;
  readonly output: OutputFormat;
  /** This command without its flags, for messages. */
  readonly again: string;
  /** Replaces the advice on how to cancel. */
  readonly cancel?: string;
  /** The command that removes the throttles afterwards, if `again` does not. */
  readonly unthrottle?: string;
}

/**
 * Executes a plan from `checkedPlan`.
 *
 * @returns The exit code.
 * @throws {ExitError} If it is interrupted.
 */
export async function runMoves(
  context: CommandContext,
  admin: Admin,
  wanted: readonly WantedMove[],
  options: MoveRunOptions,
): Promise<number> {
  if (wanted.length === 0) context.note("the plan moves no partition");
  const { bytesPerSecond, directoryBytesPerSecond = null } = options;
  const warnings = await throttleWarnings(
    admin,
    wanted,
    bytesPerSecond,
    directoryBytesPerSecond !== null,
  );
  for (
    const line of [
      ...warnings,
      ...await placementWarnings(context, admin, wanted),
    ]
  ) {
    context.note(line);
  }
  if (options.isDryRun) {
    await requireAlterCluster(admin);
    for (const { topic, partition, before, replicas } of wanted) {
      noteDryRun(
        context,
        `move ${topic}:${partition} from ${before} to ${replicas}`,
      );
    }
    return ExitCode.DONE;
  }
  const { effects } = options;
  if (directoryBytesPerSecond !== null) effects.mayHaveChanged(THROTTLES);
  for (const move of wanted) {
    if (move.isMoving) effects.mayHaveChanged(replicasOf(move));
  }
  const start = new ReassignmentStart(context, admin, bytesPerSecond, effects);
  const { errors, uncleared } = await applyPlan(context, admin, {
    moves: wanted,
    start,
  }, options).finally(() => start.throttles.noteReplacedRates());
  const items = wanted.map((move) => ({
    move,
    name: partitionKey(move),
    error: errors.get(partitionKey(move)) ?? null,
  }));
  await printRows(context.out, options.output, {
    columns: ["topic", "partition", "from", "to", "moved"]
      .map((field) => ({ field })),
    nameField: "topic",
    rows: items.map(({ move, error }) => ({
      topic: move.topic,
      partition: move.partition,
      from: move.before,
      to: move.replicas,
      moved: error === null && !options.isDetached,
      ...errorField(error),
    })),
  });
  return reportItems(context, [...items, ...uncleared]);
}

/** The warnings about the targets of a plan: shared nodes, and full disks. */
export async function placementWarnings(
  context: CommandContext,
  admin: Admin,
  plan: readonly Omit<WantedMove, "isMoving">[],
): Promise<string[]> {
  return [
    ...sharedNodeWarnings(plan, knownNodes(admin)),
    ...await spaceWarnings(context, admin, plan),
  ];
}

/** Runs all checks before anything is changed. @throws {ExitError} */
export async function checkedPlan(
  admin: Admin,
  plan: readonly Reassignment[],
  options: CheckOptions,
): Promise<WantedMove[]> {
  const names = [...new Set(plan.map(({ topic }) => topic))];
  const [topics, moving, logDirs] = await Promise.all([
    admin.describeTopics(names),
    admin.listPartitionReassignments(),
    hasDirectories(plan) ? admin.describeLogDirs() : null,
  ]);
  const known = topics.filter(({ error }) => error === null);
  const [{ nodes }, minInSync] = await Promise.all([
    admin.describeCluster(),
    minInSyncOf(admin, known.map(({ name }) => name), { isSetOnly: true }),
  ]);
  const liveBrokers = new Set(nodes.map(({ id }) => id));
  checkMoves(
    plan,
    { topics, moving, logDirs, liveBrokers, minInSync },
    options,
  );
  const moves = new Map(moving.map((move) => [partitionKey(move), move]));
  const placed = new Map(
    known.flatMap(({ partitions }) => partitions)
      .map((each) => [partitionKey(each), each.replicas]),
  );
  return plan.map((item) => {
    const move = moves.get(partitionKey(item));
    const before = move === undefined
      ? placed.get(partitionKey(item))!
      : originOf(move);
    return { ...item, before, isMoving: move !== undefined };
  });
}

interface Outcome {
  /** By `partitionKey`. */
  readonly errors: ReadonlyMap<string, Error>;
  readonly uncleared: readonly { name: string; error: Error }[];
}

async function applyPlan(
  context: CommandContext,
  admin: Admin,
  { moves, start }: {
    readonly moves: readonly WantedMove[];
    readonly start: ReassignmentStart;
  },
  options: MoveRunOptions,
): Promise<Outcome> {
  const { directoryBytesPerSecond, concurrency } = options;
  const { throttles } = start;
  const limited = directoryBytesPerSecond ? directoryBrokers(moves) : [];
  if (directoryBytesPerSecond) {
    await throttles.setDirectories(limited, directoryBytesPerSecond);
  }
  const needsClearing = (): boolean =>
    start.hasOwnThrottles || limited.length > 0;
  if (options.isDetached) {
    const errors = await start.begin(moves, true);
    if (errors.size < moves.length) {
      context.note(
        "the reassignment continues in the background: " +
          `${statusCommand(moves, options)} shows the progress`,
      );
    }
    if (needsClearing()) context.note(throttleStays(options));
    return { errors, uncleared: [] };
  }
  const last = await follow(context, admin, {
    goal: "execute",
    moves,
    concurrency,
  }, start);
  if (!last?.isFinished) {
    for (const line of interruptionLines(moves, last?.states, options)) {
      context.note(line);
    }
    if (needsClearing()) context.note(throttleStays(options));
    throw new ExitError(ExitCode.INTERRUPTED);
  }
  const { elect, unthrottle } = last.actions;
  if (needsClearing() && unthrottle.length < moves.length) {
    context.note(throttleStays(options));
  }
  const uncleared = [
    ...await clearingFailures(
      throttles.clear(start.hasOwnThrottles ? unthrottle : [], "if-listed"),
    ),
    ...await clearingFailures(throttles.clearDirectories(limited, unthrottle)),
  ];
  await electPreferred(admin, elect);
  return { errors: failuresOf(last.states), uncleared };
}

function interruptionLines(
  moves: readonly WantedMove[],
  states: MoveStates | undefined,
  options: MoveRunOptions,
): string[] {
  const waiting = moves.filter((move) =>
    states === undefined
      ? !move.isMoving
      : states.get(partitionKey(move))!.phase === "waiting"
  );
  return [
    waiting.length === 0
      ? "interrupted: the reassignment continues without this command"
      : `interrupted: ${waiting.length} of ${moves.length} partitions are not known to have started, and those in progress continue`,
    `to see the progress: ${statusCommand(moves, options)}`,
    `to ${
      waiting.length === 0 ? "wait again" : "start the rest"
    }, with the same flags: ${options.again}`,
    options.cancel ?? "to cancel all reassignments: kq reassign cancel --all",
  ];
}

/** The first replica in a plan is the preferred leader; the leader stays if that replica is not in sync. */
async function electPreferred(
  admin: Admin,
  wanted: readonly WantedMove[],
): Promise<void> {
  if (wanted.length === 0) return;
  const topics = await admin.describeTopics([
    ...new Set(wanted.map(({ topic }) => topic)),
  ]);
  // The broker that describes them may not have the new order or ISR yet; the controller does.
  const preferred = new Map(
    wanted.map((move) => [partitionKey(move), move.replicas[0]]),
  );
  const others = topics.flatMap(({ partitions }) => partitions).filter((each) =>
    each.leader !== (preferred.get(partitionKey(each)) ?? each.leader)
  );
  if (others.length > 0) await admin.electLeaders("preferred", others);
}

function hasDirectories(plan: readonly Reassignment[]): boolean {
  return directoryBrokers(plan).length > 0;
}

/** The command that shows a plan's progress; `kq reassign status` ignores log directories. */
function statusCommand(
  plan: readonly Reassignment[],
  { again }: MoveRunOptions,
): string {
  return hasDirectories(plan)
    ? again.replace("execute", "verify")
    : "kq reassign status";
}

function throttleStays({ again, unthrottle }: MoveRunOptions): string {
  return "this cluster does not remove these throttles automatically: after " +
    `completion, ${
      unthrottle ?? again.replace("execute", "verify")
    } removes them`;
}
