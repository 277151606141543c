// With `write.caching`, a power failure loses the tail of a partition. A disk that breaks its
// promises also loses the tail of `__transaction_state`.

import { deepEqual, equal, notEqual } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { decodeLatin1, encodeUtf8 } from "../../platform/base/bytes.ts";
import { readWhole, replaceFile } from "../../platform/host/replace_file.ts";
import { sleep } from "../../platform/host/host.ts";
import { JOURNAL_FILES } from "../../log/journal/journal_names.ts";
import { replayJournal } from "../../log/journal/replay_journal.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import {
  batchOf,
  produceOne,
  TestBroker,
} from "../../testing/fixtures/broker_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import {
  NEWER_PRODUCE,
  OLDER_PRODUCE,
  TestProducer,
} from "../../testing/test_transactions.ts";
import { TrashAdmin } from "../features/trash/trash_admin.ts";

const CONFIG = {
  "write.caching": "true",
  "transaction.state.log.num.partitions": 1,
  "offsets.topic.num.partitions": 1,
};

const logOf = ({ broker }: TestBroker, topic: string): PartitionLog =>
  broker.logDirs.log(topic, 0)!;

/** Keeps what was flushed, starts the broker again, and lets it reconcile. */
async function cutPower(
  sim: SimHost,
  damage?: () => Promise<void>,
  config: typeof CONFIG = CONFIG,
): Promise<TestBroker> {
  sim.crash("power", "lost");
  sim.restart();
  await damage?.();
  const broker = await TestBroker.start(sim.host, config);
  await sleep(sim.host.clock, 1000);
  return broker;
}

const lossKinds = ({ broker }: TestBroker) =>
  [...broker.metrics.replication.losses.all()].map(({ kind }) => kind);

/** Runs a test on a machine whose power it may cut. */
function withMachine(
  test: (sim: SimHost, broker: TestBroker) => Promise<TestBroker>,
  config: typeof CONFIG = CONFIG,
): Promise<void> {
  const observer = simHost(1, { name: "observer" });
  const sim = simHost(2, { loop: observer.loop });
  return observer.run(async () => {
    const broker = await TestBroker.start(sim.host, config);
    await broker.createTopic("t");
    await (await test(sim, broker)).stop();
  });
}

for (const version of [OLDER_PRODUCE, NEWER_PRODUCE]) {
  // The partition keeps the record of the second transaction, and nothing after it.
  for (
    const commits of [[true, false, true], [false, true, false], [
      true,
      true,
      true,
    ]]
  ) {
    for (const isStateKept of [true, false]) {
      Deno.test(`a lost marker (Produce v${version}, commits ${commits}, state ${isStateKept ? "kept" : "lost"})`, () =>
        withMachine(async (sim, before) => {
          const producer = await TestProducer.begin(before, "x", version);
          const state = logOf(before, "__transaction_state");
          let stateBytes = 0;
          for (const [i, isCommit] of commits.entries()) {
            await sleep(sim.host.clock, 10);
            equal(await producer.write(["a"]), 0);
            if (i === 1) await logOf(before, "t").flush();
            equal(await producer.end(isCommit), 0);
            if (i === 0 || isStateKept) {
              await state.flush();
              stateBytes = state.sizeBytes;
            }
          }
          const after = await cutPower(sim, async () => {
            const { disk } = sim.host;
            await replayJournal(disk, state.directoryPath, () => {});
            const file = disk.open(state.segments.active.log.path, "write");
            file.truncate(stateBytes);
            file.close();
          });
          const log = logOf(after, "t");
          equal(log.lastStableOffset, 4);
          const isAborted = log.segments.active.transactions.entries.some((
            { firstOffset },
          ) => firstOffset === 2);
          equal(isAborted, !(commits[1] && isStateKept));
          deepEqual(lossKinds(after), isStateKept ? [] : ["transaction"]);
          return after;
        }));
    }
  }

  Deno.test(`a transaction that lost its records cannot commit (Produce v${version})`, () =>
    withMachine(async (sim, before) => {
      const producer = await TestProducer.begin(before, "x", version);
      await logOf(before, "t").flush();
      await producer.write(["a"]);
      await logOf(before, "__transaction_state").flush();
      const after = await cutPower(sim);
      await producer.reconnect(after);
      notEqual(await producer.end(true), 0);
      return after;
    }));
}

const SYNCED = { ...CONFIG, "write.caching": "false" };

/** Changes a byte of this text in the journal. */
async function corruptJournal(
  { host: { disk } }: SimHost,
  path: string,
  text: string,
): Promise<void> {
  for (const name of JOURNAL_FILES) {
    const at = decodeLatin1(readWhole(disk, `${path}/${name}`)!).indexOf(text);
    if (at === -1) continue;
    const file = disk.open(`${path}/${name}`, "write");
    file.writeAt(new Uint8Array(1), at);
    await file.sync();
    file.close();
  }
}

for (const cause of ["acks=1", "a corrupt journal", "a former write.caching"]) {
  Deno.test(`a transaction that lost records through ${cause} cannot commit`, () =>
    withMachine(async (sim, before) => {
      const producer = await TestProducer.begin(before, "x", NEWER_PRODUCE);
      await producer.write(["a"]);
      await sleep(sim.host.clock, 1000);
      const log = logOf(before, "t");
      await log.flush();
      for (const value of ["the second", "c", "d"]) {
        await producer.send(producer.batch([value]), {
          acks: cause === "acks=1" ? 1 : -1,
        });
      }
      const after = await cutPower(sim, async () => {
        if (cause !== "a corrupt journal") return;
        await corruptJournal(sim, log.directoryPath, "the second");
      }, SYNCED);
      await producer.reconnect(after);
      notEqual(await producer.end(true), 0);
      return after;
    }, cause === "a former write.caching" ? CONFIG : SYNCED));
}

for (const cause of ["under Apache Kafka", "with a corrupt journal"]) {
  Deno.test(`a marker that a synced topic lost ${cause} is written again`, () =>
    withMachine(async (sim, before) => {
      const producer = await TestProducer.begin(before, "x", NEWER_PRODUCE);
      // The first marker rolls a segment, whose first appends bypass the journal.
      await producer.write(["a"]);
      await producer.end(true);
      await sleep(sim.host.clock, 100);
      await producer.write(["b"]);
      await sleep(sim.host.clock, 1000);
      const log = logOf(before, "t"), { directoryPath } = log;
      const sizeBytes = log.segments.active.sizeBytes;
      await log.flush();
      await logOf(before, "__transaction_state").flush();
      await producer.write(["the second"]);
      equal(await producer.end(false), 0);
      await sleep(sim.host.clock, 100);
      await logOf(before, "__transaction_state").flush();
      const after = await cutPower(sim, async () => {
        if (cause === "with a corrupt journal") {
          return await corruptJournal(sim, directoryPath, "the second");
        }
        const { disk } = sim.host;
        await replayJournal(disk, directoryPath, () => {});
        const file = disk.open(log.segments.active.log.path, "write");
        file.truncate(sizeBytes);
        file.close();
        // As Apache Kafka writes it.
        await replaceFile(
          disk,
          `${directoryPath}/recovery-point-offset-checkpoint`,
          encodeUtf8("0\n0\n"),
        );
      }, SYNCED);
      equal(logOf(after, "t").lastStableOffset, 4);
      return after;
    }, SYNCED));
}

Deno.test("a committed offset beyond the recovered log is reported", () =>
  withMachine(async (sim, before) => {
    const client = await before.connect();
    await produceOne(client, "t", batchOf(["a"]));
    await logOf(before, "t").flush();
    await produceOne(client, "t", batchOf(["b", "c"]));
    const admin = createAdmin(sim.host, {
      "bootstrap.servers": "127.0.0.1:9092",
    });
    await admin.alterGroupOffsets("g", [{
      topic: "t",
      partition: 0,
      offset: 3,
    }]);
    admin.close();
    await logOf(before, "__consumer_offsets").flush();
    await sleep(sim.host.clock, 10);
    const after = await cutPower(sim);
    deepEqual(lossKinds(after), ["offsets"]);
    return after;
  }));

for (const version of [OLDER_PRODUCE, NEWER_PRODUCE]) {
  for (const end of ["commit", "abort", "none"]) {
    for (const as of ["t", "u"]) {
      Deno.test(`a transaction is open when its topic is deleted (Produce v${version}, then ${end}, undeleted as ${as})`, () =>
        withMachine(async (sim, broker) => {
          const { cluster, features } = broker.broker;
          const trashAdmin = features.get(TrashAdmin);
          const producer = await TestProducer.begin(broker, "x", version);
          equal(await producer.write(["a"]), 0);
          equal(await producer.end(end !== "commit"), 0);
          await sleep(sim.host.clock, 10);
          equal(await producer.write(["b"]), 0);
          await cluster.deleteTopic({ name: "t" });
          if (as === "u") await broker.createTopic("t");
          if (end !== "none") equal(await producer.end(end === "commit"), 0);
          await trashAdmin.undelete((await trashAdmin.list())[0], as);
          await sleep(sim.host.clock, 1000);
          const log = logOf(broker, as);
          equal(log.lastStableOffset, log.logEndOffset);
          const isAborted = log.segments.active.transactions.entries.some((
            { firstOffset },
          ) => firstOffset === 2);
          equal(isAborted, end !== "commit");
          deepEqual(lossKinds(broker), []);
          if (end === "none") notEqual(await producer.end(true), 0);
          return broker;
        }));
    }
  }
}
