// With `write.caching`, a power failure loses the tail of a partition. A disk that breaks its
// promises also loses the tail of `__transaction_state`.

import { deepEqual, equal, notEqual } from "node:assert/strict";
import { createAdmin } from "../../client/admin.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import { sleep } from "../../platform/host/host.ts";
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
): Promise<TestBroker> {
  sim.crash("power", "lost");
  sim.restart();
  await damage?.();
  const broker = await TestBroker.start(sim.host, CONFIG);
  await sleep(sim.host.clock, 1000);
  return broker;
}

const lossKinds = ({ broker }: TestBroker) =>
  [...broker.metrics.replication.losses.all()].map(({ kind }) => kind);

/** Runs a test on a machine whose power it may cut. */
function withMachine(
  test: (sim: SimHost, broker: TestBroker) => Promise<TestBroker>,
): Promise<void> {
  const observer = simHost(1, { name: "observer" });
  const sim = simHost(2, { loop: observer.loop });
  return observer.run(async () => {
    const broker = await TestBroker.start(sim.host, CONFIG);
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

for (const hasJournal of [true, false]) {
  Deno.test(`an open transaction in a synced topic ${hasJournal ? "continues after a power cut" : "is aborted after a power cut under Apache Kafka"}`, () =>
    withMachine(async (sim, before) => {
      const admin = createAdmin(sim.host, {
        "bootstrap.servers": "127.0.0.1:9092",
      });
      await admin.deleteTopics(["t"]);
      await admin.createTopics([{
        name: "t",
        partitionCount: 1,
        configs: { "write.caching": "false" },
      }]);
      await admin.close();
      const producer = await TestProducer.begin(before, "x", NEWER_PRODUCE);
      await producer.write(["a"]);
      await sleep(sim.host.clock, 1000);
      const { directoryPath } = logOf(before, "t");
      const after = await cutPower(sim, async () => {
        if (hasJournal) return;
        const { disk } = sim.host;
        await replayJournal(disk, directoryPath, () => {});
        // As Apache Kafka writes it.
        await replaceFile(
          disk,
          `${directoryPath}/recovery-point-offset-checkpoint`,
          encodeUtf8("0\n0\n"),
        );
      });
      equal(logOf(after, "t").lastStableOffset === 0, hasJournal);
      return after;
    }));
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
