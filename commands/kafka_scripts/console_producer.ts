// kafka-console-producer.sh

import { parseKeyValues } from "../../core/tools/cli/args/key_values.ts";
import {
  bytesEqual,
  decodeLatin1,
  decodeUtf8Lossy,
  encodeLatin1,
  encodeUtf8,
} from "../../core/platform/base/bytes.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import { configOf, on, required, serverFlags, text, texts } from "./_script.ts";
import {
  ByteScanner,
  indexOf,
  partOf,
  type ReadChunk,
  TooLongError,
} from "../../core/tools/cli/formats/byte_scanner.ts";
import {
  type LineParser,
  LineReader,
} from "../../core/tools/cli/formats/line_reader.ts";
import { withLineFeeds } from "../../core/tools/cli/formats/text_stream.ts";
import type { Receipt } from "../../core/client/producer/producer_record.ts";
import { untilInterrupted } from "../../core/tools/connection/wait_reporter.ts";
import {
  BulkProducer,
  recordBytesMaxOf,
} from "../../core/tools/records/bulk_producer.ts";
import { stdinChunks } from "../../core/tools/records/input_chunks.ts";
import {
  errorNameOf,
  exceptionClass,
  exceptionText,
  JavaException,
  withKeyWords,
} from "../../core/tools/cli/java_exception.ts";
import { clientDenial, watchRetries } from "./_failures.ts";
import {
  asError,
  ClusterUnreachableError,
} from "../../core/client/client_error.ts";
import {
  inputLimit,
  uncompressedLimit,
} from "../../core/tools/records/input_limit.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

/** Flags that set a producer setting. */
const SETTINGS = {
  "batch-size": "batch.size",
  "max-partition-memory-bytes": "batch.size",
  "compression-codec": "compression.type",
  "max-block-ms": "max.block.ms",
  "max-memory-bytes": "buffer.memory",
  "message-send-max-retries": "retries",
  "metadata-expiry-ms": "metadata.max.age.ms",
  "request-required-acks": "acks",
  "request-timeout-ms": "request.timeout.ms",
  "retry-backoff-ms": "retry.backoff.ms",
  "socket-buffer-size": "send.buffer.bytes",
  "timeout": "linger.ms",
} as const;
type SettingFlag = keyof typeof SETTINGS;

export default command({
  args: [],
  flags: {
    "topic": text("The topic to produce to"),
    "reader-property": {
      ...texts(
        "parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, headers.key.separator, null.marker or ignore.error, as KEY=VALUE",
      ),
      also: ["property"],
    },
    "reader-config": text("A file with reader properties"),
    "command-property": {
      ...texts("A producer setting, KEY=VALUE"),
      also: ["producer-property"],
    },
    "sync": on("Wait for each record before reading the next"),
    ...Object.fromEntries(
      Object.entries(SETTINGS).map((
        [flag, key],
      ) => [flag, text(`Sets ${key}`)]),
    ) as Record<SettingFlag, ReturnType<typeof text>>,
    "bootstrap-server": {
      ...serverFlags["bootstrap-server"],
      also: ["broker-list"],
    },
    "command-config": {
      ...serverFlags["command-config"],
      also: ["producer.config"],
    },
  },
  examples: [
    "kq kafka-console-producer.sh --bootstrap-server localhost:9092 --topic orders",
  ],
  finishesItself: true,
  async run(context, { flags }) {
    const topic = required(flags, "topic");
    if (flags["max-partition-memory-bytes"] !== undefined) {
      warnIgnored(
        context,
        flags,
        ["batch-size"],
        "with --max-partition-memory-bytes",
      );
    }
    const path = flags["reader-config"];
    const parse = lineParser(
      new Map([
        ...path === undefined
          ? []
          : parseProperties(readNamedFile(context, path), path).texts,
        ...parseKeyValues("--reader-property", flags["reader-property"]),
      ]),
    );
    const config = await configOf(context, flags, [
      ...flags["command-property"],
      ...Object.entries(SETTINGS).flatMap(([flag, key]) =>
        flags[flag as SettingFlag] === undefined
          ? []
          : [`${key}=${flags[flag as SettingFlag]}`]
      ),
    ]);
    if (config.get("client.id") === "kq") {
      config.set("client.id", "console-producer");
    }
    const writer = new BulkProducer(context, config, topic);
    const lines = new LineReader(
      new ByteScanner(
        withLineFeeds(promptedInput(context), true),
        inputLimit(
          recordBytesMaxOf(config),
          ["raw"],
          () => uncompressedLimit(context, config, topic),
        ),
      ),
      parse,
    );
    let failure: Error | null = null;
    const receipt: Receipt = (error) => void (failure ??= error);
    receipt.onWritten = () => {};
    const endWatch = watchRetries(context, writer.producer.cluster, topic);
    try {
      for (let isFirst = true; failure === null; isFirst = false) {
        let record: ReturnType<LineReader["next"]> | null = lines.next();
        if (record instanceof Promise) {
          record = await record;
          // The interrupt may have truncated this line.
          if (record === null || context.interrupted.aborted) break;
          writer.noteWait();
        }
        if (isFirst) {
          // Unlike a send, this fails at once for a wrong password.
          failure = await untilInterrupted(
            context,
            writer.producer.partitionsFor(topic).then(() => null, asError),
          );
          if (failure !== null) break;
        }
        const wait = writer.send(record, lines.place.number, receipt);
        if (wait !== undefined) {
          await wait;
          if (context.interrupted.aborted) break;
        }
        // The first record shows whether the topic can be written to at all.
        if (flags.sync || isFirst) {
          await writer.producer.flush();
          writer.noteWait();
        }
      }
    } catch (error) {
      if (!(error instanceof TooLongError)) throw error;
      failure ??= new KafkaError("MESSAGE_TOO_LARGE", error.message);
    } finally {
      await writer.producer.close().finally(endWatch);
    }
    if (failure === null) return ExitCode.DONE;
    context.fail(
      `ERROR Error when sending message to topic ${topic}: ${
        sendFailureText(failure, topic, config)
      }`,
    );
    return ExitCode.FAILED;
  },
});

function sendFailureText(
  error: Error,
  topic: string,
  config: ReadonlyMap<string, string>,
): string {
  const name = errorNameOf(error);
  const text = exceptionText(withKeyWords(clientDenial(error, topic), {
    MESSAGE_TOO_LARGE: "The record is larger than the max message size.",
  }));
  const lacksMetadata = name === "UNKNOWN_TOPIC_OR_PARTITION" ||
    name === "REQUEST_TIMED_OUT" && error instanceof ClusterUnreachableError;
  return lacksMetadata
    ? `${
      exceptionClass("REQUEST_TIMED_OUT")
    }: Topic ${topic} not present in metadata after ${
      config.get("max.block.ms")
    } ms. Caused by: ${text}`
    : text;
}

function promptedInput(context: CommandContext): ReadChunk {
  const { process: own, out } = context;
  const read = stdinChunks(context);
  if (!own.stdinIsTerminal || !own.stdoutIsTerminal) return read;
  return () => out.text(">").then(() => out.flush()).then(read);
}

/** A line is `HEADERS<delimiter>KEY<separator>VALUE`, with the parts that are asked for. */
function lineParser(
  properties: ReadonlyMap<string, string>,
): LineParser {
  const isOn = (key: string) =>
    properties.get(key)?.trim().toLowerCase() === "true";
  const mark = (key: string, fallback: string) =>
    encodeUtf8(properties.get(key) ?? fallback);
  const nullMarker = properties.has("null.marker")
    ? mark("null.marker", "")
    : null;
  const orNull = (part: Uint8Array | null) =>
    part !== null && nullMarker !== null && bytesEqual(part, nullMarker)
      ? null
      : part;
  // Latin-1 has a character for each byte, so that no byte changes.
  const headersSeparator = new RegExp(
    decodeLatin1(mark("headers.separator", ",")),
  );
  const marks = {
    "headers delimiter": mark("headers.delimiter", "\t"),
    "header key separator": mark("headers.key.separator", ":"),
    "key separator": mark("key.separator", "\t"),
  };
  const [hasHeaders, hasKey, isLenient] = [
    "parse.headers",
    "parse.key",
    "ignore.error",
  ].map(isOn);
  return (whole, { number }) => {
    const line = partOf(whole, whole.start);
    const split = (
      part: Uint8Array,
      name: keyof typeof marks,
    ): [Uint8Array | null, Uint8Array] => {
      const at = indexOf(part, marks[name], 0, part.length);
      if (at >= 0) {
        return [part.subarray(0, at), part.subarray(at + marks[name].length)];
      }
      if (isLenient) return [null, part];
      throw new JavaException(
        "org.apache.kafka.common.KafkaException",
        `No ${name} found on line number ${number}: '${decodeUtf8Lossy(line)}'`,
      );
    };
    const [headerBytes, afterHeaders] = hasHeaders
      ? split(line, "headers delimiter")
      : [null, line];
    const [key, value] = hasKey
      ? split(afterHeaders, "key separator")
      : [null, afterHeaders];
    const pairs = orNull(headerBytes) === null
      ? []
      : decodeLatin1(headerBytes!).split(headersSeparator);
    const headers = pairs.map((pair) => {
      const [name, rest] = split(encodeLatin1(pair), "header key separator");
      return {
        key: decodeUtf8Lossy(name ?? rest),
        value: name === null ? null : orNull(rest),
      };
    });
    return { headers, key: orNull(key), value: orNull(value) };
  };
}
