// A share group works through a topic on three brokers, while brokers are killed with
// kill -9 and consumers lose their connections with records in hand.
//
// Each broker in turn is killed, so partition leaders, the group coordinator and share
// coordinators all fail over. Some records are released once, some are rejected, and some
// are always released. The run fails if a record is delivered after its acknowledgement was
// confirmed, or if in the end one was neither accepted nor written to the dead-letter topic.
//
// usage: scripts/deno run -A scripts/kills/share_kills.ts [--records N] [--rounds N] [--consumers N]

import { deadLetterSource } from "../../core/tools/queues/dead_letters.ts";
import { boundsOf, sumOf } from "../../core/tools/groups/groups.ts";
import { decodeUtf8Lossy } from "../../core/platform/base/bytes.ts";
import { ConfigResourceType, createAdmin } from "../../core/client/admin.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import { createProducer } from "../../core/client/producer.ts";
import {
  type AcknowledgeType,
  createShareConsumer,
  type ShareConsumer,
  type ShareRecord,
} from "../../core/client/share/share_consumer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { numberFlags } from "./flags.ts";

const flags = numberFlags(Deno.args, {
  records: 1_000_000,
  rounds: 12,
  consumers: 6,
});
const [TOPIC, DEAD_LETTERS, GROUP] = ["jobs", "dlq.jobs", "workers"];
const PARTITIONS = 6;
const WAIT = { timeoutMs: 300_000, intervalMs: 50 };

/** What is known of each record, as bits. */
const Mark = { DELIVERED: 1, ACCEPTED: 2, CONFIRMED: 4, DEAD: 8 } as const;
const marks = new Uint8Array(flags.records);
const counts = {
  delivered: 0,
  redelivered: 0,
  unconfirmed: 0,
  consumerKills: 0,
  problems: 0,
};

function problem(text: string): void {
  if (counts.problems++ < 20) console.log(`PROBLEM ${text}`);
}

function idOf(value: Uint8Array | null): number {
  return parseInt(decodeUtf8Lossy(value!));
}

function verdict(id: number, deliveryCount: number): AcknowledgeType {
  if (id % 10_000 === 3) return "reject";
  const fails = id % 10_000 === 7 || (id % 1000 === 1 && deliveryCount === 1);
  return fails ? "release" : "accept";
}

/** A member that is replaced by a new one when it is killed. */
class Member {
  #mustDie = false;
  #isStopped = false;
  readonly #ended = this.#run();

  /** It drops its connections when it next holds records. */
  kill(): void {
    this.#mustDie = true;
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#ended;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const consumer = createShareConsumer(host, {
        ...client,
        "group.id": GROUP,
        "share.acknowledgement.mode": "explicit",
      });
      consumer.subscribe([TOPIC]);
      await this.#consume(consumer).catch((error) =>
        problem(`poll failed: ${error}`)
      );
      await consumer.close({ timeoutMs: 1000 });
    }
  }

  async #consume(consumer: ShareConsumer): Promise<void> {
    while (!this.#isStopped) {
      const records = await consumer.poll(500);
      const ids = records.map(noteDelivery);
      if (this.#mustDie && records.length > 0) {
        this.#mustDie = false;
        counts.consumerKills++;
        return consumer.cluster.close();
      }
      records.forEach(async (record, index) => {
        const id = ids[index];
        const type = verdict(id, record.deliveryCount);
        if (type === "accept") marks[id] |= Mark.ACCEPTED;
        if (await consumer.acknowledge(record, type) !== null) {
          counts.unconfirmed++;
        } else if (type !== "release") marks[id] |= Mark.CONFIRMED;
      });
    }
  }
}

function noteDelivery({ value, partition, offset }: ShareRecord): number {
  const id = idOf(value);
  if (marks[id] & Mark.CONFIRMED) {
    problem(
      `record ${id} (${partition}:${offset}) was delivered after its acknowledgement was confirmed`,
    );
  }
  counts[marks[id] & Mark.DELIVERED ? "redelivered" : "delivered"]++;
  marks[id] |= Mark.DELIVERED;
  return id;
}

async function createQueue(): Promise<void> {
  const results = await admin.createTopics([
    { name: TOPIC, partitionCount: PARTITIONS },
    {
      name: DEAD_LETTERS,
      partitionCount: 1,
      configs: { "errors.deadletterqueue.group.enable": "true" },
    },
  ]);
  const configured = await admin.alterConfigs([{
    resource: { type: ConfigResourceType.group, name: GROUP },
    configs: {
      "share.auto.offset.reset": "earliest",
      "errors.deadletterqueue.topic.name": DEAD_LETTERS,
      "errors.deadletterqueue.copy.record.enable": "true",
    },
  }]);
  for (const { error } of [...results, ...configured]) {
    if (error !== null) throw error;
  }
}

async function produce(from: number, to: number): Promise<void> {
  for (let start = from; start < to; start += 5000) {
    await Promise.all(
      Array.from(
        { length: Math.min(5000, to - start) },
        (_, index) =>
          producer.send({
            topic: TOPIC,
            partition: Math.floor((start + index) / 100) % PARTITIONS,
            value: `${start + index}`.padEnd(100),
          }),
      ),
    );
  }
}

async function runRound(
  round: number,
  members: readonly Member[],
): Promise<void> {
  const [from, to] = [round, round + 1].map((part) =>
    Math.round(part * flags.records / flags.rounds)
  );
  const producing = produce(from, to);
  members[round % members.length].kill();
  await waitUntil(
    () => counts.delivered >= from + (to - from) / 4,
    "deliveries",
    { ...WAIT, intervalMs: 1 },
  );
  const broker = cluster.broker(round % 3 + 1);
  await broker.end("SIGKILL");
  members[(round + 3) % members.length].kill();
  await producing;
  await waitUntil(
    () => counts.delivered >= to,
    () => `only ${counts.delivered} of ${to} records were delivered`,
    WAIT,
  );
  await broker.start();
  await waitUntil(
    async () => {
      const names = (await admin.listTopics({ includeInternal: true })).map((
        { name },
      ) => name);
      return (await admin.describeTopics(names)).every(({ partitions }) =>
        partitions.every(({ isr }) => isr.length === 3)
      );
    },
    "full ISRs",
    { ...WAIT, intervalMs: 500 },
  );
  await admin.electLeaders("preferred", null);
  console.log(
    `round ${
      round + 1
    }: killed broker ${broker.id}; ${counts.delivered} delivered, ${counts.redelivered} again`,
  );
}

async function lag(): Promise<number | null> {
  const [{ value }] = await admin.listShareGroupOffsets([GROUP]);
  return value?.length === PARTITIONS
    ? sumOf(value.map(({ lag }) => lag ?? Infinity))
    : null;
}

/** @returns The number of dead letters. */
async function readDeadLetters(): Promise<number> {
  const place = { topic: DEAD_LETTERS, partition: 0 };
  const [{ end }] = (await boundsOf(admin, [place])).values();
  const consumer = createConsumer(host, client);
  consumer.assign([place]);
  consumer.seek(place, 0);
  while (consumer.currentPosition(place)! < end!) {
    for (
      const { value, headers } of (await consumer.poll(1000)).flatMap((
        { records },
      ) => records)
    ) {
      if (deadLetterSource(headers)?.group !== GROUP) {
        problem("a dead letter lacks its headers");
      }
      marks[idOf(value)] |= Mark.DEAD;
    }
  }
  consumer.close();
  return end!;
}

const host = denoHost();
const directory = await Deno.makeTempDir({ prefix: "kq-share-kills-" });
const cluster = await BrokerCluster.start({
  directory,
  brokerCount: 3,
  problem,
  overrides: [
    "offsets.topic.num.partitions=3",
    "share.coordinator.state.topic.num.partitions=6",
  ],
});
const client = { "bootstrap.servers": cluster.addresses };
const admin = createAdmin(host, client);
const producer = createProducer(host, {
  ...client,
  "delivery.timeout.ms": WAIT.timeoutMs,
});
const members: Member[] = [];
try {
  await createQueue();
  while (members.length < flags.consumers) members.push(new Member());
  for (let round = 0; round < flags.rounds; round++) {
    await runRound(round, members);
  }
  await waitUntil(async () => await lag() === 0, "a lag of 0", {
    ...WAIT,
    intervalMs: 500,
  });
  await Promise.all(members.map((member) => member.stop()));
  const deadLetterCount = await readDeadLetters();
  marks.forEach((mark, id) => {
    if (!(mark & (Mark.ACCEPTED | Mark.DEAD))) {
      problem(`record ${id} was neither accepted nor dead-lettered`);
    }
  });
  const deadCount = marks.filter((mark) => mark & Mark.DEAD).length;
  console.log(
    `${flags.records} records, ${flags.rounds} broker kills, ${counts.consumerKills} consumer kills: ` +
      `${counts.redelivered} redeliveries, ${counts.unconfirmed} unconfirmed acknowledgements, ` +
      `${deadLetterCount} dead letters of ${deadCount} records`,
  );
} catch (error) {
  problem(`${(error as Error).stack}`);
} finally {
  await Promise.all(members.map((member) => member.stop()));
  admin.close();
  await producer.close({ timeoutMs: 0 });
  await cluster.end();
}
console.log(
  `${counts.problems} problems${
    counts.problems > 0 ? `; the logs are in ${directory}` : ""
  }`,
);
if (counts.problems === 0) await cluster.remove();
Deno.exitCode = counts.problems === 0 ? 0 : 1;
