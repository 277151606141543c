// kq reassign execute

import { command } from "../../core/tools/cli/command.ts";
import { THROTTLE_PERMISSIONS } from "../../core/tools/cli/permissions.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseThrottle } from "../../core/tools/reassignment/throttle.ts";
import {
  checkedPlan,
  checkMoveFlags,
  moveFlags,
  paceOf,
  runMoves,
} from "../../core/tools/reassignment/execute.ts";
import { parseReassignments } from "../../core/tools/reassignment/reassignment_file.ts";
import { runChange } from "../../core/tools/change/change.ts";
import { reassignmentUndo } from "../../core/tools/reassignment/reassignment_undo.ts";
import {
  withCurrentReplicas,
  withoutMissing,
} from "../../core/tools/reassignment/earlier_plan.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";

export default command({
  details: `
    Executes a reassignment plan and waits for it to complete. Validates the whole plan first, and
    changes nothing if any part is invalid. If this command is interrupted, the reassignment
    continues; its throttle is removed when it completes.`,
  args: [{
    name: "FILE",
    flag: "reassignment-json-file",
    doc: "A plan from kq reassign plan or kafka-reassign-partitions; - is " +
      "standard input",
  }],
  flags: {
    ...moveFlags,
    "replica-alter-log-dirs-throttle": {
      kind: "text",
      value: "RATE",
      doc: "Throttle for moves between the log directories of a broker",
    },
    additional: {
      kind: "switch",
      doc: "Replace reassignments in progress for the same partitions",
    },
    force: {
      kind: "switch",
      doc: "Allow fewer replicas than min.insync.replicas",
    },
    "skip-missing": {
      kind: "switch",
      doc: "Skip topics and partitions that no longer exist",
    },
    "order-only": {
      kind: "switch",
      doc: "Keep the current replicas, and apply only the plan's order of them",
    },
    ...dryRunFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Alter Cluster, Describe Topic",
    note: THROTTLE_PERMISSIONS,
  },
  examples: [
    "kq reassign execute plan.json --throttle 30MB/s",
    "kq reassign plan --topics orders -r 3 | kq reassign execute -",
  ],
  finishesItself: true,
  run: async (context, { flags, args: [path] }) => {
    checkMoveFlags(flags);
    const bytesPerSecond = parseThrottle(flags.throttle);
    const directoryBytesPerSecond = parseThrottle(
      flags["replica-alter-log-dirs-throttle"],
      "--replica-alter-log-dirs-throttle",
    );
    let plan = parseReassignments(
      await readText(context, path),
      sourceName(path),
    );
    return await withAdmin(context, flags, async (admin) => {
      if (flags["skip-missing"]) {
        plan = await withoutMissing(context, admin, plan);
      }
      if (flags["order-only"]) plan = await withCurrentReplicas(admin, plan);
      const wanted = await checkedPlan(admin, plan, {
        isAdditional: flags.additional,
        isForced: flags.force,
      });
      const moves = wanted.filter(({ before, replicas, logDirs }) =>
        before.join() !== replicas.join() ||
        logDirs.some((path) => path !== null)
      )
        .map((move) => ({ ...move, from: move.before, to: move.replicas }));
      return await runChange(context, admin, flags, {
        undo: () =>
          reassignmentUndo(admin, moves, {
            ...paceOf(flags),
            "replica-alter-log-dirs-throttle":
              flags["replica-alter-log-dirs-throttle"],
          }),
        run: (isDryRun, effects) =>
          runMoves(context, admin, wanted, {
            bytesPerSecond,
            directoryBytesPerSecond,
            concurrency: flags.concurrency,
            isDetached: flags.detach,
            isDryRun,
            effects,
            output: flags.output,
            again: commandLine({
              command: "reassign execute",
              args: [path === "-" ? "PLAN" : path],
            }),
          }),
      });
    });
  },
});
