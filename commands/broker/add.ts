// kq broker add

import { command } from "../../core/tools/cli/command.ts";
import { THROTTLE_PERMISSIONS } from "../../core/tools/cli/permissions.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { planReassignment } from "../../core/replication/planner/plan_reassignment.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import {
  clearEarlierThrottles,
  dryRunFlag,
  planUndo,
  previewPlan,
  runPlan,
} from "./_plan.ts";
import { parseThrottle } from "../../core/tools/reassignment/throttle.ts";
import {
  checkMoveFlags,
  moveFlags,
} from "../../core/tools/reassignment/execute.ts";
import { setAcceptsReplicas } from "../../core/tools/reassignment/cordoned_brokers.ts";
import { withPlanErrors } from "../../core/tools/reassignment/plan_errors.ts";
import {
  arrivingAt,
  knownBrokers,
  readPlacement,
  withNamedTargets,
} from "../../core/tools/reassignment/placement.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";
import { brokersArgument, runningBrokers } from "./_node_brokers.ts";
import { runChange } from "../../core/tools/change/change.ts";
import {
  changeMark,
  clearingOf,
  markUndo,
} from "../../core/tools/brokers/broker_marks.ts";
import { joinUndos, undoOf } from "../../core/tools/change/undo.ts";
import { brokerList } from "../../core/replication/metadata/replica_logs.ts";

export default command({
  details: `
    Reassigns replicas from the most loaded brokers to a new broker until it has an equal share; no
    other replicas move. The leaders of each topic are spread evenly. The broker must be running.
    A drained or removed broker becomes eligible for new topics again.`,
  args: [brokersArgument],
  flags: {
    ...moveFlags,
    ...dryRunFlag,
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Alter Cluster, AlterConfigs Cluster, Describe Topic",
    note: THROTTLE_PERMISSIONS,
  },
  examples: ["kq broker add 5 --dry-run", "kq broker add 5 --throttle 30MB/s"],
  finishesItself: true,
  run: async (context, { flags, args: [text] }) => {
    const named = parseBrokerIds("ID", text);
    checkMoveFlags(flags);
    const rate = parseThrottle(flags.throttle);
    return await withAdmin(context, flags, async (admin) => {
      await incompleteIfHidden(context, admin, "topics");
      const placement = await readPlacement(admin);
      const ids = runningBrokers(context, placement, named);
      const plan = withPlanErrors(() =>
        planReassignment(
          placement.partitions,
          withNamedTargets(placement, ids),
          {
            holders: knownBrokers(placement),
            replicationFactor: null,
            even: ids,
            evenTopics: true,
          },
        )
      );
      const begun = arrivingAt(placement, ids);
      const rejoin = clearingOf(placement, "removed", ids);
      const subject = `the removal of ${brokerList(rejoin.ids)}`;
      return await runChange(context, admin, flags, {
        undo: async () =>
          joinUndos([
            undoOf(subject, markUndo(rejoin)),
            await planUndo(
              admin,
              { plan, begun },
              { ids, isOpen: true },
              flags,
            ),
          ]),
        confirm: () => context.stopIfIncomplete(),
        run: async (isDryRun, effects) => {
          if (isDryRun) {
            return await previewPlan(context, admin, plan, { ...flags, rate });
          }
          const isKq = await setAcceptsReplicas(admin, ids, true, effects);
          if (rejoin.ids.length > 0) {
            await effects.track([subject], () => changeMark(admin, rejoin));
            context.note(
              `${
                brokerList(rejoin.ids)
              }: no longer removed; if the node was a voter, restart it or run kafka-metadata-quorum.sh add-controller`,
            );
          }
          if (plan.moves.length + begun.length === 0) {
            context.note(
              `broker ${ids.join(", ")}: already has its share of replicas`,
            );
            return await clearEarlierThrottles(context, admin, ids);
          }
          const exitCode = await runPlan(context, admin, { plan, begun }, {
            ...flags,
            rate,
            again: `kq broker add ${text}`,
          }, effects);
          if (!isKq && !flags.detach) {
            await clearEarlierThrottles(context, admin, ids);
          }
          return exitCode;
        },
      });
    });
  },
});
