// No step of tiered storage grows with a log's segments, leader epochs or producer ids.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import {
  decodeProducerSnapshot,
  encodeProducerSnapshot,
  type ProducerSnapshot,
} from "../../../log/producers/producer_snapshot.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";
import {
  describeTieredLogRequest,
  describeTieredLogResponse,
} from "../../../platform/wire/kafka/messages/describe_tiered_log.ts";
import {
  batchOf,
  TestBroker,
  until,
} from "../../../testing/fixtures/broker_fixture.ts";
import {
  manyProducers,
  type Meter,
  testSteps,
} from "../../../testing/fixtures/step_meter.ts";
import { loadLazyModules } from "../../../testing/lazy_modules.ts";
import { SimObjectStore } from "../../../testing/sim/object_store.ts";
import { validEndOf } from "./coverage.ts";
import type { RemoteSegment } from "./layout.ts";
import type { RemoteLogManager } from "./remote_log_manager.ts";

const INTERVAL_MS = 50_000;

await loadLazyModules();

function start(host: Host): Promise<TestBroker> {
  const bucket = new SimObjectStore(1);
  return TestBroker.start(
    host,
    {
      "remote.log.storage.url": bucket.url,
      "remote.log.manager.task.interval.ms": INTERVAL_MS,
      "remote.log.manager.copy.max.bytes.per.second": 1,
    },
    undefined,
    { openStore: () => Promise.resolve(bucket.connect(host.clock)) },
  );
}

function counted(meter: Meter, entries: ProducerSnapshot): ProducerSnapshot {
  return {
    length: entries.length,
    [Symbol.iterator]: () => meter.iterate(entries),
  };
}

testSteps(
  "a new replica's seed, with producer ids",
  5000,
  async (meter, count) => {
    const test = await start(meter.host);
    const topicId = await test.createTopic("t", { partitionCount: 2 });
    const [leader, follower] = [0, 1].map((index) =>
      test.broker.partitions.get("t", index).log!
    );
    const producers = manyProducers(count);
    const history = { startOffset: 0, localStartOffset: count, epochs: [] };
    leader.remote.seedAt = () => ({
      ...history,
      producers: counted(meter, producers),
    });
    const client = await test.connect();
    const longest = await meter.longestStep(async () => {
      const { producerSnapshot } = await client.call(
        [describeTieredLogRequest, describeTieredLogResponse],
        0,
        { topicId, partition: 0, currentLeaderEpoch: -1 },
      );
      await follower.remote.restartFrom({
        ...history,
        producers: counted(
          meter,
          decodeProducerSnapshot("seed", producerSnapshot!),
        ),
      }, () => true);
    });
    deepStrictEqual(
      encodeProducerSnapshot(follower.producers.snapshot()),
      encodeProducerSnapshot(producers),
    );
    await test.stop();
    return longest;
  },
);

testSteps(
  "the first tiering check, with segments",
  20,
  async (meter, count) => {
    const { host, host: { clock } } = meter;
    const first = await start(host);
    await first.createTopic("t", {
      config: {
        "remote.storage.enable": "true",
        "retention.ms": "-1",
        "local.retention.ms": "1000",
        "remote.copy.lag.ms": "500",
        "remote.copy.lag.bytes": "-1",
      },
    });
    const written = first.broker.partitions.get("t", 0);
    for (let index = 0; index < count; index++) {
      written.append(batchOf(["v"], { timestampMs: 1 }), {
        nowMs: clock.wallMs(),
        needsAll: false,
      });
      written.log!.roll();
    }
    await first.stop();
    const test = await start(host);
    const { partitions } = test.broker;
    await until(host, () => partitions.find("t", 0)?.isLeader === true);
    const partition = partitions.get("t", 0);
    const tiered = test.broker.tiered as RemoteLogManager;
    const longest = await meter.longestStep(async () => {
      const early = tiered.status(partition)!;
      ok(early.heldBytes > 0 && early.lagSegments > 0);
      await sleep(clock, INTERVAL_MS);
    });
    const { heldBytes, lagSegments } = tiered.status(partition)!;
    strictEqual(heldBytes, partition.log!.sizeBytes);
    strictEqual(lagSegments, partition.log!.segments.count - 1);
    await test.stop();
    return longest;
  },
);

testSteps("a remote segment's end, with leader epochs", 100, (meter, count) => {
  const epochs = Array.from(
    { length: count },
    (_, i) => ({ epoch: 2 * i, startOffset: i }),
  );
  meter.watch(epochs, "epoch");
  const endOf = (epoch: number): number =>
    validEndOf(
      { epoch, baseOffset: 0, endOffset: count } as RemoteSegment,
      epochs,
    );
  return meter.longestStep(() =>
    deepStrictEqual([count, count + 1, 2 * count - 2].map(endOf), [
      count / 2 + 1,
      0,
      count,
    ])
  );
});
