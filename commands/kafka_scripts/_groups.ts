// What kafka-consumer-groups.sh and kafka-share-groups.sh have in common.

import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import type { Admin, GroupDescription } from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import {
  callKq,
  exceptionText,
  exitCodeOfPrinted,
  on,
  passOn,
  type serverFlags,
  table,
  text,
  texts,
} from "./_script.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";

type GroupKind = "consumer" | "share";

export const RESET_FLAGS = {
  "topic": texts("A topic, or some of its partitions (orders:0,2)"),
  "all-topics": on("All topics for which the group has offsets"),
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
  "all-groups": on("All groups"),
  "group": texts("A group"),
  "execute": on("Apply the reset"),
  "dry-run": on("Only show the reset (default)"),
} as const;

type Flags = FlagValues<typeof RESET_FLAGS & typeof serverFlags> & {
  readonly export: boolean;
};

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

export async function deleteGroups(
  context: CommandContext,
  admin: Admin,
  kind: GroupKind,
  names: string[],
): Promise<number> {
  const { out } = context;
  const results = await admin.deleteGroups(names);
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

export async function resetOffsets(
  context: CommandContext,
  kind: GroupKind,
  flags: Flags,
): Promise<number> {
  const time = flags["to-datetime"]?.replace(/(T[\d:.]+)$/, "$1Z");
  // For kq a negative offset counts from the end; Kafka moves it to the earliest.
  const offset = flags["to-offset"]?.replace(/^-\d+$/, "0").replace(/^\+/, "");
  const given = { ...flags, "to-datetime": time, "to-offset": offset };
  const names = Object.keys(RESET_FLAGS) as (keyof Flags)[];
  const { code, output } = await callKq(context, flags, [
    "offset",
    "reset",
    "--output=json",
    ...kind === "share" ? ["--share"] : [],
    ...passOn(given, ...names),
  ]);
  if (output === "") return code;
  const changes: {
    group: string;
    topic: string;
    partition: number;
    new: number;
    error?: string;
  }[] = JSON.parse(output);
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
