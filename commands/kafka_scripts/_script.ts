// What Apache Kafka's scripts share: connection flags, tables, and calls of kq's
// own commands.

import { withAdminOf } from "../../core/tools/connection/connect.ts";
import { concatBytes, decodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { FlagRows, FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { resolveConfig } from "../../core/tools/cli/connection.ts";
import { withOverrides } from "../../core/tools/cli/process_overrides.ts";
import { run } from "../../core/tools/cli/run.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { isScriptKey } from "../../core/platform/config/client/client_keys.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  errorNameOf,
  exceptionText,
} from "../../core/tools/cli/java_exception.ts";
import { watchRetries } from "./_failures.ts";
import { asError } from "../../core/client/client_error.ts";

/** Kafka's tools wait this long for a broker, and start-up scripts rely on it. */
const TIMEOUT_MS = 60_000;

export const on = (doc: string) => ({ kind: "switch", doc }) as const;
// Kafka's tools accept empty values, and scripts pass them.
export const text = (doc: string) =>
  ({ kind: "text", allowsEmpty: true, doc }) as const;
export const texts = (doc: string) =>
  ({ kind: "text", many: true, allowsEmpty: true, doc }) as const;
export const whole = (doc: string) => ({ kind: "whole", doc }) as const;

export const serverFlags = {
  "bootstrap-server": { ...text("Bootstrap brokers"), value: "HOST:PORT,…" },
  "command-config": {
    ...text("Client settings in a Java .properties file"),
    value: "FILE",
  },
} as const satisfies FlagRows;

type ServerFlags = FlagValues<typeof serverFlags>;

/** @param properties `KEY=VALUE` items; those that no client knows are ignored, as in Kafka. */
export function configOf(
  context: CommandContext,
  flags: ServerFlags,
  properties: readonly string[] = [],
): Promise<Map<string, string>> {
  const X = properties.filter((item) => {
    const [key] = item.split("=");
    if (!isScriptKey(key)) {
      context.note(`${key}: no client configuration key, ignored`);
    }
    return isScriptKey(key);
  });
  return resolveConfig(context, {
    ...flags,
    X,
    profile: undefined,
    timeout: TIMEOUT_MS,
  }).then(({ config }) => config);
}

export async function connected<T>(
  context: CommandContext,
  flags: ServerFlags,
  use: (admin: Admin) => Promise<T>,
): Promise<T> {
  return await withAdminOf(
    context,
    await configOf(context, flags),
    (admin) => use(admin).finally(watchRetries(context, admin.cluster)),
  );
}

/** @throws {UsageError} If the flag is not given. */
export function required<F, K extends keyof F & string>(
  flags: F,
  name: K,
): NonNullable<F[K]> {
  const value = flags[name];
  if (value === undefined || value === null) {
    throw new UsageError(`--${name} is required`);
  }
  return value;
}

/** The flags of these names as words of a command line. */
export function passOn<F>(flags: F, ...names: (keyof F & string)[]): string[] {
  return names.flatMap((name) =>
    [flags[name]].flat().flatMap((value) =>
      value === undefined || value === false
        ? []
        : [value === true ? `--${name}` : `--${name}=${value}`]
    )
  );
}

/** Runs one of kq's commands on the same cluster, and returns what it printed, or throws its error. */
export async function callKq(
  { host, process, table, fail, scriptPath }: CommandContext,
  flags: ServerFlags,
  words: readonly string[],
): Promise<{ readonly code: number; readonly output: string }> {
  const chunks: Uint8Array[] = [];
  const writeStdout = (bytes: Uint8Array) =>
    Promise.resolve(void chunks.push(bytes.slice()));
  const env = (name: string) =>
    name === "KQ_ALLOW_HIDDEN" ? "1" : process.env(name);
  const capturing = withOverrides(process, { writeStdout, env });
  const code = await run(
    [
      ...words,
      ...passOn(flags, "bootstrap-server", "command-config"),
      `--timeout=${TIMEOUT_MS}ms`,
    ],
    { host, process: capturing, table, scriptPath, throwsErrors: true },
  ).catch((error) => {
    // The output shows what has changed, so the caller needs it.
    if (chunks.length === 0) throw error;
    fail(exceptionText(asError(error)));
    return ExitCode.FAILED;
  });
  return { code, output: decodeUtf8(concatBytes(chunks)) };
}

/**
 * Pads each column to its longest cell, and at least to its width; 0 pads nothing.
 * Every line ends with a line break.
 */
export function table(
  widths: readonly number[],
  rows: readonly (readonly unknown[])[],
  separator = " ",
): string {
  const cells = rows.map((row) => row.map((cell) => String(cell ?? "-")));
  const padded = widths.map((width, index) =>
    width === 0
      ? 0
      : cells.reduce((max, row) => Math.max(max, row[index].length), width)
  );
  return cells.map((row) =>
    `${row.map((cell, index) => cell.padEnd(padded[index])).join(separator)}\n`
  ).join("");
}

/** @throws The first error of these results. */
export function expectAll(
  results: readonly { readonly error: Error | null }[],
): void {
  const failed = results.find(({ error }) => error !== null);
  if (failed !== undefined) throw failed.error;
}

/**
 * The exit code for errors that Kafka's tool only prints. A group that does not exist keeps
 * Kafka's 0, because clean-up scripts rely on it.
 */
export function exitCodeOfPrinted(
  context: CommandContext,
  results: readonly { readonly error?: Error | null }[],
): number {
  const failed = results.find(({ error }) =>
    error &&
    errorNameOf(error) !== "GROUP_ID_NOT_FOUND"
  );
  const error = (failed ?? results.find(({ error }) => error))?.error;
  if (error) context.fail(exceptionText(error));
  return failed === undefined ? ExitCode.DONE : ExitCode.FAILED;
}
