import { deepStrictEqual, equal, ok } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { FrameReader } from "../../platform/rpc/frame_reader.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import { batchOf, produceOne } from "../../testing/fixtures/broker_fixture.ts";
import { withBrokers } from "../../testing/fixtures/broker_world.ts";
import { fetchOf } from "../../testing/scenarios/memory.ts";

/** Overwrites each frame when it is released. */
function poisonFrames(onRelease: (sizeBytes: number) => void): Disposable {
  const { next } = FrameReader.prototype;
  FrameReader.prototype.next = function () {
    const frame = next.call(this);
    return frame && {
      bytes: frame.bytes,
      release() {
        onRelease(frame.bytes.fill(0xdb).length);
        frame.release();
      },
    };
  };
  return { [Symbol.dispose]: () => void (FrameReader.prototype.next = next) };
}

Deno.test("Produce releases its frame before slow disks have written it, and all replicas get the records", () =>
  withBrokers(2, async (world) => {
    await world.broker(1).broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, [1, 2]]]),
    });
    await world.untilAll(({ broker }) => Boolean(broker.logDirs.log("t", 0)));
    const { clock } = world.zk.host;
    const log = world.broker(1).broker.logDirs.log("t", 0)!;
    log.writer?.start();
    await sleep(clock, 1000);
    for (const { disk } of world.machines) {
      Object.assign(disk.writers ?? {}, { delayMs: [200, 200], lateChance: 1 });
    }
    const values = [..."abcdefghijkl"].map((letter) => letter.repeat(500_000));
    let earlyCount = 0;
    using _ = poisonFrames((sizeBytes) => {
      if (sizeBytes > values[0].length && log.writtenEndOffset === 0) {
        earlyCount++;
      }
    });
    await Promise.all(values.map(async (value) => {
      const client = await world.broker(1).connect();
      const { errorCode } = await produceOne(client, "t", batchOf([value]), {
        acks: -1,
      });
      equal(errorCode, 0);
    }));
    ok(earlyCount > 0 || !log.writer);
    await sleep(clock, 2000);
    for (const id of [1, 2]) {
      const client = await world.broker(id).connect();
      const { responses } = await client.call(
        [fetchRequest, fetchResponse],
        11,
        fetchOf("t", 0),
      );
      equal(responses[0].partitions[0].errorCode, 0);
      const text = new TextDecoder().decode(
        responses[0].partitions[0].records!,
      );
      deepStrictEqual(
        values.map((value) => text.includes(value)),
        values.map(() => true),
      );
    }
  }, { overridesOf: () => ({ "log.dirs": "/a,/b", "log.retention.ms": -1 }) }));
