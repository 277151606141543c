// Measures the throughput of one partition: creates a single-partition topic, produces
// to it and consumes from it for a limited time, then deletes it.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  clientConfig,
  type ConnectionFlags,
} from "../../core/tools/cli/connection.ts";
import type { Admin } from "../../core/client/admin.ts";
import { type Consumer, createConsumer } from "../../core/client/consumer.ts";
import { purgeFromTrash } from "./_trash.ts";
import { createProducer, type Producer } from "../../core/client/producer.ts";
import type { PartitionRates } from "./_partition_plan.ts";
import {
  type OffsetRange,
  RangeReader,
} from "../../core/client/range_reader.ts";
import { requireComplete } from "../../core/tools/records/incomplete_read.ts";

/** The limits of a measurement in each direction. */
interface MeasureLimits {
  readonly timeMs: number;
  readonly sizeBytes: number;
  readonly recordBytes: number;
  readonly replicationFactor: number;
}

/** What was written or read, and in what time. */
interface Measured {
  readonly sizeBytes: number;
  readonly elapsedMs: number;
}

/** A measurement that was interrupted. */
export class Interrupted extends Error {
  override readonly name = "Interrupted";
}

/** Values are sliced from this many letters, enough for consecutive values to differ. */
const LETTER_COUNT = 1 << 16;

/**
 * Measures one partition, and always deletes its topic afterwards.
 *
 * @throws {KafkaError} If the topic cannot be created, written or read.
 * @throws {Interrupted}
 */
export async function measurePartition(
  context: CommandContext,
  flags: ConnectionFlags,
  { admin, limits }: { readonly admin: Admin; readonly limits: MeasureLimits },
): Promise<PartitionRates> {
  const suffix = Math.floor(context.host.random() * 2 ** 32).toString(16);
  const topic = `kq-plan-${suffix.padStart(8, "0")}`;
  const { replicationFactor } = limits;
  const [{ error }] = await admin.createTopics([
    { name: topic, partitionCount: 1, replicationFactor },
  ]);
  if (error !== null) throw error;
  try {
    const config = await clientConfig(context, flags);
    const written = await write(context, config, { topic, limits });
    const read = await readBack(context, config, { topic, limits });
    if (context.interrupted.aborted) throw new Interrupted("Interrupted");
    return { produceRate: rate(written), consumeRate: rate(read) };
  } finally {
    await remove(context, admin, topic);
  }
}

/** A failure to delete the topic is reported, and does not hide another error. */
async function remove(
  context: CommandContext,
  admin: Admin,
  topic: string,
): Promise<void> {
  try {
    const [{ error }] = await admin.deleteTopics([topic]);
    if (error !== null) throw error;
    await purgeFromTrash(admin, [topic]);
  } catch (error) {
    context.fail(
      `the temporary topic ${topic} could not be deleted: ` +
        `${(error as Error).message}`,
    );
  }
}

/** Bytes per second; at least one, to avoid division by zero. */
function rate({ sizeBytes, elapsedMs }: Measured): number {
  return Math.max(1, Math.round(sizeBytes * 1000 / Math.max(1, elapsedMs)));
}

interface Load {
  readonly topic: string;
  readonly limits: MeasureLimits;
}

async function write(
  context: CommandContext,
  config: Map<string, string>,
  load: Load,
): Promise<Measured> {
  const producer = createProducer(context.host, config);
  try {
    await producer.partitionsFor(load.topic);
    return await send(context, producer, load);
  } finally {
    await producer.close();
  }
}

async function send(
  { host, interrupted }: CommandContext,
  producer: Producer,
  { topic, limits }: Load,
): Promise<Measured> {
  const { clock } = host;
  const { recordBytes } = limits;
  const letters = new Uint8Array(LETTER_COUNT + recordBytes);
  for (let i = 0; i < letters.length; i++) {
    letters[i] = 65 + Math.floor(host.random() * 26);
  }
  let failure: Error | null = null;
  let sizeBytes = 0;
  const startMs = clock.monotonicMs();
  const endMs = startMs + limits.timeMs;
  while (sizeBytes < limits.sizeBytes && clock.monotonicMs() < endMs) {
    if (interrupted.aborted || failure !== null) break;
    const start = Math.floor(host.random() * LETTER_COUNT);
    const value = letters.subarray(start, start + recordBytes);
    const wait = producer.sendNoWait({ topic, value }, (error) => {
      failure ??= error;
    });
    sizeBytes += recordBytes;
    if (wait !== undefined) await wait;
  }
  await producer.flush();
  if (failure !== null) throw failure;
  return { sizeBytes, elapsedMs: clock.monotonicMs() - startMs };
}

async function readBack(
  context: CommandContext,
  config: Map<string, string>,
  load: Load,
): Promise<Measured> {
  const consumer = createConsumer(context.host, config);
  try {
    const place = { topic: load.topic, partition: 0 };
    const [{ error, value }] = await consumer.endOffsets([place]);
    if (error !== null) throw error;
    return await receive(context, consumer, {
      ...place,
      from: 0,
      to: value!.offset,
    }, load.limits);
  } finally {
    consumer.close();
  }
}

async function receive(
  { host: { clock }, interrupted }: CommandContext,
  consumer: Consumer,
  range: OffsetRange,
  limits: MeasureLimits,
): Promise<Measured> {
  let sizeBytes = 0;
  const startMs = clock.monotonicMs();
  const reader = new RangeReader(consumer, [range], {
    signal: interrupted,
    deadlineMs: startMs + limits.timeMs,
  });
  for await (const { records } of reader) {
    for (const { value } of records) sizeBytes += value?.length ?? 0;
  }
  // The time limit ends a measurement normally, and the caller handles an interrupt.
  requireComplete(
    reader.missing.filter(({ cause }) =>
      cause !== "deadline" && cause !== "interrupted"
    ),
  );
  return { sizeBytes, elapsedMs: clock.monotonicMs() - startMs };
}
