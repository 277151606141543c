// Shared code of the `kq capture` commands.

import {
  PostgresError,
  type PostgresSource,
} from "../../core/platform/host/postgres.ts";
import { readPostgresSettings } from "../../core/tools/capture/postgres/settings.ts";
import { ConnectedSource } from "../../core/tools/capture/postgres/source.ts";
import {
  type CaptureNames,
  captureNames,
} from "../../core/tools/capture/state.ts";
import type { FlagRows } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";

export const urlArgument = {
  name: "URL",
  doc:
    "The database, as postgres://USER@HOST:PORT/DATABASE; PGHOST, PGPASSWORD, ~/.pgpass and the like supply the rest",
  optional: true,
} as const;

export const nameFlags = {
  name: {
    kind: "text",
    value: "NAME",
    doc:
      "The capture's name; its slot and its publication are kq_NAME (default: the database's name)",
  },
} as const satisfies FlagRows;

export interface Database {
  readonly database: string;
  readonly names: CaptureNames;
  /** It connects at its first call. */
  readonly openSource: () => PostgresSource;
}

export function databaseOf(
  context: CommandContext,
  url: string | undefined,
  name: string | undefined,
): Database {
  const { host } = context, settings = readPostgresSettings(context, url);
  return {
    database: settings.database,
    names: captureNames(name, settings.database),
    openSource: () =>
      host.openPostgres?.() ?? new ConnectedSource(host.clock, settings),
  };
}

/** Runs `use` with a source, and closes it. */
export async function withSource<T>(
  { openSource }: Database,
  use: (source: PostgresSource) => Promise<T>,
): Promise<T> {
  const source = openSource();
  try {
    return await use(source).catch(rethrowWithExitCode);
  } finally {
    source.close();
  }
}

/** Gives an unreachable database the exit code of an unreachable cluster. */
export function rethrowWithExitCode(error: unknown): never {
  const isUnreachable = error instanceof PostgresError &&
    /^(08|57P)/.test(error.code);
  throw isUnreachable
    ? new ExitError(ExitCode.UNREACHABLE, error.message, { cause: error })
    : error;
}
