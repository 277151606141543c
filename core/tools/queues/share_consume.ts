// Prints records as a member of a share group. A record is acknowledged after it has been
// written to standard output, so each is printed at least once.

import { errorText } from "../cli/item_errors.ts";
import { ShareReader, type ShareReading } from "./share_reading.ts";
import { untilInterrupted } from "../connection/wait_reporter.ts";
import type { CommandContext } from "../cli/command.ts";
import type {
  AcknowledgeType,
  ShareRecord,
} from "../../client/share/share_consumer.ts";
import { sleep } from "../../platform/host/host.ts";

const POLL_MS = 500;
const POLL_RECORDS = 500;
/**
 * A write to a pipe succeeds although the reader, such as `head`, may never read it. So the first
 * records go out in doubling batches, and the reader gets a moment to leave after each.
 */
const CAUTIOUS_RECORDS = 2000;
const READER_GRACE_MS = 40;

export interface ShareConsuming extends ShareReading {
  /** Writes a record, and returns how to acknowledge it. */
  readonly print: (record: ShareRecord) => Promise<AcknowledgeType>;
  readonly countMax: number;
  readonly idleMs: number;
  /** Stops when the group has finished all records. */
  readonly untilEmpty: boolean;
  /** Whether a record is acknowledged only when it has left the pipe. */
  readonly watchesPipe?: boolean;
}

/** @returns Whether it stopped because no record arrived for `idleMs`. */
export async function printShareRecords(
  context: CommandContext,
  request: ShareConsuming,
): Promise<{ isIdle: boolean }> {
  const { interrupted, out, host: { clock } } = context;
  const { print, idleMs } = request;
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
      const types: AcknowledgeType[] = [];
      for (const record of wanted) types.push(await print(record));
      await out.flush();
      if (request.watchesPipe && !await out.awaitReader()) {
        // The reader has gone, or the user has interrupted. Closing releases the batch.
        out.checkReader();
        break;
      }
      if (isCautious) await sleep(clock, READER_GRACE_MS);
      // If the reader has left, it is unknown how much of a batch it read. Closing releases the batch.
      if (leftCount === Infinity && wanted.length > 1) out.checkReader();
      printedCount += wanted.length;
      leftCount -= wanted.length;
      lastMs = clock.monotonicMs();
      Promise.all(
        new Set(
          wanted.map((record, index) =>
            consumer.acknowledge(record, types[index])
          ),
        ),
      )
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
    const obstacle = isIdle ? await reader.obstacle() : null;
    if (obstacle !== null) context.incomplete(obstacle);
  } finally {
    await reader.close();
  }
  return { isIdle };
}
