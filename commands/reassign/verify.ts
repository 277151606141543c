// kq reassign verify

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import { assignedReplicas } from "../../core/tools/reassignment/arrival.ts";
import { clearThrottles } from "../../core/tools/reassignment/throttle.ts";
import { parseReassignments } from "../../core/tools/reassignment/reassignment_file.ts";
import { misplacedPartitions } from "../../core/tools/reassignment/replica_directories.ts";

export default command({
  details: "Checks whether each partition has the replicas that the plan " +
    "assigns. Exits with 0 if\n" +
    "all do, with 3 while some are in progress, and otherwise with 1. " +
    "Removes the throttles\n" +
    "of completed reassignments, as kafka-reassign-partitions does. Log directories are\n" +
    "checked too; the state is unknown if such a directory or its broker is offline.",
  args: [{
    name: "FILE",
    flag: "reassignment-json-file",
    doc: "A plan from kq reassign plan or kafka-reassign-partitions; - is " +
      "standard input",
  }],
  flags: {
    "preserve-throttles": {
      kind: "switch",
      doc:
        "Keep the replication throttles, except those that kq's controller set",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  examples: ["kq reassign verify plan.json"],
  run: async (context, { flags, args: [path] }) => {
    const plan = parseReassignments(
      await readText(context, path),
      sourceName(path),
    );
    return await withAdmin(context, flags, async (admin) => {
      const moving = new Set(
        (await admin.listPartitionReassignments()).map(partitionKey),
      );
      const placed = await assignedReplicas(admin, plan);
      const misplaced = await misplacedPartitions(admin, plan);
      const rows = plan.map((item) => {
        const { topic, partition, replicas } = item;
        const now = placed.get(partitionKey(item)) ?? null;
        const state = moving.has(partitionKey(item))
          ? "moving"
          : now === null
          ? "missing"
          : now.join() === replicas.join()
          ? misplaced.get(partitionKey(item))?.state ?? "done"
          : "elsewhere";
        return { topic, partition, state, replicas: now, wanted: replicas };
      });
      await printRows(context.out, flags.output, {
        columns: ["topic", "partition", "state", "replicas", "wanted"]
          .map((field) => ({ field })),
        nameField: "topic",
        rows,
      });
      const isMoving = rows.some(({ state }) => state === "moving");
      if (!isMoving && !flags["preserve-throttles"]) {
        await clearThrottles(admin, plan);
      }
      const others = rows.filter(({ state }) =>
        state === "missing" || state === "elsewhere"
      );
      const unknown = rows.filter(({ state }) => state === "unknown");
      for (const key of unknown.map(partitionKey)) {
        context.fail(`${key}: ${misplaced.get(key)!.problem}`);
      }
      if (isMoving) return ExitCode.REFUSED;
      if (unknown.length > 0) return ExitCode.FAILED;
      if (others.length === 0) return ExitCode.DONE;
      const what = others[0].replicas?.join() === others[0].wanted.join()
        ? "log directories"
        : "replicas";
      context.fail(
        `${partitionKey(others[0])}: ${
          others[0].state === "missing"
            ? "the partition does not exist"
            : `no reassignment is in progress, and the ${what} differ from ` +
              "the plan"
        }${
          others.length === 1
            ? ""
            : `; ${others.length - 1} more do not match the plan either`
        }`,
      );
      return ExitCode.FAILED;
    });
  },
});
