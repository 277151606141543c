// What brokers and coordinators take from their process for those who watch them.

import type { Trace } from "../core/base/trace.ts";
import { buildInfo } from "../core/cli/build_info.ts";
import type { CommandContext } from "../core/cli/command.ts";
import { isJournal } from "../core/host/deno_journal.ts";
import { denoVitals } from "../core/host/deno_vitals.ts";
import {
  logPrinter,
  type PrinterOptions,
} from "../core/monitor/log_printer.ts";
import type { Program } from "../core/monitor/process_mbeans.ts";

export function thisProgram({ host }: CommandContext): Program {
  return {
    ...buildInfo(),
    startedMs: host.clock.wallMs(),
    vitals: denoVitals(),
  };
}

/** A command that runs a server: what it notes are lines of that server's log. */
export interface ServerContext extends CommandContext {
  readonly note: Trace;
}

/** @param format As `log.format` says. */
export function withLog(
  context: CommandContext,
  format: string,
  server: Pick<PrinterOptions, "logger" | "identity">,
): ServerContext {
  const { host, process } = context;
  const note = logPrinter({
    ...server,
    clock: host.clock,
    isJson: format === "json",
    isJournal: isJournal(process.env("JOURNAL_STREAM")),
    print: context.note,
  });
  return { ...context, note };
}
