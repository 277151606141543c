// kq broker drain

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { THROTTLE_PERMISSIONS } from "../../core/tools/cli/permissions.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { PartitionReassignment } from "../../core/client/admin/types.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import {
  type MovePlan,
  planReassignment,
} from "../../core/replication/planner/plan_reassignment.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { figureOf, mbeansOf } from "../../core/tools/brokers/broker_metrics.ts";
import { quorumHealth } from "../../core/tools/health/quorum_health.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import {
  clearEarlierThrottles,
  dryRunFlag,
  type PlanFlags,
  planUndo,
  previewPlan,
  runPlan,
} from "./_plan.ts";
import { targetOf } from "../../core/replication/metadata/reassigning_replicas.ts";
import { parseThrottle } from "../../core/tools/reassignment/throttle.ts";
import {
  checkMoveFlags,
  moveFlags,
} from "../../core/tools/reassignment/execute.ts";
import { openBrokers } from "../../core/tools/reassignment/cordoned_brokers.ts";
import { withPlanErrors } from "../../core/tools/reassignment/plan_errors.ts";
import {
  type Placement,
  readPlacement,
} from "../../core/tools/reassignment/placement.ts";
import { requireVisible } from "../../core/tools/access/visibility.ts";
import { withFurtherBrokers } from "./_node_brokers.ts";
import { BROKER_ID_STEP } from "../../core/platform/config/broker/machine_brokers.ts";
import { runChange } from "../../core/tools/change/change.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";
import { drainDirectory } from "./_drain_directory.ts";
import { type Effects, errorsOf } from "../../core/tools/change/effects.ts";
import { replicasOf } from "../../core/tools/reassignment/move_effects.ts";
import { lossWarning } from "../../core/tools/change/undo.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";

/** If the cluster cannot exclude the broker from placement, new topics may land on it during the drain. */
const ROUNDS_MAX = 5;

export default command({
  details: `
    Empties a broker so that it can be decommissioned. Leadership moves to other brokers at once;
    then its replicas are reassigned to the least loaded brokers, and no other replicas move. New
    topics avoid it until kq broker add. Also works on a dead broker. With --log-dir, empties one disk
    instead: it adds that directory to cordoned.log.dirs, and moves its replicas to the broker's
    other log directories.`,
  args: [{
    name: "ID",
    flag: "broker-id",
    doc:
      "A broker id, or a comma-separated list; a node's id includes its further brokers",
  }],
  flags: {
    "log-dir": {
      kind: "text",
      value: "PATH",
      doc: "Empty only this log directory of one broker",
    },
    ...moveFlags,
    ...dryRunFlag,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Alter Cluster, AlterConfigs Cluster, Describe Topic *",
    note: THROTTLE_PERMISSIONS,
  },
  examples: [
    "kq broker drain 4 --dry-run",
    "kq broker drain 4 --throttle 30MB/s",
    "kq broker drain 4 --log-dir /disk2/kq",
  ],
  finishesItself: true,
  run: async (context, { flags, args: [text] }) => {
    const named = parseBrokerIds("ID", text);
    checkMoveFlags(flags);
    const rate = parseThrottle(flags.throttle);
    const path = flags["log-dir"];
    if (path !== undefined && named.length > 1) {
      throw new UsageError("--log-dir: expected one broker id");
    }
    return await withAdmin(context, flags, async (admin) => {
      await requireVisible(admin, "topics");
      if (path !== undefined) {
        const again = commandLine({
          command: "broker drain",
          args: [text],
          flags: { "log-dir": path, throttle: flags.throttle },
        });
        return await drainDirectory(context, admin, {
          brokerId: named[0],
          path,
        }, { ...flags, rate, again });
      }
      const placement = await readPlacement(admin);
      const known = knownBrokers(placement);
      const ids = withFurtherBrokers(context, placement, named, known);
      // An interrupted drain may have emptied only the first broker of a dead node.
      checkKnown(
        known,
        named.filter((id) =>
          !ids.some((each) => each !== id && each % BROKER_ID_STEP === id)
        ),
      );
      const plan = planDrain(placement, ids);
      noteCrowding(context, placement, plan);
      const online = ids.filter((id) => isOnline(placement, id));
      return await runChange(context, admin, flags, {
        undo: () =>
          planUndo(admin, { plan, begun: leavingOf(placement, ids) }, {
            ids: online,
            isOpen: false,
          }, flags),
        run: async (isDryRun, effects) => {
          if (!isDryRun) {
            return await drain(context, admin, {
              ids,
              placement,
              plan,
              effects,
            }, {
              ...flags,
              rate,
              again: `kq broker drain ${text}`,
            });
          }
          await previewPlan(context, admin, plan, { ...flags, rate });
          checkNoneStays(placement, ids);
        },
      });
    });
  },
});

/** @returns The exit code. */
async function drain(
  context: CommandContext,
  admin: Admin,
  { ids, placement, plan, effects }: {
    readonly effects: Effects;
    readonly ids: readonly number[];
    readonly placement: Placement;
    readonly plan: MovePlan;
  },
  flags: PlanFlags,
): Promise<number | void> {
  const isExcluded = await openBrokers(admin, ids, false, effects);
  if (isExcluded) noteOffline(context, placement, ids);
  let round = 0;
  for (; round < ROUNDS_MAX; round++) {
    const begun = leavingOf(placement, ids);
    if (plan.moves.length + begun.length === 0) break;
    await handOver(admin, effects, placement, ids);
    const exitCode = await runPlan(
      context,
      admin,
      { plan, begun },
      flags,
      effects,
    );
    if (exitCode !== ExitCode.DONE) return exitCode;
    if (flags.detach) return checkNoneStays(placement, ids);
    placement = await readPlacement(admin);
    plan = planDrain(placement, ids);
    if (plan.moves.length > 0) {
      context.note(
        lossWarning(
          `the replicas of ${
            nameList(plan.moves.map(partitionKey))
          }, which were added during the drain`,
        ),
      );
    }
  }
  // Right after a move, kq's controller is removing the throttles itself.
  if (round === 0 || !isExcluded) {
    await clearEarlierThrottles(context, admin, ids);
  }
  checkNoneStays(placement, ids);
  const duties = await remainingDuties(admin, ids);
  return reportResult(context, placement, { ids, isExcluded, duties });
}

function isOnline({ brokers, unreported }: Placement, id: number): boolean {
  return brokers.some((broker) => broker.id === id) && !unreported.includes(id);
}

function noteCrowding(
  { note }: CommandContext,
  { brokers }: Placement,
  { moves }: MovePlan,
): void {
  const domains = new Map(brokers.map(({ id, place }) => [id, place]));
  const countOf = (ids: readonly number[]) =>
    new Set(ids.map((id) => domains.get(id) ?? id)).size;
  // The domain of an offline broker is not known.
  const crowded = moves.filter(({ from, to }) =>
    from.every((id) => domains.has(id)) && countOf(to) < countOf(from)
  );
  if (crowded.length === 0) return;
  note(
    `${crowded.length} of ${moves.length} reassigned partitions will span fewer racks or machines than now, such as ${
      partitionKey(crowded[0])
    }`,
  );
}

/** Partitions that are already being reassigned away from these brokers. */
function leavingOf(
  { moving }: Placement,
  ids: readonly number[],
): PartitionReassignment[] {
  return moving.filter((move) =>
    move.removingReplicas.some((id) => ids.includes(id)) &&
    !targetOf(move).some((id) => ids.includes(id))
  );
}

/** Only a running broker can be cordoned. */
function noteOffline(
  { note }: CommandContext,
  placement: Placement,
  ids: readonly number[],
): void {
  for (const id of ids) {
    if (isOnline(placement, id)) continue;
    note(
      `broker ${id} does not respond: if it returns, drain it again so that new topics avoid it; if it is gone from a KRaft-style cluster, run kq kafka-cluster.sh unregister --id ${id}`,
    );
  }
}

/** @throws {ExitError} If a reassignment in progress, which the plan skips, targets these brokers. */
function checkNoneStays({ moving }: Placement, ids: readonly number[]): void {
  for (const move of moving) {
    const id = targetOf(move).find((id) => ids.includes(id));
    if (id === undefined) continue;
    throw new ExitError(
      ExitCode.FAILED,
      `${partitionKey(move)} will stay on broker ${id}, ` +
        "because another reassignment is in progress: wait for that (kq reassign status), " +
        "cancel it (kq reassign cancel) or replace it (kq reassign execute --additional), and drain again",
    );
  }
}

/** The brokers that are registered or have replicas. */
function knownBrokers({ brokers, partitions, moving }: Placement): number[] {
  return [
    ...brokers.map(({ id }) => id),
    ...[...partitions, ...moving].flatMap(({ replicas }) => replicas),
  ];
}

function checkKnown(known: readonly number[], ids: readonly number[]): void {
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  throw new ExitError(
    ExitCode.NOT_FOUND,
    `broker ${unknown} does not exist and has no replicas (see kq cluster ` +
      "info)",
  );
}

function planDrain(
  { brokers, partitions }: Placement,
  ids: readonly number[],
): MovePlan {
  const offline = partitions.flatMap(({ replicas }) =>
    replicas.filter((id) => !brokers.some((broker) => broker.id === id))
  );
  const holders = [...new Set([...brokers.map(({ id }) => id), ...offline])]
    .filter((id) => !ids.includes(id));
  return withPlanErrors(
    () =>
      planReassignment(partitions, brokers, {
        holders,
        replicationFactor: null,
        even: [],
      }),
    "start another broker first, or lower the replication factor with kq " +
      "topic alter TOPIC --replication-factor N",
  );
}

/** Moves leadership to other in-sync replicas before any data moves. */
async function handOver(
  admin: Admin,
  effects: Effects,
  { partitions, maintenance }: Placement,
  ids: readonly number[],
): Promise<void> {
  const led = partitions.flatMap((partition) => {
    const { leader, replicas, isr, isFixed } = partition;
    const next = replicas.find((id) =>
      isr.includes(id) && !ids.includes(id) && !maintenance.ids.includes(id)
    );
    if (isFixed || !ids.includes(leader) || next === undefined) return [];
    const rest = replicas.filter((id) => id !== next);
    return [{
      topic: partition.topic,
      partition: partition.partition,
      replicas: [
        next,
        ...rest.filter((id) => !ids.includes(id)),
        ...rest.filter((id) => ids.includes(id)),
      ],
    }];
  });
  if (led.length === 0) return;
  const results = await effects.track(
    led.map(replicasOf),
    () => admin.alterPartitionReassignments(led),
    errorsOf,
  );
  const ordered = led.filter((_, index) => results[index].error === null);
  if (ordered.length > 0) await admin.electLeaders("preferred", ordered);
}

/** Why brokers without replicas are still needed; one line each. */
async function remainingDuties(
  admin: Admin,
  ids: readonly number[],
): Promise<string[]> {
  const duties: string[] = [];
  for (const id of ids.filter((id) => admin.cluster.metadata.nodes.has(id))) {
    const count = figureOf(
      (await mbeansOf(admin, id, ["kq:type=Trash"])).mbeans,
      "LogCount",
    );
    if (!count) continue;
    duties.push(
      `broker ${id} has logs of deleted topics in its trash, which kq topic undelete may need: ` +
        "undelete those topics and drain again, or let them expire (kq topic list --deleted)",
    );
  }
  const { voters, isQuorumDown } = await quorumHealth(admin);
  if (isQuorumDown) {
    duties.push(
      "the metadata quorum does not respond: check with kq kraft status that no drained node is a voter before you stop it",
    );
  }
  for (const { id } of voters) {
    if (!ids.includes(id)) continue;
    duties.push(
      `node ${id} is still a voter of the metadata quorum: run kq kraft remove-voter ${id} before you stop it`,
    );
  }
  return duties;
}

function reportResult(
  context: CommandContext,
  { partitions, moving }: Placement,
  { ids, isExcluded, duties }: {
    readonly duties: readonly string[];
    readonly ids: readonly number[];
    readonly isExcluded: boolean;
  },
): number {
  const left = [
    ...partitions.filter(({ isFixed }) => !isFixed),
    ...moving,
  ].filter(({ replicas }) => replicas.some((id) => ids.includes(id)));
  const names = `broker${ids.length === 1 ? "" : "s"} ${ids.join(", ")}`;
  if (left.length > 0) {
    context.fail(
      `${partitionKey(left[0])} ` +
        `${left.length === 1 ? "is" : `and ${left.length - 1} others are`} ` +
        `still on ${names}: kq reassign status shows the progress`,
    );
    return ExitCode.FAILED;
  }
  context.note(
    `${names}: no replicas left` +
      (duties.length === 0 ? ", ready to be decommissioned" : "") +
      (isExcluded
        ? ""
        : "; this cluster may still place new topics there until then"),
  );
  for (const duty of duties) context.note(duty);
  return ExitCode.DONE;
}
