// kq streams state

import { decodeLatin1 } from "../../core/platform/base/bytes.ts";
import { command } from "../../core/tools/cli/command.ts";
import { clientConfig } from "../../core/tools/cli/connection.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import {
  type Cell,
  printRows,
  type Row,
} from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { type Consumer, createConsumer } from "../../core/client/consumer.ts";
import { Reader } from "../../core/platform/wire/reader.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { storedValue, VALUE_KINDS, type ValueKind } from "./_stored_value.ts";
import {
  type OffsetRange,
  RangeReader,
} from "../../core/client/range_reader.ts";
import {
  readerOptions,
  requireComplete,
} from "../../core/tools/records/incomplete_read.ts";
import { waitLimits } from "../../core/tools/connection/wait_reporter.ts";

/** The size of the key's suffix: int64 start, int32 sequence; int64 end, int64 start. */
const SUFFIX_BYTES = { none: 0, time: 12, session: 16 } as const;

export default command({
  details: `
    Shows a state store's contents, or the value of one key, from its changelog: all committed
    state, across all instances. --key and --value set the data types; by default strings and
    integers are detected from the bytes.`,
  args: [
    { name: "APP", doc: "The application id" },
    { name: "STORE", doc: "The store name" },
    { name: "KEY", doc: "Only this key", optional: true },
  ],
  flags: {
    key: {
      kind: "choice",
      of: VALUE_KINDS,
      default: "auto",
      doc: "Key type",
    },
    value: {
      kind: "choice",
      of: VALUE_KINDS,
      default: "auto",
      doc: "Value type",
    },
    windows: {
      kind: "choice",
      of: ["none", "time", "session"],
      default: "none",
      doc: "Window type of the keys",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Read Topic @g-*" },
  examples: [
    "kq streams state words counts",
    "kq streams state words counts hello -o json",
    "kq streams state sales hourly --windows time --value double",
  ],
  run: async (context, { flags, args: [application, store, key] }) => {
    const config = await clientConfig(context, flags);
    const consumer = createConsumer(
      context.host,
      new Map([...config, ["isolation.level", "read_committed"]]),
    );
    try {
      const topic = `${application}-${store}-changelog`;
      const reader = new RangeReader(
        consumer,
        await rangesOf(consumer, topic, `${application} ${store}`),
        readerOptions(context, waitLimits(flags.timeout, true)),
      );
      const entries = await latestOf(
        reader,
        (bytes) => key === undefined || String(keyOf(bytes, flags)) === key,
      );
      const rows = [...entries.values()]
        .map((entry) => rowOf(entry, flags));
      await printRows(context.out, flags.output, {
        columns: [
          { field: "key" },
          ...flags.windows === "none" ? [] : [{ field: "start" }],
          ...flags.windows === "session" ? [{ field: "end" }] : [],
          { field: "value" },
          { field: "partition", wide: true },
          { field: "timestamp", wide: true },
        ],
        nameField: "key",
        rows,
      });
      requireComplete(reader.missing);
      if (key !== undefined && rows.length === 0) {
        throw new ExitError(ExitCode.FAILED, `${store} has no key ${key}`);
      }
    } finally {
      consumer.close();
    }
  },
});

interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly partition: number;
  readonly timestampMs: number;
}

/** All partitions of the changelog, from their log start offsets to their last stable offsets. */
async function rangesOf(
  consumer: Consumer,
  topic: string,
  shown: string,
): Promise<OffsetRange[]> {
  const places = await partitionsOf(consumer, topic, shown);
  const [starts, ends] = (await Promise.all([
    consumer.beginningOffsets(places),
    consumer.endOffsets(places),
  ])).map((results) =>
    results.map(({ error, value }) => {
      if (error !== null) throw error;
      return value!.offset;
    })
  );
  return places.map(({ partition }, index) => ({
    topic,
    partition,
    from: starts[index],
    to: ends[index],
  }));
}

/** The last value of each key. */
async function latestOf(
  reader: RangeReader,
  isWanted: (key: Uint8Array) => boolean,
): Promise<Map<string, Entry>> {
  const entries = new Map<string, Entry>();
  for await (const { partition, records } of reader) {
    for (const { key, value, timestampMs } of records) {
      if (key === null || !isWanted(key)) continue;
      const id = `${partition} ${decodeLatin1(key)}`;
      if (value === null) entries.delete(id);
      else {
        // A view would keep the whole fetched buffer in memory.
        entries.set(id, {
          key: key.slice(),
          value: value.slice(),
          partition,
          timestampMs,
        });
      }
    }
  }
  return entries;
}

async function partitionsOf(consumer: Consumer, topic: string, shown: string) {
  try {
    return await consumer.partitionsFor(topic);
  } catch (error) {
    const isMissing = error instanceof KafkaError &&
      error.errorName === "UNKNOWN_TOPIC_OR_PARTITION";
    if (!isMissing) throw error;
    throw new ExitError(
      ExitCode.FAILED,
      `${shown}: no such store with a changelog (topic ${topic})`,
    );
  }
}

/** How to interpret the bytes. */
interface Kinds {
  readonly key: ValueKind;
  readonly value: ValueKind;
  readonly windows: keyof typeof SUFFIX_BYTES;
}

function keyOf(key: Uint8Array, flags: Kinds): Cell {
  const end = Math.max(key.length - SUFFIX_BYTES[flags.windows], 0);
  return storedValue(key.subarray(0, end), flags.key);
}

function rowOf(
  { key, value, partition, timestampMs }: Entry,
  flags: Kinds,
): Row {
  const size = SUFFIX_BYTES[flags.windows];
  const end = Math.max(key.length - size, 0);
  return {
    key: keyOf(key, flags),
    ...windowOf(key.subarray(end), flags.windows),
    value: storedValue(value, flags.value),
    partition,
    timestamp: timestampMs,
  };
}

function windowOf(
  suffix: Uint8Array,
  windows: keyof typeof SUFFIX_BYTES,
): Row {
  if (windows === "none" || suffix.length < SUFFIX_BYTES[windows]) return {};
  const reader = new Reader(suffix);
  if (windows === "time") return { start: reader.int64() };
  const end = reader.int64();
  return { start: reader.int64(), end };
}
