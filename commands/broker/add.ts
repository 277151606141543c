// kq broker add

import { command } from "../../core/tools/cli/command.ts";
import { THROTTLE_PERMISSIONS } from "../../core/tools/cli/permissions.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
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
import { openBrokers } from "../../core/tools/reassignment/cordoned_brokers.ts";
import { withPlanErrors } from "../../core/tools/reassignment/plan_errors.ts";
import { readPlacement } from "../../core/tools/reassignment/placement.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";
import { newReplicasOf } from "../../core/replication/metadata/reassigning_replicas.ts";
import { brokersArgument, withFurtherBrokers } from "./_node_brokers.ts";
import { runChange } from "../../core/tools/change/change.ts";

export default command({
  details: `
    Reassigns replicas from the most loaded brokers to a new broker until it has an equal share; no
    other replicas move. The broker must be running. A drained broker becomes eligible for new
    topics again.`,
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
      const { brokers, partitions, moving } = placement;
      const known = brokers.map(({ id }) => id);
      const ids = withFurtherBrokers(context, placement, named, known);
      const unknown = ids.find((id) => !known.includes(id));
      if (unknown !== undefined) {
        throw new ExitError(
          ExitCode.NOT_FOUND,
          `broker ${unknown} is not running: start it first with kq broker ` +
            `start, broker.id=${unknown} and the same zookeeper.connect`,
        );
      }
      const plan = withPlanErrors(() =>
        planReassignment(
          partitions,
          brokers.map((broker) => ({
            ...broker,
            isLive: broker.isLive || ids.includes(broker.id),
          })),
          {
            holders: [
              ...new Set([
                ...known,
                ...partitions.flatMap(({ replicas }) => replicas),
              ]),
            ],
            replicationFactor: null,
            even: ids,
          },
        )
      );
      const begun = moving.filter((move) =>
        newReplicasOf(move).some((id) => ids.includes(id))
      );
      return await runChange(context, admin, flags, {
        undo: () =>
          planUndo(admin, { plan, begun }, { ids, isOpen: true }, flags),
        confirm: () => context.stopIfIncomplete(),
        run: async (isDryRun, effects) => {
          if (isDryRun) {
            return await previewPlan(context, admin, plan, { ...flags, rate });
          }
          const isKq = await openBrokers(admin, ids, true, effects);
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
