// Shared code of the admin commands: the connection, topic names, and per-item errors.

import type { CommandContext } from "../cli/command.ts";
import { clientConfig, type ConnectionFlags } from "../cli/connection.ts";
import { ExitCode, exitCodeOfItems } from "../cli/exit_code.ts";
import { checkTopicName } from "../cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { type Admin, createAdmin } from "../../client/admin.ts";
import { sayingWaits } from "./wait_reporter.ts";

/** Runs `use` with an admin client, and closes its connections. */
export async function withAdmin<T>(
  context: CommandContext,
  flags: ConnectionFlags,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  return await withAdminOf(context, await clientConfig(context, flags), use);
}

/** Like `withAdmin`, for a command that has already resolved its client settings. */
export async function withAdminOf<T>(
  context: CommandContext,
  config: Map<string, string>,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  const admin = createAdmin(context.host, config);
  try {
    return await sayingWaits(context, admin.cluster, () => use(admin));
  } finally {
    admin.close();
  }
}

/** An item's error as a JSON field; omitted if there is none. */
export function errorField(
  error: Error | null,
): { readonly error?: string } {
  return error === null ? {} : { error: errorText(error) };
}

/** An error message with its protocol error name, which scripts match on. */
export function errorText(error: Error): string {
  return "errorName" in error && !error.message.includes(`${error.errorName}`)
    ? `${error.message} (${error.errorName})`
    : error.message;
}

/** The first names, and the number of the others. */
export function nameList(names: readonly string[], countMax = 5): string {
  const more = names.length - countMax;
  return names.slice(0, countMax).join(", ") +
    (more > 0 ? ` and ${more} more` : "");
}

/**
 * Prints the errors of items on stderr, each error once.
 *
 * @returns The exit code.
 */
export function reportItems(
  context: CommandContext,
  items: readonly { readonly name: string; readonly error: Error | null }[],
): number {
  const failed = items.filter(({ error }) => error !== null);
  for (
    const [text, alike] of Map.groupBy(failed, ({ error }) => errorText(error!))
  ) {
    context.fail(`${nameList(alike.map(({ name }) => name))}: ${text}`);
  }
  return exitCodeOfItems(items.map(({ error }) => error));
}

/** Parses a flag's `KEY=VALUE` items, in order. */
export function parsePairs(
  flag: string,
  items: readonly string[],
): [key: string, value: string][] {
  return items.map((item) => {
    const end = item.indexOf("=");
    const key = item.slice(0, end).trim();
    if (end < 1 || key === "") {
      throw new UsageError(
        `${flag}: expected KEY=VALUE, got ${JSON.stringify(item)}`,
      );
    }
    return [key, item.slice(end + 1)];
  });
}

/** Parses a flag's `KEY=VALUE` items; if a key appears twice, the last value wins. */
export function parseKeyValues(
  flag: string,
  items: readonly string[],
): Map<string, string> {
  return new Map(parsePairs(flag, items));
}

/** Validates and deduplicates topic names. */
export function topicNames(args: readonly string[]): string[] {
  for (const name of args) checkTopicName(name);
  return [...new Set(args)];
}

/** An anchored pattern. */
export function topicPattern(text: string): RegExp {
  try {
    return new RegExp(`^(?:${text})$`);
  } catch (error) {
    throw new UsageError(
      `${JSON.stringify(text)} is not a valid pattern: ` +
        `${(error as Error).message}`,
    );
  }
}

/**
 * Asks for confirmation on a terminal; elsewhere `--yes` is required.
 *
 * @throws {ExitError} If the user declines, or if what the question names is incomplete.
 */
export async function requireConfirmation(
  context: CommandContext,
  yes: boolean,
  question: string,
): Promise<void> {
  context.stopIfIncomplete();
  if (yes) return;
  if (!context.process.stdinIsTerminal) {
    throw new UsageError(`${question} Confirm with --yes`);
  }
  if (await context.confirm(question)) return;
  throw new ExitError(ExitCode.REFUSED, "not confirmed");
}

/** Whether `requireConfirmation` will ask the user. */
export function willPrompt(context: CommandContext, yes: boolean): boolean {
  return !yes && context.process.stdinIsTerminal;
}
