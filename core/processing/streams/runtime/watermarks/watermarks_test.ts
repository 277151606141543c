// When windows close on a cluster. sql/server/replay_test.ts compares whole histories.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createAdmin } from "../../../../client/admin.ts";
import {
  createProducer,
  type ProducerRecord,
} from "../../../../client/producer.ts";
import { sleep } from "../../../../platform/host/host.ts";
import {
  metricOf,
  StreamsInstance,
  withWords,
} from "../../../../testing/fixtures/streams_fixture.ts";
import type { KStream } from "../../api.ts";
import { testDriver } from "../../driver/test_driver.ts";
import { serdes, streamsBuilder } from "../../mod.ts";
import { MetadataKey } from "../../task/event_times.ts";
import { encodeOffsetMetadata } from "../offset_metadata.ts";
import type { Runnable } from "../streams.ts";
import { Barrier, partitionsAhead } from "./barrier.ts";
import { Snapshot } from "./progress.ts";
import type { Upstream } from "./upstream.ts";

const TEXT = { key: serdes.string, value: serdes.string };
const AT_LEAST_ONCE = {
  "processing.guarantee": "at_least_once",
  "commit.interval.ms": "30000",
};

/** Writes the final count of each 100 ms as `START=COUNT`. */
function countWindows(stream: KStream<string, string>, graceMs = 0): void {
  stream.groupByKey().windowedBy({ sizeMs: 100, graceMs }, { emit: "close" })
    .count().toStream()
    .map((count, { startMs }): [string, string] => ["", `${startMs}=${count}`])
    .to("counts", { ...TEXT, partition: () => 0 });
}

function counting(): Runnable {
  const builder = streamsBuilder(TEXT);
  countWindows(builder.stream("lines").selectKey(() => "all"));
  return builder.build();
}

function lines(partition: number, ...times: number[]): ProducerRecord[] {
  return times.map((timestampMs) => ({
    topic: "lines",
    partition,
    key: "k",
    value: "v",
    timestampMs,
  }));
}

Deno.test("an idle partition delays a window only briefly, and late records cause few warnings", () =>
  withWords(async (scene, world) => {
    const { clock } = world.zk.host;
    const instance = new StreamsInstance(world, "app1", 1);
    const streams = await instance.run(counting(), AT_LEAST_ONCE);
    await sleep(clock, 5000);
    await scene.send(...lines(0, 1, 150));
    for (const ms of [2, 3, 4, 5]) {
      await sleep(clock, 700);
      await scene.send(...lines(1, ms));
    }
    const sentMs = clock.monotonicMs();
    deepEqual(await scene.output(1), ["0 0=5"]);
    ok(clock.monotonicMs() - sentMs < 2500);
    for (const ms of [6, 7, 8]) {
      await scene.send(...lines(0, ms));
      await sleep(clock, 1000);
    }
    equal(metricOf(streams, "task", "dropped-late-total"), 3);
    equal(instance.warnings.length, 1);
    match(instance.warnings[0], /^Dropped 1 record at .*offset 6\): late/);
    await streams.close();
    match(instance.warnings[1], /^Dropped 2 records, the last at .*offset 8/);
  }));

Deno.test("a partition with only expired or aborted records is idle", () =>
  withWords(async (scene, world) => {
    const { host } = world.zk,
      config = { "bootstrap.servers": world.bootstrap };
    const admin = createAdmin(host, config);
    const producer = createProducer(host, {
      ...config,
      "transactional.id": "t",
    });
    await scene.send(...lines(1, 1));
    await admin.deleteRecords([{
      topic: "lines",
      partition: 1,
      beforeOffset: 1,
    }]);
    const streams = await new StreamsInstance(world, "app1", 1).run(counting());
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.send(lines(2, 1)[0]);
    await producer.abortTransaction();
    await scene.send(...lines(0, 1, 150));
    const sentMs = host.clock.monotonicMs();
    deepEqual(await scene.output(1), ["0 0=1"]);
    ok(host.clock.monotonicMs() - sentMs < 3000);
    admin.close();
    await Promise.all([producer.close(), streams.close()]);
  }));

Deno.test("a warning names the partition whose old timestamps keep windows open", () =>
  withWords(async (scene, world) => {
    const instance = new StreamsInstance(world, "app1", 1);
    const streams = await instance.run(counting(), {
      ...AT_LEAST_ONCE,
      "commit.interval.ms": "500",
    });
    await scene.send(...lines(0, 1e9));
    for (let ms = 0; ms < 80; ms++) {
      await scene.send(...lines(1, ms));
      await sleep(world.zk.host.clock, 850);
    }
    equal(instance.warnings.length, 1);
    match(instance.warnings[0], /keeps its windows open, because lines-1 has/);
    await streams.close();
  }));

for (
  const [name, records, config, wanted] of [
    ["an unused partition does not hold", [], {}, "0 0=1"],
    ["a paused producer holds", lines(1, 2), {}, "0 0=3"],
    [
      "watermark.idle.ms releases",
      lines(1, 2),
      { "watermark.idle.ms": "1000" },
      "0 0=2",
    ],
    ["watermark.idle.ms holds", [], { "watermark.idle.ms": "60000" }, "0 0=2"],
  ] as const
) {
  Deno.test(`with a long max.task.idle.ms, ${name} a window`, () =>
    withWords(async (scene, world) => {
      await scene.send(...lines(0, 1, 150), ...records);
      const streams = await new StreamsInstance(world, "app1", 1).run(
        counting(),
        { ...AT_LEAST_ONCE, "max.task.idle.ms": "3600000", ...config },
      );
      await sleep(world.zk.host.clock, 14_000);
      await scene.send(...lines(1, 3, 150), ...lines(2, 150));
      deepEqual(await scene.output(1), [wanted]);
      await streams.close();
    }));
}

Deno.test("a stop emits the windows that only waited for the watermark", () =>
  withWords(async (scene, world) => {
    await scene.send(...lines(0, 1, 150), ...lines(1, 2));
    const streams = await new StreamsInstance(world, "app1", 1).run(
      counting(),
      AT_LEAST_ONCE,
    );
    await sleep(world.zk.host.clock, 500);
    await streams.close();
    deepEqual(await scene.output(1), ["0 0=2"]);
  }));

Deno.test("windows that waited at a crash close without another record", () =>
  withWords(async (scene, world) => {
    await scene.send(...lines(0, 1, 9_000_000, 18_000_000), ...lines(1, 2));
    const instance = new StreamsInstance(world, "app1", 1);
    await instance.run(counting(), {
      "max.task.idle.ms": "60000",
      "topic.retention.ms": "-1",
    });
    await sleep(world.zk.host.clock, 8000);
    await scene.send(...lines(1, 3));
    await sleep(world.zk.host.clock, 1000);
    instance.kill();
    const streams = await instance.run(counting());
    deepEqual(await scene.output(2), ["0 0=3", "0 9000000=1"]);
    await streams.close();
  }));

Deno.test("a replay does not delay a join's unmatched records until they are late", () =>
  withWords(async (scene, world) => {
    await world.createTopic("other", [1, 1, 1]);
    await scene.send(
      ...lines(0, 10, 110, 210, 310, 410),
      ...lines(0, 310, 410).map((record) => ({ ...record, topic: "other" })),
    );
    const builder = streamsBuilder(TEXT);
    countWindows(
      builder.stream("lines").leftJoin(
        builder.stream("other"),
        (line) => line,
        { beforeMs: 1, afterMs: 1, graceMs: 0 },
      ),
      5,
    );
    const streams = await new StreamsInstance(world, "app1", 1).run(
      builder.build(),
    );
    deepEqual(await scene.output(4), [
      "0 0=1",
      "0 100=1",
      "0 200=1",
      "0 300=1",
    ]);
    await streams.close();
  }));

Deno.test("sliding windows and a versioned join replay as they run on ordered input", () =>
  withWords(async (scene, world) => {
    const builder = streamsBuilder(TEXT), out = { ...TEXT, partition: () => 0 };
    const all = builder.stream("lines").selectKey(() => "k");
    const prices = builder.table("prices", {
      store: "prices",
      kind: "versioned",
      retentionMs: 50_000,
    });
    all.join(prices, (line, price) => `${line} costs ${price}`, {
      graceMs: 1000,
    }).to("counts", out);
    all.groupByKey().windowedBy({ differenceMs: 70_000, graceMs: 0 }, {
      emit: "close",
    }).count().toStream()
      .map((
        count,
        { startMs },
      ): [string, string] => ["", `${startMs}=${count}`]).to("counts", out);
    const topology = builder.build(), driver = testDriver(topology);
    await world.createTopic("prices", [1, 1, 1]);
    await scene.send(...Array.from({ length: 90 }, (_, n): ProducerRecord => {
      const topic = n % 4 === 0 ? "prices" : "lines",
        timestampMs = 1e6 + n * 30_000;
      driver.input(topic, TEXT).send("k", String(n), timestampMs);
      return {
        topic,
        partition: topic === "lines" ? n % 3 : undefined,
        key: "k",
        value: String(n),
        timestampMs,
      };
    }));
    const wanted = driver.output("counts", TEXT).read().map(({ value }) =>
      `0 ${value}`
    ).sort();
    ok(wanted.length > 150);
    const streams = await new StreamsInstance(world, "app1", 1).run(topology);
    deepEqual(await scene.output(wanted.length), wanted);
    await streams.close();
  }));

Deno.test("windows that only wait for the watermark do not fill a suppression buffer", () =>
  withWords(async (scene, world) => {
    const builder = streamsBuilder(TEXT);
    builder.stream("lines").groupBy((line) => line).windowedBy({
      sizeMs: 100,
      graceMs: 0,
    })
      .count({ cache: false }).suppress({
        until: "close",
        maxRecords: 1,
      }).toStream()
      .map((
        count,
        { startMs },
      ): [string, string] => ["", `${startMs}=${count}`])
      .to("counts", { ...TEXT, partition: () => 0 });
    await scene.send(...lines(0, 1, 101, 201), ...lines(1, 2, 102));
    const streams = await new StreamsInstance(world, "app1", 1).run(
      builder.build(),
    );
    deepEqual(await scene.output(2), ["0 0=2", "0 100=2"]);
    // Open windows still count.
    await scene.send(
      ...[..."abcd"].map((value) => ({ ...lines(0, 202)[0], value })),
    );
    await sleep(world.zk.host.clock, 3000);
    match(streams.failure!.message, /buffer is full/);
    await streams.close();
  }));

Deno.test("commits for the watermark hardly slow down lookups", async () => {
  const callCounts: number[] = [];
  for (const idleMs of ["-1", "0"]) {
    await withWords(async (scene, world) => {
      const { clock } = world.zk.host, builder = streamsBuilder(TEXT);
      let callCount = 0;
      const lookUp = async (ms: string): Promise<string> => {
        await sleep(clock, Number(ms));
        callCount++;
        return ms;
      };
      countWindows(
        builder.stream("lines").mapValuesAsync(lookUp, { concurrency: 2 })
          .selectKey(() => "all"),
      );
      await scene.send(...Array.from({ length: 400 }, (_, n) => ({
        ...lines(n % 2, n)[0],
        key: String(n),
        value: n % 2 === 0 ? "1000" : "100",
      })));
      const streams = await new StreamsInstance(world, "app1", 1).run(
        builder.build(),
        { ...AT_LEAST_ONCE, "max.task.idle.ms": idleMs },
      );
      await sleep(clock, 8000);
      callCounts.push(callCount);
      await streams.close();
    });
  }
  const [without, withWatermarks] = callCounts;
  ok(withWatermarks > 0.85 * without, String(callCounts));
});

const UPSTREAM: Upstream = {
  feeders: new Set([0]),
  sources: [0, 1].map((partition) => ({ group: "g", topic: "t", partition })),
  stages: [],
  inputs: [],
  missing: null,
};

type Commit = readonly [offset: number, endOffset: number, partitionMs: number];

function snapshotOf(
  atMs: number,
  commits: readonly Commit[],
  previous?: Snapshot,
  isJava = false,
): Snapshot {
  const snapshot = new Snapshot(atMs);
  for (
    const [partition, [offset, endOffset, partitionMs]] of commits.entries()
  ) {
    const emitted = new Map(
      isJava ? [] : [[MetadataKey.streamTime, partitionMs]],
    );
    const metadata = encodeOffsetMetadata({ partitionMs, emitted });
    snapshot.add(
      { group: "g", topic: "t", partition, offset, metadata },
      endOffset,
      previous,
    );
  }
  return snapshot;
}

Deno.test("lag holds the watermark through any outage, unless it may be a marker that Kafka Streams left", () => {
  const commits: Commit[] = [[5, 6, 100], [9, 9, 900]];
  const timeAfter = (atMs: number, isJava: boolean): number => {
    const since = snapshotOf(0, commits, undefined, isJava);
    return new Barrier(
      UPSTREAM,
      since,
      snapshotOf(atMs, commits, since, isJava),
    ).timeMs;
  };
  deepEqual([
    timeAfter(1e9, false),
    timeAfter(60_000, true),
    timeAfter(1e9, true),
  ], [100, 100, Infinity]);
});

Deno.test("a replaying partition waits for a slower one only while that makes progress", () => {
  const earlier = snapshotOf(0, [[10, 1e6, 100], [10, 1e6, 900]]);
  const aheadOf = (slow: Commit): number[] =>
    partitionsAhead(
      UPSTREAM,
      earlier,
      snapshotOf(5000, [slow, [20, 1e6, 1800]]),
    ).map(({ partition }) => partition);
  deepEqual(aheadOf([20, 1e6, 200]), [1]);
  deepEqual(aheadOf([20, 1e6, 950]), []);
  deepEqual(aheadOf([10, 1e6, 100]), []);
});
