// kafka-consumer-perf-test.sh

import { command } from "../../core/tools/cli/command.ts";
import { parseDuration } from "../../core/tools/cli/expressions/time_expression.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  consumerFlags,
  measureConsumer,
} from "../../core/tools/perf/consumer.ts";
import { perfArgs, perfPattern } from "../../core/tools/perf/flags.ts";
import { on, text, whole } from "./_script.ts";

const IGNORED = {
  "threads": whole("Has no effect, as in Kafka"),
  "num-fetch-threads": whole("Has no effect, as in Kafka"),
  "socket-buffer-size": whole("Has no effect: the system sizes the buffer"),
  "date-format": text("Has no effect: times have Kafka's default format"),
} as const;

export default command({
  args: perfArgs,
  flags: {
    ...consumerFlags,
    group: text("Consume as a member of this group, and commit its offsets"),
    include: text("Consume all topics that match this pattern, in a group"),
    timeout: text(
      "Give up after this many milliseconds without a record. With a unit, as in 30s: the timeout for the cluster",
    ),
    "fetch-size": whole("The bytes to fetch from a partition in one request"),
    "print-metrics": on("Print the consumer's metrics at the end"),
    ...IGNORED,
  },
  examples: [
    "kq kafka-consumer-perf-test.sh --bootstrap-server localhost:9092 --topic orders --num-records 1000",
  ],
  finishesItself: true,
  run(context, { flags, args }) {
    const { include, "fetch-size": fetchBytes } = flags;
    if (include !== undefined && flags.topic !== undefined) {
      throw new UsageError("give only one of --topic and --include");
    }
    for (const name of Object.keys(IGNORED) as (keyof typeof IGNORED)[]) {
      if (flags[name] !== undefined) context.note(`--${name} has no effect`);
    }
    const { idleMs, clusterMs } = timeoutsOf(flags.timeout);
    return measureConsumer(
      context,
      {
        ...flags,
        timeout: clusterMs,
        "idle-timeout": flags["idle-timeout"] ?? idleMs,
      },
      fetchBytes === undefined
        ? args
        : [...args, `max.partition.fetch.bytes=${fetchBytes}`],
      {
        group: flags.group,
        pattern: include === undefined
          ? undefined
          : perfPattern("--include", include),
        printsMetrics: flags["print-metrics"],
      },
    );
  },
});

function timeoutsOf(
  timeout: string | undefined,
): { readonly idleMs?: number; readonly clusterMs?: number } {
  if (timeout === undefined) return {};
  if (/^\d+$/.test(timeout)) return { idleMs: Number(timeout) };
  const clusterMs = parseDuration(timeout);
  if (clusterMs !== null) return { clusterMs };
  throw new UsageError(
    `--timeout: expected milliseconds, got ${JSON.stringify(timeout)}`,
  );
}
