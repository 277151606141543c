// kq reassign status

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
  type OutputFormat,
} from "../../core/tools/cli/args/flags.ts";
import { formatBytes } from "../../core/tools/cli/expressions/rate_expression.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  hiddenByAcls,
  noteHidden,
} from "../../core/tools/access/visibility.ts";
import {
  type MoveLook,
  type MoveProgress,
  progressOf,
  secondsLeft,
} from "../../core/tools/reassignment/progress.ts";
import { formatClock } from "../../core/tools/reassignment/summary.ts";
import { ReassignmentWatcher } from "../../core/tools/reassignment/watcher.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import type { Admin } from "../../core/client/admin.ts";
import { bestEffort } from "../../core/tools/change/best_effort.ts";

/** The interval between the two samples that determine the rate. */
const SAMPLE_MS = 1000;

export default command({
  details: `
    Shows the partitions being reassigned: how much of each has been replicated, at what rate, and
    the reason if one is stalled. Moves between a broker's log directories are only counted; for details, use kq reassign
    verify FILE or kq log dirs. For a replaced broker, use kq broker catch-up.`,
  args: [],
  flags: {
    watch: {
      kind: "switch",
      doc: "Keep reporting until all reassignments complete",
    },
    interval: {
      kind: "duration",
      value: "TIME",
      doc: "Polling interval for --watch (default 2s)",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Describe Cluster",
    note:
      "progress needs Describe on the topics, and recognizing a throttle needs DescribeConfigs on them",
  },
  examples: ["kq reassign status", "kq reassign status --watch"],
  run: (context, { flags }) =>
    withAdmin(context, flags, async (admin) => {
      const { clock } = context.host;
      const watcher = new ReassignmentWatcher(admin);
      let earlier = await watcher.poll().catch(explainDenial);
      let pauseMs = SAMPLE_MS;
      while (!watcher.isFinished) {
        await sleep(clock, pauseMs);
        const look = await watcher.poll();
        // Only the outcome of the last reassignments is still open.
        if (look.moving.length + earlier.moving.length === 0) continue;
        const undescribed = look.moving.filter((move) =>
          !look.leaders.has(partitionKey(move))
        );
        if (undescribed.length > 0 && !context.out.isPartial) {
          const reason = await hiddenByAcls(admin, "topics", {
            args: undescribed.map(({ topic }) => topic),
            isRegex: false,
          });
          if (reason !== null) noteHidden(context, "topics");
        }
        await print(context, flags, { look, earlier });
        if (!flags.watch) return;
        earlier = look;
        pauseMs = flags.interval ?? 2000;
      }
      if (!flags.watch) await print(context, flags, { look: earlier, earlier });
      for (const line of watcher.cancellations()) context.note(line);
      const between = await directoryMoves(admin);
      context.note(
        `no reassignments in progress${
          between.length > 0 ? " between brokers" : ""
        }`,
      );
      for (const line of between) context.note(line);
    }),
});

/** One line for each broker that is moving replicas between its log directories. */
async function directoryMoves(admin: Admin): Promise<string[]> {
  const brokers = await bestEffort(admin, () => admin.describeLogDirs());
  if (brokers instanceof Error) return [];
  return brokers.flatMap(({ brokerId, directories }) => {
    const { length } = directories.flatMap(({ replicas }) => replicas).filter((
      { isFuture },
    ) => isFuture);
    return length === 0
      ? []
      : `broker ${brokerId} is moving ${length} replica${
        length === 1 ? "" : "s"
      } between its log directories: ` +
        `kq log dirs --broker-list ${brokerId} shows the progress`;
  });
}

/** Brokers list reassignments only to users who may describe the cluster. */
function explainDenial(error: unknown): never {
  if (
    !(error instanceof KafkaError) ||
    error.errorName !== "CLUSTER_AUTHORIZATION_FAILED"
  ) throw error;
  throw new KafkaError(
    error.errorName,
    "this user is not authorized to list reassignments, which needs the Describe permission on the cluster; " +
      "kq topic describe TOPIC shows which replicas are in sync",
  );
}

async function print(
  { out }: CommandContext,
  { output, watch }: { readonly output: OutputFormat; readonly watch: boolean },
  { look, earlier }: { readonly look: MoveLook; readonly earlier: MoveLook },
): Promise<void> {
  const isTable = output === "table" || output === "wide";
  const progress = progressOf(look, earlier);
  if (watch && isTable && out.isTerminal) await out.text("\x1b[H\x1b[J");
  await printRows(out, output, {
    columns: (isTable
      ? ["partition", "from", "to", "done", "left", "rate", "eta", "whyStuck"]
      : Object.keys(fieldsOf(EMPTY))).map((field) => ({ field })),
    nameField: isTable ? "partition" : "topic",
    rows: progress.map(isTable ? shownOf : fieldsOf),
  });
  if (watch) await out.flush();
}

const EMPTY: MoveProgress = {
  topic: "",
  partition: 0,
  from: [],
  to: [],
  isMeasured: false,
  copiedBytes: 0,
  totalBytes: 0,
  bytesPerSecond: null,
  whyStuck: null,
};

function fieldsOf(move: MoveProgress): Row {
  const seconds = move.isMeasured ? secondsLeft(move) : null;
  return {
    topic: move.topic,
    partition: move.partition,
    from: move.from,
    to: move.to,
    copiedBytes: move.isMeasured ? move.copiedBytes : null,
    totalBytes: move.isMeasured ? move.totalBytes : null,
    bytesPerSecond: move.bytesPerSecond,
    secondsLeft: seconds === null ? null : Math.ceil(seconds),
    whyStuck: move.whyStuck,
  };
}

function shownOf(move: MoveProgress): Row {
  const { copiedBytes, totalBytes, bytesPerSecond } = move;
  const seconds = move.isMeasured ? secondsLeft(move) : null;
  return {
    partition: partitionKey(move),
    from: move.from,
    to: move.to,
    done: totalBytes === 0
      ? "-"
      : `${Math.floor(100 * copiedBytes / totalBytes)} %`,
    left: move.isMeasured ? formatBytes(totalBytes - copiedBytes) : null,
    rate: bytesPerSecond === null ? null : `${formatBytes(bytesPerSecond)}/s`,
    eta: seconds === null ? null : formatClock(seconds),
    whyStuck: move.whyStuck,
  };
}
