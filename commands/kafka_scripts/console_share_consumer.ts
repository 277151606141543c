// kafka-console-share-consumer.sh

import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { asError } from "../../core/client/client_error.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { printShareRecords } from "../../core/tools/queues/share_consume.ts";
import { formatOf, FORMATTER_FLAGS } from "./_formatter.ts";
import {
  configOf,
  on,
  required,
  serverFlags,
  text,
  texts,
  whole,
} from "./_script.ts";
import {
  errorNameOf,
  exceptionText,
} from "../../core/tools/cli/java_exception.ts";
import { clientDenial, CONSUMER_FAILURE } from "./_failures.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";

const NAME = "console-share-consumer";

export default command({
  args: [],
  flags: {
    "topic": text("The topic to consume"),
    "group": text(`The share group (default ${NAME})`),
    "max-messages": { ...whole("Stop after this many records"), min: -1 },
    "timeout-ms": {
      ...whole("Stop if no record arrives for this long"),
      min: -1,
    },
    "release": on("Release the records instead of accepting them"),
    "reject": on("Reject the records instead of accepting them"),
    "reject-message-on-error": on(
      "Reject a record that cannot be printed, and continue",
    ),
    ...FORMATTER_FLAGS,
    "command-property": {
      ...texts("A consumer setting, KEY=VALUE"),
      also: ["consumer-property"],
    },
    ...serverFlags,
    "command-config": {
      ...serverFlags["command-config"],
      also: ["consumer-config"],
    },
  },
  examples: [
    "kq kafka-console-share-consumer.sh --bootstrap-server localhost:9092 --topic emails --group mailers",
  ],
  finishesItself: true,
  async run(context, { flags }) {
    const topic = required(flags, "topic");
    if (flags.release && flags.reject) {
      throw new UsageError("specify at most one of --reject and --release");
    }
    const format = formatOf(context, flags);
    const config = await configOf(context, flags, flags["command-property"]);
    if (config.get("client.id") === "kq") config.set("client.id", NAME);
    const limitOf = (value = -1) => value < 0 ? Infinity : value;
    const idleMs = limitOf(flags["timeout-ms"]);
    const group = flags.group ?? config.get("group.id") ?? NAME;
    let count = 0;
    try {
      const { isIdle } = await printShareRecords(context, {
        config,
        group,
        topics: [topic],
        fromBeginning: false,
        untilEmpty: false,
        countMax: limitOf(flags["max-messages"]),
        idleMs,
        print: async (record) => {
          count++;
          let bytes: Uint8Array;
          try {
            bytes = format(record, record);
          } catch (error) {
            if (!flags["reject-message-on-error"]) throw error;
            context.fail(
              `rejecting offset ${record.offset} of ${partitionKey(record)}: ${
                asError(error).message
              }`,
            );
            return "reject";
          }
          await context.out.bytes(bytes);
          return flags.reject ? "reject" : flags.release ? "release" : "accept";
        },
      });
      if (isIdle) {
        context.fail(
          `${CONSUMER_FAILURE}: org.apache.kafka.common.errors.TimeoutException: no record for ${idleMs} ms`,
        );
      }
    } catch (error) {
      if (errorNameOf(error) === null) throw error;
      context.fail(
        `${CONSUMER_FAILURE}: ${
          exceptionText(clientDenial(error, topic, group))
        }`,
      );
      return ExitCode.FAILED;
    } finally {
      context.note(`Processed a total of ${count} messages`);
    }
  },
});
