// `consume --share`: reads as a member of a share group. A record is accepted after it has
// been written to standard output, so each is printed at least once.

import { errorText } from "../../core/tools/admin/connect.ts";
import {
  ShareReader,
  type ShareReading,
} from "../../core/tools/admin/share_reading.ts";
import { untilInterrupted } from "../../core/tools/admin/wait_reporter.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { checkTopicName } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { sleep } from "../../core/platform/host/host.ts";
import type { RecordPrinter } from "./_record_printer.ts";

const POLL_MS = 500;
const POLL_RECORDS = 500;
/**
 * A write to a pipe succeeds although the reader, such as `head`, may never read it. So the first
 * records go out in doubling batches, and the reader gets a moment to leave after each.
 */
const CAUTIOUS_RECORDS = 2000;
const READER_GRACE_MS = 40;

export interface ShareConsuming extends ShareReading {
  readonly printer: RecordPrinter;
  readonly countMax: number;
  readonly idleMs: number;
  /** Stops when the group has finished all records. */
  readonly untilEmpty: boolean;
}

const BY_BROKER =
  "the broker chooses a share group's records; see kq offset reset";
const NO_SEARCH = "a search would acknowledge the records it skips";
const UNSUPPORTED_FLAGS = {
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
  request: ShareConsuming,
): Promise<number> {
  const { interrupted, out, host: { clock } } = context;
  const { printer, idleMs } = request;
  const reader = new ShareReader(context, request);
  const { consumer } = reader;
  interrupted.addEventListener("abort", () => consumer.wakeup());
  const pollRecords = Number(
    request.config.get("max.poll.records") ?? POLL_RECORDS,
  );
  let leftCount = request.countMax;
  let isIdle = false;
  let printedCount = 0;
  try {
    await untilInterrupted(context, reader.start());
    let lastMs = clock.monotonicMs();
    while (!interrupted.aborted && leftCount > 0 && !isIdle) {
      const isCautious = leftCount === Infinity && !out.isTerminal &&
        printedCount < CAUTIOUS_RECORDS;
      const records = await reader.poll(
        Math.min(POLL_MS, idleMs),
        Math.min(
          isCautious ? Math.max(printedCount, 1) : leftCount,
          pollRecords,
        ),
      );
      if (records.length === 0) {
        out.checkReader();
        if (request.untilEmpty && await reader.isEmpty()) break;
        isIdle = clock.monotonicMs() - lastMs >= idleMs;
        continue;
      }
      const wanted = records.slice(0, leftCount);
      for (const record of wanted) await printer.print(record);
      await out.flush();
      if (isCautious) await sleep(clock, READER_GRACE_MS);
      // If the reader has left, it is unknown how much of a batch it read. Closing releases the batch.
      if (leftCount === Infinity && wanted.length > 1) out.checkReader();
      printedCount += wanted.length;
      leftCount -= wanted.length;
      lastMs = clock.monotonicMs();
      Promise.all(new Set(wanted.map((record) => consumer.acknowledge(record))))
        .then((errors) => {
          const error = errors.find((each) => each !== null);
          if (error) {
            context.note(
              `${errorText(error)}; printed records may be delivered again`,
            );
          }
        });
      if (leftCount === Infinity) out.checkReader();
    }
  } finally {
    await reader.close();
  }
  await printer.end();
  if (isIdle) {
    throw new ExitError(
      ExitCode.TIMED_OUT,
      `no record received for ${idleMs} ms`,
    );
  }
  return interrupted.aborted ? ExitCode.INTERRUPTED : ExitCode.DONE;
}
