// Standard output as the sink of a group member. At least once: an offset is committed after the
// record before it has been written, and has left the pipe.

import { isRetriable } from "../../core/client/client_error.ts";
import type { GroupConsumer } from "../../core/client/group_consumer.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { PrintedOffsets } from "../../core/tools/records/printed_offsets.ts";
import type { GroupSink } from "../../core/tools/sinks/group_sink.ts";
import type { ReadJob } from "./_read_job.ts";

const COMMIT_INTERVAL_MS = 5000;
const MEMBERSHIP_POLL_MS = 1000;

export function outputSink(
  context: CommandContext,
  consumer: GroupConsumer,
  { printer, config, isByHand, limits, countMax }: ReadJob,
): GroupSink {
  const { out, note, host: { clock } } = context;
  const printed = new PrintedOffsets(context, consumer, {
    watchesPipe: true,
    isSingleRecord: countMax === 1,
  });
  let commitAtMs = 0, cancelWatch = () => {};

  /** Heartbeats continue while standard output blocks, and stop after `max.poll.interval.ms`. */
  const watchMembership = (): void => {
    if (consumer.generationId >= 0) {
      cancelWatch = clock.after(MEMBERSHIP_POLL_MS, watchMembership);
    } else {
      note(
        `left group ${config.get("group.id")} because standard output was ` +
          "blocked; uncommitted records will be delivered again",
      );
    }
  };

  const commitIfDue = async (): Promise<void> => {
    const nowMs = clock.monotonicMs(), isFirst = commitAtMs === 0;
    if (nowMs < commitAtMs) return;
    commitAtMs = nowMs +
      Number(config.get("auto.commit.interval.ms") ?? COMMIT_INTERVAL_MS);
    if (isFirst || !isByHand && consumer.generationId < 0) return;
    await printed.commitTaken().catch((error) => {
      // A read without an end commits after the outage.
      if (limits.clusterMs < Infinity || !isRetriable(error)) throw error;
    });
  };

  return {
    ...printer,
    isExport: false,
    dueMs: Infinity,
    async take(hasRecords, print) {
      if (hasRecords && consumer.generationId >= 0) watchMembership();
      let result;
      try {
        result = await print();
        await (hasRecords ? printed : out).flush();
      } finally {
        cancelWatch();
      }
      if (!hasRecords) printed.collectTaken();
      await commitIfDue();
      if (!hasRecords) out.checkReader();
      return result;
    },
    commit: () => printed.commit(),
    release(_, how) {
      if (how?.isLost) printed.clear();
    },
    followPattern() {
      printed.followsPattern = true;
    },
    close() {},
  };
}
