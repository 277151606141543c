// kafka-producer-perf-test.sh

import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { textOf } from "../../core/tools/cli/read_text.ts";
import { readWholeFile } from "../../core/tools/cli/read_whole_file.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { perfArgs, perfPattern } from "../../core/tools/perf/flags.ts";
import {
  measureProducer,
  producerFlags,
} from "../../core/tools/perf/producer.ts";
import { on, text, whole } from "./_script.ts";

export default command({
  args: perfArgs,
  flags: {
    ...producerFlags,
    "payload-file": {
      ...text("Send values that are picked at random from this UTF-8 file"),
      value: "FILE",
    },
    "payload-delimiter": text(
      "The pattern between the values in that file (default \\n)",
    ),
    "payload-monotonic": on("Send the numbers from 0 up as the values"),
    "transactional-id": text("Send in transactions, with this id"),
    "transaction-duration-ms": {
      ...whole("Send in transactions of this length (default 3000)"),
      min: 0,
    },
    "warmup-records": {
      ...whole("Also print the result without this many first records"),
      min: 0,
    },
    "reporting-interval": {
      ...whole("Reporting interval in milliseconds"),
      min: 1,
    },
    "print-metrics": on("Print the producer's metrics at the end"),
  },
  noUndo: "consumers may read the records at once",
  examples: [
    "kq kafka-producer-perf-test.sh --bootstrap-server localhost:9092 --topic orders --num-records 1000 --record-size 100",
  ],
  finishesItself: true,
  run(context, { flags, args }) {
    const { "payload-file": path, "payload-monotonic": isMonotonic } = flags;
    if (path !== undefined && isMonotonic) {
      throw new UsageError(
        "give only one of --payload-file and --payload-monotonic",
      );
    }
    if ((flags["warmup-records"] ?? 0) >= flags["num-records"]) {
      throw new UsageError("--warmup-records must be less than --num-records");
    }
    return measureProducer(context, flags, args, {
      values: path !== undefined
        ? fileValues(context, path, flags["payload-delimiter"] || "\\n")
        : isMonotonic
        ? (index) => encodeUtf8(String(index))
        : undefined,
      transactionalId: flags["transactional-id"],
      transactionMs: flags["transaction-duration-ms"],
      warmupCount: flags["warmup-records"],
      intervalMs: flags["reporting-interval"],
      printsMetrics: flags["print-metrics"],
    });
  },
});

function fileValues(
  { host }: CommandContext,
  path: string,
  delimiter: string,
): () => Uint8Array {
  const texts = textOf(readWholeFile(host, path), path)
    .split(perfPattern("--payload-delimiter", delimiter));
  while (texts.at(-1) === "") texts.pop();
  if (texts.length === 0) {
    throw new UsageError(`--payload-file: "${path}" has no values`);
  }
  const values = texts.map((each) => encodeUtf8(each));
  return () => values[Math.floor(host.random() * values.length)];
}
