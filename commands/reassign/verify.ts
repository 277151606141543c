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
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseReassignments } from "../../core/tools/reassignment/reassignment_file.ts";
import { directoryBrokers } from "../../core/tools/reassignment/replica_directories.ts";
import {
  type Position,
  step,
} from "../../core/tools/reassignment/plan_step.ts";
import { observe } from "../../core/tools/reassignment/poll.ts";
import { ThrottleConfigs } from "../../core/tools/reassignment/throttle_configs.ts";

const STATE_NAMES = {
  done: "done",
  moving: "moving",
  redirected: "moving",
  elsewhere: "elsewhere",
  missing: "missing",
  "directory-moving": "moving",
  "directory-unknown": "unknown",
  "directory-elsewhere": "elsewhere",
} as const satisfies Record<Position, string>;

export default command({
  details: `
    Checks whether each partition has the replicas that the plan assigns. Exits with 0 if all do,
    with 3 while some are in progress, and otherwise with 1. Removes the throttles of completed
    reassignments, as kafka-reassign-partitions does. Log directories are checked too; the state is
    unknown if such a directory or its broker is offline.`,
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
  permissions: { needs: "Alter Cluster, Describe Topic" },
  examples: ["kq reassign verify plan.json"],
  run: async (context, { flags, args: [path] }) => {
    const plan = parseReassignments(
      await readText(context, path),
      sourceName(path),
    );
    return await withAdmin(context, flags, async (admin) => {
      const observed = await observe(admin, plan);
      const { states, actions, isFinished } = step(
        { goal: "verify", moves: plan },
        new Map(),
        observed,
      );
      const rows = plan.map((item) => {
        const { topic, partition, replicas } = item;
        const now = observed.assigned.get(partitionKey(item)) ?? null;
        const state = STATE_NAMES[states.get(partitionKey(item))!.position];
        return { topic, partition, state, replicas: now, wanted: replicas };
      });
      await printRows(context.out, flags.output, {
        columns: ["topic", "partition", "state", "replicas", "wanted"]
          .map((field) => ({ field })),
        nameField: "topic",
        rows,
      });
      const others = rows.filter(({ state }) =>
        state === "missing" || state === "elsewhere"
      );
      const unknown = rows.filter(({ state }) => state === "unknown");
      for (const key of unknown.map(partitionKey)) {
        context.fail(`${key}: ${observed.misplaced.get(key)!.problem}`);
      }
      if (!isFinished) return ExitCode.REFUSED;
      if (!flags["preserve-throttles"]) {
        const throttles = new ThrottleConfigs(context, admin);
        await throttles.clear(actions.unthrottle, "if-listed");
        // A move whose state is unknown may resume.
        if (unknown.length === 0) {
          await throttles.clearDirectories(
            directoryBrokers(plan),
            actions.unthrottle,
          );
        }
      }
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
