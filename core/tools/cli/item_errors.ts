// Reports the errors of a command that works on several items.

import type { CommandContext } from "./command.ts";
import { exitCodeOfItems } from "./exit_code.ts";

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
