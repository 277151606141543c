// kafka-reassign-partitions.sh

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import {
  parseReassignments,
  type Reassignment,
} from "../../core/tools/reassignment/reassignment_file.ts";
import {
  directoriesOf,
  movesToCancel,
} from "../../core/tools/reassignment/replica_directories.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import { callKq, connected, on, passOn, required, text } from "./_script.ts";
import { ThrottleConfigs } from "../../core/tools/reassignment/throttle_configs.ts";
import {
  exceptionText,
  withKeyWords,
} from "../../core/tools/cli/java_exception.ts";
import { printingFailure } from "./_failures.ts";
import { serverOrZookeeperFlags, withBootstrapServer } from "./_zookeeper.ts";
import { RejectedPlanError } from "../../core/tools/cli/usage_error.ts";
import { type ActionFlags, actionOfFlags, keysOf } from "./_actions.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const FLAGS = {
  "generate": on("Propose a reassignment"),
  "execute": on("Start a reassignment"),
  "verify": on("Check whether it has completed, and then remove its throttles"),
  "cancel": on("Cancel a reassignment"),
  "list": on("List the reassignments in progress"),
  "topics-to-move-json-file": text("With --generate: the topics"),
  "broker-list": text("With --generate: the brokers, such as 1,2,3"),
  "disable-rack-aware": on("With --generate: ignore racks"),
  "reassignment-json-file": text("The reassignment"),
  "throttle": text("Replication throttle, in bytes per second"),
  "replica-alter-log-dirs-throttle": text(
    "Throttle for moves between log directories, in bytes per second",
  ),
  "additional": on("Start although other reassignments are in progress"),
  "preserve-throttles": on("Keep the throttles"),
  "timeout": text("Has no effect"),
  ...serverOrZookeeperFlags,
} as const;

type Flags = FlagValues<typeof FLAGS>;
type Action = (
  context: CommandContext,
  admin: Admin,
  flags: Flags,
) => Promise<number | void>;

const CONNECTION = keysOf(serverOrZookeeperFlags);
const PLAN = [...CONNECTION, "reassignment-json-file"] as const;

const ACTION_FLAGS = {
  generate: {
    uses: [
      ...CONNECTION,
      "topics-to-move-json-file",
      "broker-list",
      "disable-rack-aware",
    ],
  },
  execute: {
    uses: [
      ...PLAN,
      "throttle",
      "replica-alter-log-dirs-throttle",
      "additional",
    ],
  },
  verify: { uses: [...PLAN, "preserve-throttles"] },
  cancel: { uses: [...PLAN, "preserve-throttles"] },
  list: { uses: CONNECTION },
} satisfies ActionFlags<Flags>;

const ACTIONS = {
  async list({ out }, admin) {
    const moves = inOrder(await admin.listPartitionReassignments());
    await out.line(
      moves.length === 0
        ? "No partition reassignments found."
        : "Current partition reassignments:",
    );
    for (const move of moves) {
      const parts = {
        replicas: move.replicas,
        adding: move.addingReplicas,
        removing: move.removingReplicas,
      };
      const shown = Object.entries(parts).filter(([, ids]) => ids.length > 0)
        .map(([name, ids]) => `${name}: ${ids}.`);
      await out.line(`${partitionKey(move)}: ${shown.join(" ")}`);
    }
  },

  async generate(context, admin, flags) {
    const path = required(flags, "topics-to-move-json-file");
    required(flags, "broker-list");
    const { code, output } = await callKq(context, flags, [
      "reassign",
      "plan",
      ...passOn(
        flags,
        "topics-to-move-json-file",
        "broker-list",
        "disable-rack-aware",
      ),
    ]);
    if (code !== ExitCode.DONE) return code;
    const moves = new Map(
      (JSON.parse(output).partitions as Reassignment[]).map((
        move,
      ) => [partitionKey(move), move.replicas]),
    );
    const { topics } = JSON.parse(await readText(context, path)) as {
      topics: { topic: string }[];
    };
    const current = await assignmentOf(
      admin,
      flags,
      topics.map(({ topic }) => topic),
    );
    const proposed = current.map((each) => ({
      ...each,
      replicas: moves.get(partitionKey(each)) ?? each.replicas,
      logDirs: [],
    }));
    await context.out.line(
      `Current partition replica assignment\n${
        jsonOf(current)
      }\n\nProposed partition reassignment configuration\n${jsonOf(proposed)}`,
    );
  },

  async execute(context, admin, flags) {
    const { out } = context;
    const plan = await planOf(context, flags);
    const planned = new Set(plan.map(partitionKey));
    const current =
      (await assignmentOf(admin, flags, plan.map(({ topic }) => topic)))
        .filter((each) => planned.has(partitionKey(each)));
    const { code, output } = await callKq(context, flags, [
      "reassign",
      "execute",
      "--detach",
      ...passOn(
        flags,
        "reassignment-json-file",
        "throttle",
        "replica-alter-log-dirs-throttle",
        "additional",
      ),
    ]).catch(async (error) => {
      throw error instanceof RejectedPlanError
        ? new Error(await rejectionWords(admin, flags, plan) + error.message)
        : error;
    });
    // With output, a part of the plan may have started, and needs the rollback plan.
    if (code !== ExitCode.DONE && output === "") return code;
    await out.line(
      `Current partition replica assignment\n\n${
        jsonOf(current)
      }\n\nSave this to use as the --reassignment-json-file option during rollback`,
    );
    if (code !== ExitCode.DONE) return code;
    const directoryRate = flags["replica-alter-log-dirs-throttle"];
    if (flags.throttle !== undefined || directoryRate !== undefined) {
      await out.line(
        "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.",
      );
    }
    if (flags.throttle !== undefined) {
      const replicasOf = (all: readonly Reassignment[]) =>
        all.map(({ replicas }) => replicas.toSorted()).join(" ");
      if (
        !flags.additional && replicasOf(plan) === replicasOf(current) &&
        (await admin.listPartitionReassignments()).length === 0
      ) {
        warnIgnored(
          context,
          flags,
          ["throttle"],
          "on a plan that moves no replica to another broker",
        );
      }
      await out.line(
        `The inter-broker throttle limit was set to ${flags.throttle} B/s`,
      );
    }
    if (directoryRate !== undefined) {
      await out.line(
        `The replica-alter-dir throttle limit was set to ${directoryRate} B/s`,
      );
    }
    await out.line(
      `Successfully started partition reassignment${plural(plan)} for ${
        plan.map(partitionKey)
      }`,
    );
  },

  async verify(context, admin, flags) {
    const { code, output } = await callKq(context, flags, [
      "reassign",
      "verify",
      "--output=json",
      "--preserve-throttles",
      ...passOn(flags, "reassignment-json-file"),
    ]);
    if (output === "") return code;
    const rows: (TopicPartition & {
      state: string;
      replicas: number[] | null;
      wanted: number[];
    })[] = JSON.parse(output);
    // kq reassign verify has printed the error for the others.
    const known = rows.filter(({ state }) => state !== "unknown");
    const done = flags.zookeeper === undefined ? "completed" : "complete";
    await context.out.line("Status of partition reassignment:");
    for (const row of inOrder(known)) {
      await context.out.line(
        ["missing", "elsewhere"].includes(row.state)
          ? `There is no active reassignment of partition ${
            partitionKey(row)
          }, but ${
            row.replicas?.join() === row.wanted.join()
              ? "its log directories differ from the plan"
              : `replica set is ${row.replicas ?? ""} rather than ${row.wanted}`
          }.`
          : `Reassignment of partition ${partitionKey(row)} is ${
            row.state === "done" ? done : "still in progress"
          }.`,
      );
    }
    if (flags.zookeeper === undefined) await context.out.line("");
    if (known.length < rows.length) return ExitCode.FAILED;
    if (!rows.some(({ state }) => state === "moving")) {
      await clearThrottles(context, admin, flags, rows);
    }
  },

  async cancel(context, admin, flags) {
    const plan = await planOf(context, flags);
    const reassignments = await admin.listPartitionReassignments();
    const moving = new Set(reassignments.map(partitionKey));
    const active = plan.filter((each) => moving.has(partitionKey(each)));
    const moves = await movesToCancel(
      admin,
      plan.flatMap(directoriesOf),
      reassignments,
    );
    if (active.length + moves.length > 0) {
      const { code } = await callKq(context, flags, [
        "reassign",
        "cancel",
        ...passOn(flags, "reassignment-json-file", "preserve-throttles"),
      ]);
      if (code !== ExitCode.DONE) return code;
    }
    await context.out.line(
      active.length === 0
        ? "None of the specified partition reassignments are active."
        : `Successfully cancelled partition reassignment${
          plural(active)
        } for: ${active.map(partitionKey)}`,
    );
    if (moves.length === 0) {
      await context.out.text(
        "None of the specified partition moves are active.",
      );
    }
    for (const move of moves.filter(({ problem }) => problem === null)) {
      await context.out.line(
        `Successfully cancelled the move of ${
          partitionKey(move)
        } on broker ${move.brokerId}; it stays in ${move.currentPath}`,
      );
    }
    await clearThrottles(context, admin, flags, plan);
  },
} satisfies Record<string, Action>;

export default command({
  args: [],
  flags: FLAGS,
  examples: [
    "kq kafka-reassign-partitions.sh --bootstrap-server localhost:9092 --execute --reassignment-json-file plan.json",
  ],
  run(context, { flags }) {
    const action: Action = ACTIONS[actionOfFlags(context, flags, ACTION_FLAGS)];
    const running = withBootstrapServer(context, flags).then((flags) =>
      connected(context, flags, (admin) => action(context, admin, flags))
    );
    return printingFailure(
      context,
      running,
      (error) => `Error: ${exceptionText(error)}`,
    );
  },
});

const plural = (items: readonly unknown[]) => items.length === 1 ? "" : "s";

async function planOf(
  context: CommandContext,
  flags: Flags,
): Promise<Reassignment[]> {
  const path = required(flags, "reassignment-json-file");
  return inOrder(
    parseReassignments(await readText(context, path), sourceName(path), false),
  );
}

/** Kafka's key words for why a plan cannot start; empty if only kq rejects it. */
async function rejectionWords(
  admin: Admin,
  flags: Flags,
  plan: readonly Reassignment[],
): Promise<string> {
  if (
    !flags.additional && (await admin.listPartitionReassignments()).length > 0
  ) {
    return "Cannot execute because there is an existing partition assignment. ";
  }
  const unknown = plan.flatMap(({ replicas }) => replicas).find((id) =>
    !admin.cluster.metadata.nodes.has(id)
  );
  return unknown === undefined ? "" : `Unknown broker id ${unknown}. `;
}

async function assignmentOf(
  admin: Admin,
  flags: Flags,
  topics: readonly string[],
): Promise<Reassignment[]> {
  const described = await admin.describeTopics([...new Set(topics)]);
  for (const { name, error } of described) {
    if (error === null) continue;
    throw withKeyWords(error, {
      UNKNOWN_TOPIC_OR_PARTITION: `Topic ${name} not found.`,
    });
  }
  const partitions = inOrder(described.flatMap((topic) => topic.partitions));
  if (flags.zookeeper !== undefined) {
    return partitions.map((each) => ({ ...each, logDirs: [] }));
  }
  const paths = new Map(
    (await admin.describeLogDirs({ partitions })).flatMap((
      { brokerId, directories },
    ) =>
      directories.flatMap(({ path, replicas }) =>
        replicas.filter(({ isFuture }) => !isFuture).map((
          each,
        ) => [`${brokerId} ${partitionKey(each)}`, path])
      )
    ),
  );
  return partitions.map((each) => ({
    ...each,
    logDirs: each.replicas.map((id) =>
      paths.get(`${id} ${partitionKey(each)}`) ?? null
    ),
  }));
}

function jsonOf(assignment: readonly Reassignment[]): string {
  const partitions = assignment.map((
    { topic, partition, replicas, logDirs },
  ) => ({
    topic,
    partition,
    replicas,
    log_dirs: replicas.map((_, index) => logDirs[index] ?? "any"),
  }));
  return JSON.stringify({ version: 1, partitions });
}

/** Removes the throttles, and names only the brokers that have none left. */
async function clearThrottles(
  context: CommandContext,
  admin: Admin,
  flags: Flags,
  plan: readonly TopicPartition[],
): Promise<void> {
  if (flags["preserve-throttles"]) return;
  const { out } = context;
  const throttles = new ThrottleConfigs(context, admin);
  const ids = await throttles.clearDirectories(
    await throttles.clear(plan, "always"),
    plan,
  );
  const topics = [...new Set(plan.map(({ topic }) => topic))];
  if (ids.length > 0) {
    await out.line(
      `Clearing broker-level throttles on broker${plural(ids)} ${ids}`,
    );
  }
  await out.line(
    `Clearing topic-level throttles on topic${plural(topics)} ${topics}`,
  );
}
