// `consume --share`: reads as a member of a share group.
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { checkTopicName } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  printShareRecords,
  type ShareConsuming,
} from "../../core/tools/queues/share_consume.ts";
import type { RecordPrinter } from "../../core/tools/sinks/record_printer.ts";

const BY_BROKER =
  "the broker chooses a share group's records; see kq offset reset";
const NO_SEARCH = "a search would acknowledge the records it skips";
const UNSUPPORTED_FLAGS = {
  "since": BY_BROKER,
  "until": BY_BROKER,
  "from-offset": BY_BROKER,
  "to-offset": BY_BROKER,
  "partition": "a share group reads whole topics",
  "regex": "a share group subscribes by name",
  "isolation-level": "set share.isolation.level on the group",
  "grep": NO_SEARCH,
  "where": NO_SEARCH,
  "max-scanned": NO_SEARCH,
};

/** @throws {UsageError} For a flag or argument that does not apply to a share group. */
export function checkShareFlags(
  flags: Readonly<Record<keyof typeof UNSUPPORTED_FLAGS, unknown>>,
  topics: readonly string[],
): void {
  for (const [name, reason] of Object.entries(UNSUPPORTED_FLAGS)) {
    const value = flags[name as keyof typeof flags];
    if (Array.isArray(value) ? value.length === 0 : !value) continue;
    throw new UsageError(`--${name} cannot be used with --share: ${reason}`);
  }
  for (const topic of topics) {
    if (topic.includes(":")) {
      throw new UsageError(`${topic}: ${UNSUPPORTED_FLAGS.partition}`);
    }
    checkTopicName(topic);
  }
}

/** @returns The exit code. */
export async function readAsShareGroup(
  context: CommandContext,
  { printer, ...request }: Omit<ShareConsuming, "print"> & {
    readonly printer: RecordPrinter;
  },
): Promise<number> {
  const { isIdle } = await printShareRecords(context, {
    ...request,
    skipsAborted: true,
    watchesPipe: true,
    print: async (record) => {
      await printer.print(record);
      return "accept";
    },
  });
  await printer.end();
  if (isIdle) {
    throw new ExitError(
      ExitCode.TIMED_OUT,
      `no record received for ${request.idleMs} ms`,
    );
  }
  return context.interrupted.aborted ? ExitCode.INTERRUPTED : ExitCode.DONE;
}
