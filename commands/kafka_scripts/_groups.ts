// What kafka-consumer-groups.sh and kafka-share-groups.sh have in common.

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type {
  Admin,
  GroupDescription,
  GroupListing,
} from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import {
  callKq,
  connected,
  exitCodeOfPrinted,
  on,
  passOn,
  serverFlags,
  table,
  text,
  texts,
  whole,
} from "./_script.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { offlineCoordinators } from "../../core/tools/access/visibility.ts";
import {
  errorNameOf,
  exceptionClass,
  exceptionText,
  JavaException,
} from "../../core/tools/cli/java_exception.ts";
import { noteIfRestricted, printingFailure } from "./_failures.ts";
import {
  type ErrorName,
  errorTable,
  KafkaError,
} from "../../core/platform/wire/kafka/errors.ts";
import { asError } from "../../core/client/client_error.ts";
import { type ActionFlags, actionOfFlags, keysOf } from "./_actions.ts";
import {
  givenFlags,
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";

type GroupKind = "consumer" | "share";

const TARGET_FLAGS = {
  "to-earliest": on("Reset to the earliest offset"),
  "to-latest": on("Reset to the latest offset"),
  "to-current": on("Reset to the committed offset"),
  "to-offset": text("Reset to this offset"),
  "to-datetime": text(
    "Reset to a time, such as 2024-05-01T12:00:00.000; UTC unless it has an offset",
  ),
  "by-duration": text("Reset to a duration before now, such as PT1H"),
  "shift-by": text("Shift by this many records"),
  "from-file": text("Reset to the offsets in a CSV file"),
} as const;

const RESET_FLAGS = {
  "topic": texts("A topic, or some of its partitions (orders:0,2)"),
  "all-topics": on("All topics for which the group has offsets"),
  ...TARGET_FLAGS,
  "all-groups": on("All groups"),
  "group": texts("A group"),
  "execute": on("Apply the reset"),
  "dry-run": on("Only show the reset (default)"),
} as const;

export const GROUP_FLAGS = {
  "list": on("List groups"),
  "describe": on("Describe groups"),
  "delete": on("Delete inactive groups"),
  "reset-offsets": on("Reset the offsets of inactive groups"),
  "delete-offsets": on("Delete a group's offsets of some topics"),
  "offsets": on("With --describe: offsets and lag (default)"),
  "members": on("With --describe: the members"),
  "state": on(
    "With --describe: the state; with --list: the states, or groups in these (Stable,Empty)",
  ),
  ...RESET_FLAGS,
  "export": on("Print the reset as CSV"),
  "timeout": whole("Has no effect"),
  ...serverFlags,
} as const;

export type GroupFlags = FlagValues<typeof GROUP_FLAGS> & {
  readonly verbose?: boolean;
  /** Only for consumer groups. */
  readonly type?: boolean;
};

const CONNECTION = keysOf(serverFlags);
const TARGETS = keysOf(TARGET_FLAGS);
/** The tables of `--describe`, by precedence. */
const VIEWS = ["members", "state", "offsets"] as const;

const NOT_FOR_DELETION = [
  [
    ["from-file"],
    "offsets that the file does not name would be deleted too; to set offsets, use --reset-offsets",
  ],
  [["export"], "nothing would be saved; run kq offset export first"],
  [
    ["members"],
    "offsets would be deleted, not members; --describe --members lists the members",
  ],
] as const;

const ACTION_FLAGS = {
  "list": { uses: [...CONNECTION, "state", "type"] },
  "describe": { uses: [...CONNECTION, ...VIEWS, "group", "all-groups"] },
  "delete": {
    uses: [...CONNECTION, "group", "all-groups"],
    rejects: [
      [
        ["topic"],
        "the group's offsets of all topics would be deleted; for one topic, use --delete-offsets",
      ],
      [["dry-run"], "for a preview, use kq group delete --dry-run"],
      ...NOT_FOR_DELETION,
    ],
  },
  "reset-offsets": { uses: [...CONNECTION, ...keysOf(RESET_FLAGS), "export"] },
  "delete-offsets": {
    uses: [...CONNECTION, "group", "topic"],
    rejects: [
      [
        ["all-groups", "all-topics", "dry-run"],
        "use kq offset delete, which has this flag",
      ],
      ...NOT_FOR_DELETION,
    ],
  },
} satisfies ActionFlags<GroupFlags>;

/** Checks the flags whose effect depends on another flag than the action. */
function checkCombinations(context: CommandContext, flags: GroupFlags): void {
  if (flags.execute && !flags["reset-offsets"]) {
    rejectFlags(
      flags,
      TARGETS,
      "without --reset-offsets",
      "no offset would be reset",
    );
  }
  if (flags.delete && flags["all-groups"]) {
    rejectFlags(
      flags,
      ["group"],
      "with --all-groups",
      "every group would be deleted; omit one of the two flags",
    );
  }
  if (!flags.describe) return;
  if (flags["all-groups"]) {
    warnIgnored(context, flags, ["group"], "with --all-groups");
  }
  const [view, ...others] = givenFlags(flags, VIEWS);
  warnIgnored(context, flags, others, `with --${view}`);
}

/** One call of a script, once it is connected. */
export interface GroupCall<F extends GroupFlags = GroupFlags> {
  readonly context: CommandContext;
  readonly admin: Admin;
  readonly flags: F;
}

/** What differs between the two scripts. Each action may return the exit code. */
export interface GroupActions<F extends GroupFlags> {
  readonly kind: GroupKind;
  /** Whether a listed group is of this kind. */
  isOwn(group: GroupListing): boolean;
  /** @param filters The values of `--state` and `--type`, in lower case. */
  list(
    call: GroupCall<F>,
    groups: readonly GroupListing[],
    filters: readonly string[],
  ): Promise<void>;
  describe(call: GroupCall<F>, names: string[]): Promise<number | void>;
  deleteOffsets(call: GroupCall<F>, group: string): Promise<number>;
}

/** Checks the flags, and runs the action that they select. */
export function runGroupScript<F extends GroupFlags>(
  context: CommandContext,
  flags: F,
  args: readonly string[],
  actions: GroupActions<F>,
): Promise<number | void> {
  const { kind } = actions;
  const action = actionOfFlags(context, flags as GroupFlags, ACTION_FLAGS);
  checkCombinations(context, flags);
  if (action !== "list" && flags.group.length === 0 && !flags["all-groups"]) {
    throw new UsageError(`--${action} needs --group or --all-groups`);
  }
  if (args.length > 0 && action !== "list") {
    throw new UsageError(`unexpected argument ${JSON.stringify(args[0])}`);
  }
  if (
    action === "delete-offsets" &&
    (flags.topic.length === 0 || flags.group.length !== 1)
  ) {
    throw new UsageError("--delete-offsets needs one --group, and --topic");
  }
  const running = connected(context, flags, async (admin) => {
    const call = { context, admin, flags };
    if (action === "reset-offsets") return await resetOffsets(call, kind);
    if (action === "delete-offsets") {
      return await actions.deleteOffsets(call, flags.group[0]);
    }
    const listOwn = async () =>
      (await admin.listGroups()).filter(actions.isOwn);
    const ownNames = async () => (await listOwn()).map(({ group }) => group);
    if (action === "list" || flags["all-groups"]) {
      await noteIfRestricted(context, admin, "groups");
      const reason = await offlineCoordinators(admin, "groups");
      if (reason !== null) context.incomplete(reason);
    }
    if (action === "list") {
      const filters = args.flatMap((text) => text.toLowerCase().split(","));
      return await actions.list(call, await listOwn(), filters);
    }
    const names = (flags["all-groups"] ? await ownNames() : flags.group)
      .toSorted();
    if (action === "describe") return await actions.describe(call, names);
    if (kind === "share") {
      // DeleteGroups would also delete a consumer group.
      const known = await ownNames();
      const other = names.find((name) => !known.includes(name));
      if (other !== undefined) {
        throw new UsageError(`Group '${other}' is not a share group.`);
      }
    }
    context.stopIfIncomplete();
    return await deleteGroups(context, admin, kind, names);
  });
  return printingFailure(context, running, (error) => failureText(kind, error));
}

/** What Kafka's tool prints on standard output if an action fails. */
export function failureText(kind: GroupKind, error: Error): string {
  return `\nError: Executing ${kind} group command failed due to ${
    exceptionText(error)
  }`;
}

/** The error of `--describe` for one group. */
export function describeError(group: string, error: Error): Error {
  return errorNameOf(error) === "GROUP_ID_NOT_FOUND"
    ? new JavaException(
      exceptionClass("GROUP_ID_NOT_FOUND"),
      `Group ${group} not found.`,
      { cause: error },
    )
    : error;
}

/** A column's heading and width, and whether it is shown. */
type Heading = readonly [name: string, width: number, isShown?: boolean];

export function tableWith(
  headings: readonly Heading[],
  rows: readonly (readonly unknown[])[],
): string {
  const shown = <T>(cells: readonly T[]) =>
    cells.filter((_, index) => headings[index][2] !== false);
  return table(
    shown(headings.map(([, width]) => width)),
    [headings.map(([name]) => name), ...rows].map(shown),
  );
}

/** The STATUS column of `--delete-offsets`. */
export function statusText(error: Error | null): string {
  return error === null ? "Successful" : `Error: ${exceptionText(error)}`;
}

/** Such as `orders:0,1;refunds:0`; `null` without partitions. */
export function assignmentText(
  partitions: readonly TopicPartition[],
): string | null {
  return [...Map.groupBy(inOrder(partitions), ({ topic }) => topic)]
    .map(([topic, own]) => `${topic}:${own.map(({ partition }) => partition)}`)
    .join(";") || null;
}

export async function coordinatorText(
  admin: Admin,
  { coordinator }: GroupDescription,
): Promise<string> {
  const node = (await admin.describeCluster()).nodes.find(({ id }) =>
    id === coordinator
  );
  return `${node?.host}:${node?.port}  (${coordinator})`;
}

async function deleteGroups(
  context: CommandContext,
  admin: Admin,
  kind: GroupKind,
  names: string[],
): Promise<number> {
  const { out } = context;
  const results = await admin.deleteGroups(names).catch((error) =>
    names.map(() => ({ error: asError(error) }))
  );
  const deleted = names.filter((_, index) => results[index].error === null).map(
    (name) => `'${name}'`,
  ).join(", ");
  if (results.every(({ error }) => error === null)) {
    await out.line(
      `Deletion of requested ${kind} groups (${deleted}) was successful.`,
    );
    return ExitCode.DONE;
  }
  await out.line(`\nError: Deletion of some ${kind} groups failed:`);
  for (const [index, { error }] of results.entries()) {
    if (error !== null) {
      await out.line(
        `* Group '${names[index]}' could not be deleted due to: ${
          exceptionText(error)
        }`,
      );
    }
  }
  if (deleted !== "") {
    await out.line(
      `\nThese ${kind} groups were deleted successfully: ${deleted}`,
    );
  }
  return exitCodeOfPrinted(context, results);
}

async function resetOffsets(
  call: GroupCall,
  kind: GroupKind,
): Promise<number> {
  const { context, flags } = call;
  const time = flags["to-datetime"]?.replace(/(T[\d:.]+)$/, "$1Z");
  // For kq a negative offset counts from the end; Kafka moves it to the earliest.
  const offset = flags["to-offset"]?.replace(/^-\d+$/, "0").replace(/^\+/, "");
  const given = { ...flags, "to-datetime": time, "to-offset": offset };
  const { code, output } = await callKq(context, flags, [
    "offset",
    "reset",
    "--output=json",
    // Kafka's tool moves to the end without asking.
    "--force",
    ...kind === "share" ? ["--share"] : [],
    ...passOn(given, ...keysOf(RESET_FLAGS)),
  ]);
  if (output === "") return code;
  const changes: {
    group: string;
    topic: string;
    partition: number;
    new: number;
    error?: string;
  }[] = JSON.parse(output);
  const failures = new Map(
    changes.flatMap(({ group, error }) =>
      error === undefined ? [] : [[group, error]]
    ),
  );
  for (const [group, text] of failures) {
    await printResetFailure(call, kind, group, text);
  }
  const rows = changes.filter(({ error }) => error === undefined).map((
    each,
  ) => [each.group, each.topic, each.partition, each.new]);
  await context.out.text(
    flags.export
      ? `${
        rows.map((row) => `${row.slice(flags.group.length === 1 ? 1 : 0)}\n`)
          .join("")
      }\n`
      : `\n${
        table([15, 15, 10, 0], [
          ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"],
          ...rows,
        ])
      }`,
  );
  return code;
}

/** @param text The `error` field of `kq offset reset`, which ends in the name of the error code. */
async function printResetFailure(
  { context, admin }: GroupCall,
  kind: GroupKind,
  group: string,
  text: string,
): Promise<void> {
  const name = /\((\w+)\)$/.exec(text)?.[1] ?? "";
  if (name === "NON_EMPTY_GROUP") {
    const [{ value }] = await admin.describeGroups([group]);
    return await context.out.line(
      `\nError: Assignments can only be reset if the group '${group}' is inactive, but the current state is ${
        value?.state ?? "Unknown"
      }.`,
    );
  }
  const error = Object.hasOwn(errorTable, name)
    ? new KafkaError(name as ErrorName)
    : new Error(text);
  await context.out.line(failureText(kind, error));
  if (error instanceof KafkaError) context.fail(exceptionText(error));
}
