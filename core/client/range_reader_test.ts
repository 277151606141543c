import { deepEqual, equal, match, ok } from "node:assert/strict";
import { sleep } from "../platform/host/host.ts";
import * as header from "../platform/record/batch_header.ts";
import { writeInt16, writeInt32 } from "../platform/base/big_endian.ts";
import { encodeBatch } from "../platform/record/record_batch.ts";
import { FakeCluster } from "../testing/fakes/fake_broker.ts";
import type { FakePartition } from "../testing/fakes/fake_cluster.ts";
import { simHost } from "../testing/sim/host.ts";
import { type Consumer, createConsumer } from "./consumer.ts";
import { type OffsetRange, RangeReader } from "./range_reader.ts";

interface Scene {
  readonly fake: FakeCluster;
  readonly consumer: Consumer;
  /** Partition 0 is led by broker 1 and partition 1 by broker 2. Each has offsets 0 to 9. */
  readonly partitions: readonly FakePartition[];
  readonly wait: (ms: number) => Promise<void>;
}

const LIMITS = { stallLimits: { clusterMs: 5000, othersMs: 5000 } };

async function scene(
  test: (scene: Scene) => Promise<void>,
  offsetReset = "none",
): Promise<void> {
  const sim = simHost(1);
  const fake = new FakeCluster(sim, 2);
  const { partitions } = fake.state.createTopic("t", 2);
  partitions.forEach((partition, index) => {
    partition.leader = index + 1;
    fill(partition, 10);
  });
  await sim.run(async () => {
    await fake.start();
    const consumer = createConsumer(sim.host, {
      "bootstrap.servers": fake.bootstrap,
      "auto.offset.reset": offsetReset,
      // One batch per fetch, so that a fault can happen in the middle of a range.
      "max.partition.fetch.bytes": "1",
      "max.poll.records": "1",
    });
    const wait = (ms: number) => sleep(sim.host.clock, ms);
    await test({ fake, consumer, partitions, wait });
    consumer.close();
  });
  fake.stop();
}

function batch(): Uint8Array {
  const value = Uint8Array.of(1);
  return encodeBatch({ records: [{ timestampMs: 0, key: null, value }] });
}

function fill(partition: FakePartition, count: number): void {
  for (let i = 0; i < count; i++) partition.append(batch());
}

function range(partition: number, from: number, to: number): OffsetRange {
  return { topic: "t", partition, from, to };
}

/** The offsets read from each partition. `fault` runs after the first record. */
async function read(
  reader: RangeReader,
  fault?: () => void,
): Promise<number[][]> {
  const offsets: number[][] = [[], []];
  for await (const { partition, records } of reader) {
    offsets[partition].push(...records.map(({ offset }) => offset));
    fault?.();
    fault = undefined;
  }
  return offsets;
}

function missingOf({ missing }: RangeReader): unknown[] {
  return missing.map((
    { partition, from, to, cause },
  ) => [partition, from, to, cause]);
}

Deno.test("a reader returns exactly its ranges, also across a leader change", () =>
  scene(async ({ fake, consumer }) => {
    const reader = new RangeReader(consumer, [range(0, 2, 8), {
      ...range(1, 8, 10),
      position: 5,
    }]);
    const offsets = await read(reader, () => fake.state.moveLeader("t", 0, 2));
    deepEqual(offsets, [[2, 3, 4, 5, 6, 7], [8, 9]]);
    deepEqual(reader.missing, []);
    ok(new RangeReader(consumer, [range(0, 4, 4)]).isDone);
  }));

Deno.test("a range that ends in a transaction marker or a compacted gap is complete", () =>
  scene(async ({ consumer, partitions }) => {
    const marker = batch();
    writeInt16(
      marker,
      header.ATTRIBUTES_POSITION,
      header.CONTROL_FLAG | header.TRANSACTIONAL_FLAG,
    );
    header.sealBatch(marker);
    partitions[0].append(marker);
    // Compaction keeps a batch's last offset when it removes the last records.
    const compacted = batch();
    writeInt32(compacted, header.LAST_OFFSET_DELTA_POSITION, 4);
    header.sealBatch(compacted);
    partitions[1].append(compacted);
    const reader = new RangeReader(consumer, [
      range(0, 9, 11),
      range(1, 9, 15),
    ]);
    deepEqual(await read(reader), [[9], [9, 10]]);
    deepEqual(reader.missing, []);
  }));

Deno.test("an offline partition is given up, and the others are read", () =>
  scene(async ({ fake, consumer }) => {
    fake.state.moveLeader("t", 1, -1);
    const reader = new RangeReader(
      consumer,
      [range(0, 8, 10), range(1, 0, 10)],
      LIMITS,
    );
    deepEqual(await read(reader), [[8, 9], []]);
    deepEqual(missingOf(reader), [[1, 0, 10, "stalled"]]);
    match(reader.missing[0].reason, /^gave up after 5000 ms: .*no leader/);
  }));

Deno.test("a reader ends when one broker stops, or all", async () => {
  for (const ids of [[2], [1, 2]]) {
    await scene(async ({ fake, consumer }) => {
      const reader = new RangeReader(consumer, [range(1, 0, 10)]);
      const [, offsets] = await read(
        reader,
        () => ids.forEach((id) => fake.broker(id).stop()),
      );
      deepEqual(missingOf(reader), [[1, offsets.length, 10, "stalled"]]);
    });
  }
});

Deno.test("a range never returns the records of a recreated topic", () =>
  scene(async ({ fake, consumer }) => {
    const reader = new RangeReader(consumer, [range(0, 0, 10)]);
    const [offsets] = await read(
      reader,
      () => fill(fake.state.createTopic("t").partitions[0], 20),
    );
    deepEqual(offsets, offsets.map((_, index) => index));
    deepEqual(missingOf(reader), [[0, offsets.length, 10, "recreated"]]);
  }));

Deno.test("a range's topic id decides, not the consumer's cached metadata", () =>
  scene(async ({ fake, consumer }) => {
    const old = {
      ...range(0, 0, 2),
      topicId: fake.state.topics.get("t")!.topicId,
    };
    await read(new RangeReader(consumer, [old]));
    const { topicId, partitions } = fake.state.createTopic("t");
    fill(partitions[0], 2);
    const current = new RangeReader(consumer, [{ ...old, topicId }]);
    deepEqual([await read(current), current.missing], [[[0, 1], []], []]);
    const stale = new RangeReader(consumer, [old]);
    deepEqual(await read(stale), [[], []]);
    deepEqual(missingOf(stale), [[0, 0, 2, "recreated"]]);
  }));

Deno.test("a range without an end follows a recreated topic from its start", () =>
  scene(async ({ fake, consumer }) => {
    const reader = new RangeReader(consumer, [range(0, 9, Infinity)]);
    const offsets: number[] = [];
    for await (const { records: [{ offset }] } of reader) {
      if (offsets.push(offset) === 3) break;
      if (offset === 9) fill(fake.state.createTopic("t").partitions[0], 2);
    }
    deepEqual([offsets, reader.missing], [[9, 0, 1], []]);
  }));

for (const policy of ["none", "earliest"]) {
  Deno.test(`retention during a read leaves a reported gap (auto.offset.reset=${policy})`, () =>
    scene(async ({ consumer, partitions }) => {
      const reader = new RangeReader(consumer, [range(0, 0, 10)]);
      const [offsets] = await read(
        reader,
        () => partitions[0].logStartOffset = 8,
      );
      deepEqual(offsets.slice(-2), [8, 9]);
      deepEqual(missingOf(reader), [[0, offsets.length - 2, 8, "deleted"]]);
    }, policy));

  Deno.test(`a truncated log ends its range without duplicates (auto.offset.reset=${policy})`, async () => {
    for (const [end, cause] of [[0, "truncated"], [7, "stalled"]] as const) {
      await scene(async ({ consumer, partitions: [partition] }) => {
        const reader = new RangeReader(consumer, [range(0, 0, 10)], LIMITS);
        const [offsets] = await read(
          reader,
          () => partition.batches.length = partition.endOffset = end,
        );
        deepEqual(offsets, offsets.map((_, index) => index));
        deepEqual(missingOf(reader), [[0, offsets.length, 10, cause]]);
      }, policy);
    }
  });
}

Deno.test("an interrupt and a deadline end a blocked read at once", () =>
  scene(async ({ fake, consumer, wait }) => {
    const { clock } = consumer.cluster.host;
    fake.state.moveLeader("t", 0, -1);
    const interrupt = new AbortController();
    const interrupted = new RangeReader(consumer, [range(0, 3, 10)], {
      signal: interrupt.signal,
    });
    const reading = read(interrupted);
    await wait(1500);
    const abortedAtMs = clock.monotonicMs();
    interrupt.abort();
    await reading;
    equal(clock.monotonicMs(), abortedAtMs);
    deepEqual(missingOf(interrupted), [[0, 3, 10, "interrupted"]]);

    const deadlineMs = abortedAtMs + 1500;
    const late = new RangeReader(consumer, [range(0, 3, 10)], { deadlineMs });
    await read(late);
    ok(Math.abs(clock.monotonicMs() - deadlineMs) <= 1);
    deepEqual(missingOf(late), [[0, 3, 10, "deadline"]]);
  }));
