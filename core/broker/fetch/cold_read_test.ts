import { deepEqual, equal, ok } from "node:assert/strict";
import { type Disk, sleep } from "../../platform/host/host.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
  type TestClient,
} from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { simHost } from "../../testing/sim/host.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../platform/wire/kafka/messages/list_offsets.ts";

type Read = (client: TestClient) => Promise<void>;

const fetchAll: Read = async (client) => {
  const { responses } = await client.call([fetchRequest, fetchResponse], 4, {
    maxWaitMs: 0,
    minBytes: 1,
    topics: [{
      topic: "old",
      partitions: [{
        partition: 0,
        fetchOffset: 0,
        partitionMaxBytes: 1 << 20,
      }],
    }],
  });
  ok(responses[0].partitions[0].records!.length > 40_000);
};

const findTimestamp: Read = async (client) => {
  const { topics } = await client.call(
    [listOffsetsRequest, listOffsetsResponse],
    1,
    {
      replicaId: -1,
      topics: [{
        name: "old",
        partitions: [{ partitionIndex: 0, timestamp: 0 }],
      }],
    },
  );
  equal(topics[0].partitions[0].offset, 0);
};

/** Reads old batches from a disk on which a load takes 1 s. @returns The loaded paths. */
function readCold(
  read: Read,
  { staysCached }: { staysCached: boolean },
): Promise<string[]> {
  const sim = simHost(1);
  const { clock } = sim.host;
  return sim.run(async () => {
    const test = await TestBroker.start(sim.host);
    await test.createTopic("old");
    const client = await test.connect();
    for (let i = 0; i < 40; i++) {
      await produceOne(client, "old", batchOf(["x".repeat(1000)]));
    }
    const loaded: string[] = [];
    const disk: Disk = sim.host.disk;
    disk.isReadingCold = () => true;
    disk.prefetch = ({ path }) =>
      staysCached && loaded.includes(path)
        ? null
        : sleep(clock, 1000).then(() => void loaded.push(path));
    const reading = read(client);
    const other = await test.connect();
    equal((await produceOne(other, "old", batchOf(["y"]))).errorCode, 0);
    equal(loaded.length, 0);
    await reading;
    await test.stop();
    return loaded.map((path) => path.split(".").at(-1)!);
  });
}

Deno.test("a cold fetch waits for the index and the batches while other clients are served", async () => {
  equal((await readCold(fetchAll, { staysCached: true })).join(), "index,log");
});

Deno.test("a fetch gets its batches even if nothing stays in the page cache", async () => {
  equal((await readCold(fetchAll, { staysCached: false })).length, 2);
});

Deno.test("a cold lookup by timestamp waits for its indexes and batches too", async () => {
  const loaded = await readCold(findTimestamp, { staysCached: true });
  equal(loaded.join(), "timeindex,index,log");
  equal((await readCold(findTimestamp, { staysCached: false })).length, 3);
});

// Seeds choose whether the leader sends from files.
for (const seed of [1, 2, 3, 4]) {
  Deno.test(`a follower's cold backlog is loaded once, while other partitions are replicated (seed ${seed})`, () =>
    withBrokers(2, async (world) => {
      const { clock } = world.zk.host;
      for (const name of ["old", "live"]) {
        await world.broker(1).broker.cluster.createTopic({
          name,
          assignments: new Map([[0, [1, 2]]]),
        });
      }
      await sleep(clock, 2000);
      const client = await world.broker(1).connect();
      const large = (): Uint8Array => batchOf(["x".repeat(2000)]);
      await produceOne(client, "old", large());
      const loaded = Promise.withResolvers<void>();
      let loadCount = 0;
      const disk: Disk = world.machines[0].host.disk;
      disk.prefetch = ({ path }) => {
        if (!path.includes("old-0")) return null;
        loadCount++;
        return loaded.promise;
      };
      const waiting = produceOne(
        await world.broker(1).connect(),
        "old",
        large(),
      );
      await sleep(clock, 100);
      for (let i = 0; i < 3; i++) {
        equal((await produceOne(client, "live", batchOf(["y"]))).errorCode, 0);
      }
      const endOffsetOf = (topic: string): number =>
        world.broker(2).broker.logDirs.log(topic, 0)!.logEndOffset;
      deepEqual([endOffsetOf("live"), endOffsetOf("old"), loadCount], [
        3,
        1,
        1,
      ]);
      disk.prefetch = () => null;
      loaded.resolve();
      equal((await waiting).errorCode, 0);
      equal(endOffsetOf("old"), 2);
    }, { seed, overridesOf: () => ({ "replica.fetch.max.bytes": "1000" }) }));
}
