// kafka-get-offsets.sh

import { topicPattern } from "../../core/tools/topics/topic_names.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import { connected, on, serverFlags, text, whole } from "./_script.ts";
import { exceptionText } from "../../core/tools/cli/java_exception.ts";
import { noteIfRestricted } from "./_failures.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

/** The special timestamps of ListOffsets: -1, -2 and so on. */
const TIMES = [
  "latest",
  "earliest",
  "max-timestamp",
  "earliest-local",
  "latest-tiered",
  "earliest-pending-upload",
];

export default command({
  args: [],
  flags: {
    "topic": text("A regular expression for topics (default: all)"),
    "partitions": text("Partitions, such as 0,2"),
    "topic-partitions": text(
      "Patterns with partitions or ranges, such as orders:0,log.*:2-5",
    ),
    "time": text(`A timestamp, or one of ${TIMES.join(", ")} (default latest)`),
    "exclude-internal-topics": on("Leave out internal topics"),
    "offsets": whole("Has no effect"),
    "max-wait-ms": whole("Has no effect"),
    ...serverFlags,
    "bootstrap-server": {
      ...serverFlags["bootstrap-server"],
      also: ["broker-list"],
    },
  },
  examples: [
    "kq kafka-get-offsets.sh --bootstrap-server localhost:9092 --topic orders",
  ],
  run(context, { flags }) {
    warnIgnored(context, flags, ["offsets", "max-wait-ms"], "in kq");
    if (flags["topic-partitions"] !== undefined) {
      warnIgnored(
        context,
        flags,
        ["topic", "partitions"],
        "with --topic-partitions",
      );
    }
    const { time = "latest", topic = "", partitions = "" } = flags;
    const timestampMs = TIMES.includes(time)
      ? -1 - TIMES.indexOf(time)
      : Number(time);
    if (!Number.isSafeInteger(timestampMs)) {
      throw new UsageError(
        `--time: expected a timestamp or one of ${TIMES.join(", ")}`,
      );
    }
    const filters = (flags["topic-partitions"]?.split(",") ??
      partitions.split(",").map((each) => `${topic}:${each}`)).map(filterOf);
    return connected(context, flags, async (admin) => {
      const topics = await admin.listTopics({
        includeInternal: !flags["exclude-internal-topics"],
      });
      await noteIfRestricted(context, admin, "topics");
      const queries = inOrder(
        topics.flatMap(({ name, partitionCount }) =>
          Array.from(
            { length: partitionCount },
            (_, partition) => ({ topic: name, partition, timestampMs }),
          )
        ).filter((each) => filters.some((matches) => matches(each))),
      );
      if (queries.length === 0) {
        context.fail(
          "Error occurred: Could not match any topic-partitions with the specified filters",
        );
        return ExitCode.FAILED;
      }
      const results = await admin.listOffsets(queries);
      for (const { topic, partition, value, error } of results) {
        if (error !== null) {
          context.fail(`${topic}:${partition}: ${exceptionText(error)}`);
        } else if (value !== null && value.offset >= 0) {
          await context.out.line(`${topic}:${partition}:${value.offset}`);
        }
      }
      return results.some(({ error }) => error !== null)
        ? ExitCode.FAILED
        : ExitCode.DONE;
    });
  },
});

/** `PATTERN`, `PATTERN:N` or `PATTERN:FROM-TO`, where the range excludes its end. */
function filterOf(spec: string): (place: TopicPartition) => boolean {
  const [, topic, from, dash, to] = /^(.*?)(?::(\d*)(-?)(\d*))?$/.exec(
    spec.trim(),
  )!;
  const pattern = topicPattern(topic || ".*");
  const start = Number(from || 0);
  const end = dash ? Number(to || Infinity) : from ? start + 1 : Infinity;
  if (topic.includes(":") && !topic.includes("(?:")) {
    throw new UsageError(
      `expected TOPIC:PARTITION or TOPIC:FROM-TO, got ${
        JSON.stringify(spec.trim())
      }`,
    );
  }
  return (place) =>
    pattern.test(place.topic) && place.partition >= start &&
    place.partition < end;
}
