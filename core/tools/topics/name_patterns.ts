// Selects names by the arguments of a command, and reports an argument that selects nothing.

import { Admin } from "../../client/admin.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { isInternalTopic } from "../../replication/metadata/topic_name.ts";
import { nameList } from "../cli/item_errors.ts";
import { topicNames, topicPattern } from "./topic_names.ts";
import { noteIfHidden } from "../access/visibility.ts";

interface Selection {
  /** Names, or with `isRegex` patterns for the whole name. None selects everything. */
  readonly args: readonly string[];
  readonly isRegex: boolean;
  /** The kind of item selected, such as `topic`. */
  readonly noun: string;
  /** How to handle an argument that matches nothing. */
  readonly unmatched: "error" | "warning" | "ignore";
}

/**
 * The names that match any argument.
 *
 * @throws {ExitError} If an argument matches nothing and that is an error.
 */
export function selectNames(
  { note }: Pick<CommandContext, "note">,
  names: readonly string[],
  { args, isRegex, noun, unmatched }: Selection,
): Set<string> {
  if (args.length === 0) {
    if (isRegex) throw new UsageError("--regex needs a pattern");
    return new Set(names);
  }
  const selected = new Set<string>();
  for (const text of args) {
    const pattern = isRegex ? topicPattern(text) : null;
    const found = names.filter((name) => pattern?.test(name) ?? name === text);
    for (const name of found) selected.add(name);
    if (found.length > 0 || unmatched === "ignore") continue;
    const message = `no ${noun} matches ${JSON.stringify(text)}`;
    if (unmatched === "error") throw new ExitError(ExitCode.NOT_FOUND, message);
    note(`warning: ${message}`);
  }
  return new Set(names.filter((name) => selected.has(name)));
}

/**
 * The selected topics: those named, or all whose whole name matches a pattern.
 *
 * @throws {UsageError} If a name or pattern is invalid.
 * @throws {ExitError} If a pattern matches nothing, unless `--if-exists` is given.
 */
export async function chosenTopics(
  context: CommandContext,
  admin: Admin,
  args: readonly string[],
  flags: { readonly regex: boolean; readonly "if-exists"?: boolean },
  unmatched: Selection["unmatched"] = flags["if-exists"] ? "ignore" : "error",
  onHidden: typeof noteIfHidden = noteIfHidden,
): Promise<string[]> {
  if (!flags.regex) {
    const pattern = args.find((text) => /[*+?|^$()[\]\\]/.test(text));
    if (pattern === undefined) return topicNames(args);
    throw new UsageError(
      `${
        JSON.stringify(pattern)
      } is not a valid topic name; use --regex for a pattern`,
    );
  }
  await onHidden(context, admin, "topics", { args, isRegex: true });
  const topics = await admin.listTopics({ includeInternal: true });
  return [...selectNames(context, topics.map(({ name }) => name), {
    args,
    isRegex: true,
    noun: "topic",
    unmatched,
  })];
}

/** The flag of commands that change the topics that match a pattern. */
export const internalFlags = {
  internal: {
    kind: "switch",
    doc:
      "Let patterns also match internal topics, such as _schemas and __consumer_offsets",
  },
} as const;

/** Whether a topic holds the state of brokers or of the schema registry. */
export function holdsClusterState(name: string): boolean {
  return name.startsWith("__") || name === "_schemas";
}

/**
 * Whether a change by pattern skips this topic. If its name starts with `__` but it is not Kafka's
 * or kq's, it may be a hosted service's or the user's, so the pattern must spell out the underscores.
 */
export function isSparedByPatterns(
  name: string,
  patterns: readonly string[],
): boolean {
  if (!holdsClusterState(name) || patterns.includes(name)) return false;
  if (
    isInternalTopic(name) ||
    /^(_schemas|__remote_log_metadata|__kq_.*)$/.test(name)
  ) return true;
  return !patterns.some((text) =>
    text.includes("__") && topicPattern(text).test(name)
  );
}

/** Like `chosenTopics`, but an internal topic needs its exact name, or `--internal`. */
export async function topicsToChange(
  context: CommandContext,
  admin: Admin,
  args: readonly string[],
  flags: {
    readonly regex: boolean;
    readonly internal: boolean;
    readonly "if-exists"?: boolean;
  },
): Promise<string[]> {
  const names = await chosenTopics(context, admin, args, flags);
  const spared = names.filter((name) =>
    !flags.internal && isSparedByPatterns(name, args)
  );
  if (spared.length === 0) return names;
  context.note(`skipping internal topics: ${nameList(spared)}`);
  return [
    ...selectNames(context, names.filter((name) => !spared.includes(name)), {
      args,
      isRegex: true,
      noun: "other topic",
      unmatched: flags["if-exists"] ? "ignore" : "error",
    }),
  ];
}
