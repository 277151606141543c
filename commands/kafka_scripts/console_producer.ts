// kafka-console-producer.sh

import { parseKeyValues } from "../../core/tools/admin/connect.ts";
import {
  concatBytes,
  decodeLatin1,
  encodeLatin1,
  encodeUtf8,
} from "../../core/platform/base/bytes.ts";
import { KIB } from "../../core/platform/base/units.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
import { asError } from "../../core/client/client_error.ts";
import { createProducer } from "../../core/client/producer.ts";
import { parseProperties } from "../../core/platform/config/properties.ts";
import type { RecordHeader } from "../../core/platform/record/record.ts";
import {
  configOf,
  exceptionText,
  on,
  required,
  serverFlags,
  text,
  texts,
} from "./_script.ts";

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

/** Records that may be unacknowledged before reading waits. */
const IN_FLIGHT_MAX = 10_000;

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
    const producer = createProducer(context.host, config);
    let failure: Error | null = null;
    let count = 0;
    try {
      for await (const line of linesOf(context)) {
        const sent = producer.send({ topic, ...parse(line, ++count) }).catch((
          error,
        ) => failure ??= asError(error));
        // The first record shows whether the topic can be written to at all.
        if (flags.sync || count % IN_FLIGHT_MAX === 1) await sent;
        if (failure !== null) break;
      }
    } finally {
      await producer.close();
    }
    if (failure === null) return ExitCode.DONE;
    context.fail(`cannot produce to ${topic}: ${exceptionText(failure)}`);
    return ExitCode.FAILED;
  },
});

/** Lines with one character for each byte, so that no byte changes. */
async function* linesOf(
  { process: own, out, interrupted }: CommandContext,
): AsyncGenerator<string> {
  const bytes = new Uint8Array(64 * KIB);
  const aborted = new Promise<null>((resolve) =>
    interrupted.addEventListener("abort", () => resolve(null))
  );
  let rest: Uint8Array[] = [];
  for (;;) {
    if (own.stdinIsTerminal && own.stdoutIsTerminal) {
      await out.text(">").then(() => out.flush());
    }
    const count = await Promise.race([own.readStdin(bytes), aborted]);
    const end = count === null ? 0 : bytes.lastIndexOf(0x0a, count - 1) + 1;
    if (end > 0 || count === null) {
      const lines = decodeLatin1(concatBytes([...rest, bytes.subarray(0, end)]))
        .split(/\r\n?|\n/);
      yield* lines.at(-1) === "" || interrupted.aborted
        ? lines.slice(0, -1)
        : lines;
      rest = [];
    }
    if (count === null) return;
    rest.push(bytes.slice(end, count));
  }
}

interface LineRecord {
  readonly headers: RecordHeader[];
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

/** A line is `HEADERS<delimiter>KEY<separator>VALUE`, with the parts that are asked for. */
function lineParser(
  properties: ReadonlyMap<string, string>,
): (line: string, number: number) => LineRecord {
  const isOn = (key: string) =>
    properties.get(key)?.trim().toLowerCase() === "true";
  const mark = (key: string, fallback: string) =>
    decodeLatin1(encodeUtf8(properties.get(key) ?? fallback));
  const nullMarker = properties.has("null.marker")
    ? mark("null.marker", "")
    : null;
  const bytesOf = (part: string | null) =>
    part === null || part === nullMarker ? null : encodeLatin1(part);
  const headersSeparator = new RegExp(mark("headers.separator", ","));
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
  const utf8 = (part: string) => new TextDecoder().decode(encodeLatin1(part));
  return (line, number) => {
    const split = (
      part: string,
      name: keyof typeof marks,
    ): [string | null, string] => {
      const at = part.indexOf(marks[name]);
      if (at >= 0) {
        return [part.slice(0, at), part.slice(at + marks[name].length)];
      }
      if (isLenient) return [null, part];
      throw new Error(
        `No ${name} found on line number ${number}: '${utf8(line)}'`,
      );
    };
    const [headerText, afterHeaders] = hasHeaders
      ? split(line, "headers delimiter")
      : [null, line];
    const [key, value] = hasKey
      ? split(afterHeaders, "key separator")
      : [null, afterHeaders];
    const pairs = headerText === null || headerText === nullMarker
      ? []
      : headerText.split(headersSeparator);
    const headers = pairs.map((pair) => {
      const [name, rest] = split(pair, "header key separator");
      return {
        key: utf8(name ?? rest),
        value: name === null ? null : bytesOf(rest),
      };
    });
    return { headers, key: bytesOf(key), value: bytesOf(value) };
  };
}
