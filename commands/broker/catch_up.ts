// kq broker catch-up

import type { Admin } from "../../core/client/admin.ts";
import type { PartitionReassignment } from "../../core/client/admin/types.ts";
import { isNetworkFailure } from "../../core/client/client_error.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { backOffUntil, retry } from "../../core/platform/host/retry.ts";
import { originOf } from "../../core/replication/metadata/reassigning_replicas.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import { nameList, reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { partitionLabel } from "../../core/tools/topics/topic_partitions.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";
import { untilInterrupted } from "../../core/tools/connection/wait_reporter.ts";
import {
  connectionFlags,
  dryRunFlags,
  listingFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { readPlacement } from "../../core/tools/reassignment/placement.ts";
import { lookAtMoves } from "../../core/tools/reassignment/poll.ts";
import {
  type MoveLook,
  MoveTotals,
  progressOf,
} from "../../core/tools/reassignment/progress.ts";
import { ProgressLine } from "../../core/tools/reassignment/progress_line.ts";
import {
  parseThrottle,
  throttleFlag,
} from "../../core/tools/reassignment/throttle.ts";
import {
  clearingFailures,
  ThrottleConfigs,
} from "../../core/tools/reassignment/throttle_configs.ts";
import { brokersArgument, existingBrokers } from "./_node_brokers.ts";

const POLL_MS = 1000;
/** A failover of another broker must not end the command, and with it the throttle. */
const OUTAGE_MS = 60_000;

export default command({
  details: `
    Shows the progress of a replaced or restarted broker, until its replicas are in sync. Run it
    before the broker starts to throttle from the beginning. When the command ends, also by Ctrl-C
    or a hangup, it restores the earlier throttle settings. If it was killed, the next run warns
    of its throttle. Partitions that are being reassigned are left to kq reassign status.`,
  args: [brokersArgument],
  flags: {
    ...throttleFlag(
      "Limit the replication, such as 30MB/s; must exceed the partitions' write rate",
    ),
    for: {
      kind: "duration",
      value: "TIME",
      doc: "Maximum time to wait; then exits with 5",
    },
    ...dryRunFlags,
    ...listingFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Describe Cluster",
    note:
      "also Describe on the topics; --throttle needs AlterConfigs on them and on the cluster",
  },
  noUndo: "it removes its throttle when it ends",
  examples: ["kq broker catch-up 3", "kq broker catch-up 3 --throttle 30MB/s"],
  finishesItself: true,
  run: (context, { flags, args: [text] }) => {
    const named = parseBrokerIds("ID", text);
    const rate = parseThrottle(flags.throttle);
    return withAdmin(context, flags, async (admin) => {
      await incompleteIfHidden(context, admin, "topics");
      const ids = existingBrokers(context, await readPlacement(admin), named);
      context.stopIfIncomplete();
      if (flags["dry-run"]) {
        const { moving } = await lookAtLagging(admin, ids);
        return noteDryRun(
          context,
          `${rate === null ? "" : "throttle and "}wait for ${
            nameList(moving.map(partitionLabel)) || "no partition"
          }`,
        );
      }
      const throttles = new ThrottleConfigs(context, admin);
      const throttled = new Map<string, TopicPartition>();
      let configured: ReadonlySet<number> = new Set();
      // A broker's own rate can be set only once it is online.
      const throttle = async (
        { moving, liveBrokers }: MoveLook,
        line: ProgressLine,
      ): Promise<void> => {
        if (
          rate === null ||
          (liveBrokers.isSubsetOf(configured) &&
            moving.every((move) => throttled.has(partitionKey(move))))
        ) return;
        line.end();
        configured = new Set();
        for (const move of moving) throttled.set(partitionKey(move), move);
        await throttles.set(
          moving.map((move) => ({
            ...move,
            sources: originOf(move),
            targets: move.addingReplicas,
          })),
          rate,
        );
        configured = liveBrokers;
      };
      let exitCode: number;
      try {
        await follow(context, admin, {
          ids,
          forMs: flags.for ?? Infinity,
          throttle,
        });
        context.note(`broker ${ids.join(", ")}: in sync`);
      } finally {
        exitCode = reportItems(
          context,
          await clearingFailures(
            throttles.clear([...throttled.values()], "own"),
          ),
        );
        throttles.noteReplacedRates();
      }
      // A user who may only watch cannot read the settings.
      await throttles.warnOfLeftovers(({ brokerId }) => ids.includes(brokerId))
        .catch(() => {});
      return exitCode;
    });
  },
});

/** Shows the progress until the brokers are in sync. @throws {ExitError} After an interrupt or `forMs`. */
async function follow(
  context: CommandContext,
  admin: Admin,
  { ids, forMs, throttle }: {
    readonly ids: readonly number[];
    readonly forMs: number;
    readonly throttle: (look: MoveLook, line: ProgressLine) => Promise<void>;
  },
): Promise<void> {
  const { clock } = context.host;
  const deadlineMs = clock.monotonicMs() + forMs;
  const line = new ProgressLine(context, "in sync");
  let count = 0;
  let totals = new MoveTotals(count);
  let earlier: MoveLook | null = null;
  try {
    for (;;) {
      const look = await retry(async () => {
        const look = await untilInterrupted(context, lookAtLagging(admin, ids));
        await throttle(look, line);
        return look;
      }, {
        isRetriable: isNetworkFailure,
        wait: backOffUntil(
          clock,
          Math.min(deadlineMs, clock.monotonicMs() + OUTAGE_MS),
          () => POLL_MS,
        ),
      });
      const keys = look.moving.map(partitionKey);
      if (keys.length === 0) return;
      if (keys.length > count) totals = new MoveTotals(count = keys.length);
      const progress = progressOf(look, earlier);
      line.show(totals.add(look, progress, new Set(keys)), progress);
      if (look.atMs >= deadlineMs) {
        throw new ExitError(
          ExitCode.TIMED_OUT,
          `broker ${ids.join(", ")} is not in sync after ${forMs / 1000} s: ${
            nameList(look.moving.map(partitionLabel))
          }`,
        );
      }
      earlier = look;
      await untilInterrupted(context, sleep(clock, POLL_MS));
    }
  } finally {
    line.end();
  }
}

/** Samples the brokers' out-of-sync replicas, as if a reassignment were adding them. */
async function lookAtLagging(
  admin: Admin,
  ids: readonly number[],
): Promise<MoveLook> {
  const names = (await admin.listTopics({ includeInternal: true })).map((
    { name },
  ) => name);
  const topics = await admin.describeTopics(names);
  const reassigning = new Set(
    (await admin.listPartitionReassignments()).map(partitionKey),
  );
  const lagging = topics.flatMap(({ partitions }) => partitions).map((
    { topic, partition, replicas, leader, isr },
  ): PartitionReassignment => ({
    topic,
    partition,
    replicas,
    // The last member of an ISR stays in it while it is offline.
    addingReplicas: replicas.filter((id) =>
      ids.includes(id) && (leader < 0 || !isr.includes(id))
    ),
    removingReplicas: [],
  }));
  return await lookAtMoves(
    admin,
    lagging.filter((each) =>
      each.addingReplicas.length > 0 && !reassigning.has(partitionKey(each))
    ),
  );
}
