// Retention in a broker process: what its clients see while old segments are deleted, and
// what remains if it is killed meanwhile.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { createAdmin } from "../core/client/admin.ts";
import { createConsumer } from "../core/client/consumer.ts";
import { OffsetAt } from "../core/client/list_offsets.ts";
import { createProducer, type Producer } from "../core/client/producer.ts";
import { denoHost } from "../core/platform/host/deno_host.ts";
import { sleep } from "../core/platform/host/host.ts";
import { runCommand } from "../core/testing/fixtures/command_world.ts";
import {
  type BrokerProcess,
  startBrokerProcess,
} from "../core/testing/fakes/disk_shim.ts";
import { waitUntil } from "../core/testing/wait_until.ts";

const host = denoHost();
const VALUE = "x".repeat(200);
const T0 = { topic: "t", partition: 0 };

const bootstrap = ({ address }: BrokerProcess) => ({
  "bootstrap.servers": `${address.host}:${address.port}`,
});

const start = (folder: string) =>
  startBrokerProcess({
    "log.dirs": `${folder}/data`,
    "node.id": 1,
    "log.initial.task.delay.ms": 0,
    "log.retention.check.interval.ms": 100,
    "log.segment.delete.delay.ms": 200,
  });

async function withBroker(
  configs: Readonly<Record<string, string>>,
  use: (broker: BrokerProcess, folder: string) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "kq-retention-" });
  const broker = await start(folder);
  try {
    const admin = createAdmin(host, bootstrap(broker));
    await admin.createTopics([{
      name: "t",
      partitionCount: 1,
      replicationFactor: 1,
      configs,
    }]);
    admin.close();
    await use(broker, folder);
  } finally {
    await broker.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

/** The log start offset and the log end offset. */
async function ends(broker: BrokerProcess): Promise<[number, number]> {
  const admin = createAdmin(host, bootstrap(broker));
  const [earliest, latest] = await admin.listOffsets(
    [OffsetAt.earliest, OffsetAt.latest].map((timestampMs) => ({
      ...T0,
      timestampMs,
    })),
  );
  admin.close();
  return [earliest.value!.offset, latest.value!.offset];
}

function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  return waitUntil(isSo, what, { intervalMs: 50 });
}

/** Sends records one by one until there are enough. @returns The number sent. */
async function sendUntil(
  producer: Producer,
  isEnough: () => boolean,
): Promise<number> {
  let count = 0;
  while (!isEnough()) {
    await producer.send({ ...T0, value: VALUE });
    count++;
    await sleep(host.clock, 2);
  }
  return count;
}

/** Reads offsets from the first record on, more slowly than retention deletes them, until told to stop. */
async function readSlowly(
  broker: BrokerProcess,
  offsets: number[],
  isOver: () => boolean,
): Promise<void> {
  const consumer = createConsumer(host, {
    ...bootstrap(broker),
    "auto.offset.reset": "earliest",
    "max.poll.records": "5",
    "max.partition.fetch.bytes": "1500",
  });
  consumer.assign([T0]);
  while (!isOver()) {
    for (const { records } of await consumer.poll(200)) {
      offsets.push(...records.map(({ offset }) => offset));
    }
    await sleep(host.clock, 150);
  }
  consumer.close();
}

const kq = (broker: BrokerProcess, line: string) =>
  runCommand(line.split(" "), {
    env: {
      KQ_BOOTSTRAP_SERVER: `${broker.address.host}:${broker.address.port}`,
    },
  });

Deno.test("while old segments are deleted, a slow reader skips ahead and everything else continues", () =>
  withBroker(
    { "retention.ms": "1000", "segment.bytes": "1500" },
    async (broker) => {
      const producer = createProducer(host, bootstrap(broker));
      let isSent = false;
      const seen: number[] = [];
      const reading = readSlowly(broker, seen, () => isSent);
      // There are gaps where the reader was too slow.
      const hasHole = () =>
        seen.some((offset, i) => i > 0 && offset > seen[i - 1] + 1);
      const sentCount = await sendUntil(
        producer,
        () => seen.length > 20 && hasHole(),
      );
      isSent = true;
      await reading;
      // In order, and none twice.
      ok(seen.every((offset, i) => i === 0 || offset > seen[i - 1]), `${seen}`);
      equal((await ends(broker))[1], sentCount);

      // With no new records, the active segment expires too.
      await until("the topic is empty", async () => {
        const [earliest, latest] = await ends(broker);
        return earliest === latest;
      });
      const dirs = JSON.parse((await kq(broker, "log dirs t -o json")).stdout);
      equal(dirs[0].sizeBytes, 0);
      const strict = createConsumer(host, {
        ...bootstrap(broker),
        "auto.offset.reset": "none",
      });
      strict.assign([T0]);
      strict.seek(T0, 0);
      let rejection = "";
      await until("a reader without a policy is told", async () => {
        await strict.poll(500).catch((error) => rejection = error.message);
        return rejection !== "";
      });
      match(rejection, /out of range|OFFSET_OUT_OF_RANGE/i);
      strict.close();

      // A future timestamp keeps the record from expiring before it is read.
      await producer.send({
        ...T0,
        value: "after all of it",
        timestampMs: Date.now() + 600_000,
      });
      const { stdout } = await kq(
        broker,
        "consume t --from-beginning -n 1 -f %o:%v",
      );
      equal(stdout, `${sentCount}:after all of it`);
      await producer.close();
      match(
        broker.stderr(),
        /Deleted \d+ segments? of t-0 \(offsets 0 to \d+, \d+ bytes\): its newest record is \d+ ms old, above retention\.ms=1000; it starts at \d+ now/,
      );
    },
  ));

Deno.test("retention.bytes limits disk usage, and a changed value applies soon", () =>
  withBroker(
    { "retention.bytes": "20000", "segment.bytes": "2000" },
    async (broker, folder) => {
      const producer = createProducer(host, bootstrap(broker));
      for (let i = 0; i < 300; i++) {
        await producer.send({ ...T0, value: VALUE });
      }
      await producer.close();
      const logBytes = () =>
        [...Deno.readDirSync(`${folder}/data/t-0`)]
          .map(({ name }) => name)
          .filter((name) => /\.log(\.deleted)?$/.test(name))
          // A file may have been deleted since it was listed.
          .map((name) => host.disk.stat(`${folder}/data/t-0/${name}`))
          .reduce((sum, info) => sum + (info?.sizeBytes ?? 0), 0);
      await until(
        "at most 22,000 bytes are left",
        () => Promise.resolve(logBytes() <= 22_000),
      );
      const [earliest, latest] = await ends(broker);
      equal(latest, 300);
      ok(logBytes() >= 20_000 && earliest > 200, `${logBytes()}, ${earliest}`);
      await kq(broker, "topic alter t -c retention.bytes=5000 --yes");
      await until(
        "at most 7,000 bytes are left",
        () => Promise.resolve(logBytes() <= 7000),
      );
    },
  ));

Deno.test("a broker killed during segment deletion restarts with a valid log start and no gap", () =>
  withBroker(
    { "retention.bytes": "3000", "segment.bytes": "600" },
    async (first, folder) => {
      let broker = first;
      let startBefore = 0;
      for (let round = 0; round < 3; round++) {
        const producer = createProducer(host, bootstrap(broker));
        await producer.send({ ...T0, value: VALUE });
        const sending = sendUntil(producer, () => false).catch(() => 0);
        await sleep(host.clock, 500 + round * 40);
        [startBefore] = await ends(broker);
        // The pause keeps the kill from always following a completed deletion.
        await sleep(host.clock, 1000);
        await waitUntil(
          () =>
            [...Deno.readDirSync(`${folder}/data/t-0`)]
              .every(({ name }) =>
                !name.endsWith(".log") ||
                parseInt(name) >= Math.max(startBefore, 1)
              ),
          "the segments below the log start offset are deleted",
        );
        broker.process.kill("SIGKILL");
        await broker.process.status;
        broker = await start(folder);
        void sending;
        void producer.close({ timeoutMs: 0 }).catch(() => {});
        const [earliest, latest] = await ends(broker);
        ok(earliest >= startBefore, `${earliest} after ${startBefore}`);
        const read = () =>
          kq(broker, "consume t --from-beginning --until-end -f %o,");
        let { stdout, stderr, exitCode } = await read();
        // Segments are still being deleted, and a read positioned in one fails, so retry.
        for (let i = 0; i < 20 && exitCode !== 0; i++) {
          ({ stdout, stderr, exitCode } = await read());
        }
        equal(exitCode, 0, stderr);
        const offsets = stdout.split(",").slice(0, -1).map(Number);
        ok(offsets.length > 0, `no records from ${earliest} to ${latest}`);
        deepEqual(
          offsets,
          Array.from({ length: latest - offsets[0] }, (_, i) => offsets[0] + i),
        );
      }
      await broker.stop();
      const verified = await runCommand([
        "log",
        "verify",
        `${folder}/data/t-0`,
      ]);
      equal(verified.exitCode, 0, verified.stdout + verified.stderr);
    },
  ));
