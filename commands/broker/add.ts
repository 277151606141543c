// kq broker add

import { command } from "../../core/tools/cli/command.ts";
import { THROTTLE_PERMISSIONS } from "../../core/tools/cli/permissions.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  planAddition,
  withoutOutdated,
} from "../../core/tools/nodes/addition_plan.ts";
import {
  awaitGrowth,
  awaitVoter,
  readGrowingTopics,
} from "../../core/tools/nodes/addition_waits.ts";
import { rackWarnings } from "../../core/tools/nodes/rack_warnings.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import {
  clearEarlierThrottles,
  dryRunFlag,
  finishEarlierElections,
  planUndo,
  previewPlan,
  rebalanceFlag,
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
    Reassigns replicas from the most loaded brokers to a new broker until it has an equal share,
    starting with replicas that share a rack. No other replicas move without --rebalance. The leaders
    of each topic that the broker holds are spread evenly. The broker must be running. Internal
    topics that need more replicas are left to the controller, and the command waits for them.

    It also reverses kq broker drain and kq broker remove. The broker becomes eligible for new
    topics again, and keeps the replicas that a removal has not finished moving. With
    controller.quorum.auto.join.enable, a removed controller becomes a voter again.`,
  args: [brokersArgument],
  flags: {
    ...moveFlags,
    ...rebalanceFlag,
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
      const ids = runningBrokers(context, await readPlacement(admin), named);
      // In this order, a topic that finishes growing in between is not planned with its old replicas.
      const growing = await readGrowingTopics(admin, ids[0]);
      const placement = await readPlacement(admin);
      const addition = withPlanErrors(() =>
        planAddition(placement, ids, growing, flags.rebalance)
      );
      rackWarnings(placement.brokers, addition.plan, {
        partitions: placement.partitions.filter(({ topic }) =>
          !growing.has(topic)
        ),
        brokers: withNamedTargets(placement, ids),
      }).forEach((line) => context.note(line));
      const elected = flags.rebalance ? "all" : ids;
      if (growing.size > 0) {
        context.note(
          `the controller is replicating ${
            nameList([...growing])
          } to more brokers by itself`,
        );
      }
      const rejoin = clearingOf(placement, "removed", ids);
      const subject = `the removal of ${brokerList(rejoin.ids)}`;
      return await runChange(context, admin, flags, {
        undo: async () =>
          joinUndos([
            undoOf(subject, markUndo(rejoin)),
            await planUndo(
              admin,
              addition,
              { ids, isOpen: true },
              flags,
            ),
          ]),
        confirm: () => context.stopIfIncomplete(),
        run: async (isDryRun, effects) => {
          if (isDryRun) {
            const { plan } = addition;
            await previewPlan(context, admin, plan, { ...flags, rate });
            if (flags.detach) return;
            return await finishEarlierElections(
              context,
              admin,
              placement,
              elected,
              {
                plan,
                isDryRun,
              },
            );
          }
          const isKq = await setAcceptsReplicas(admin, ids, true, effects);
          if (rejoin.ids.length > 0) {
            await effects.track([subject], () => changeMark(admin, rejoin));
            context.note(`${brokerList(rejoin.ids)}: no longer removed`);
          }
          // The controller may use a broker as soon as its marks are cleared.
          const taken = await readGrowingTopics(admin, ids[0], isKq);
          const left = withoutOutdated(
            addition,
            [await readPlacement(admin), await readPlacement(admin)],
            ids,
            taken,
          );
          const hasMoves = left.plan.moves.length + left.begun.length > 0;
          if (!hasMoves) {
            context.note(
              `broker ${ids.join(", ")}: already has its share of replicas`,
            );
          }
          const exitCode = !hasMoves
            ? ExitCode.DONE
            : await runPlan(context, admin, left, {
              ...flags,
              rate,
              again: `kq broker add ${text}`,
              isAdditional: true,
            }, effects);
          if (!hasMoves || (!isKq && !flags.detach)) {
            await clearEarlierThrottles(context, admin, ids);
          }
          if (exitCode === ExitCode.DONE && !flags.detach) {
            await awaitGrowth(context, admin, ids[0]);
            await finishEarlierElections(
              context,
              admin,
              await readPlacement(admin),
              elected,
            );
          }
          for (const id of rejoin.ids) {
            const task = await awaitVoter(admin, id);
            if (task !== null) context.note(`warning: ${task}`);
          }
          return exitCode;
        },
      });
    });
  },
});
