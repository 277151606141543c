// Erases records beside a running producer, and interrupts that: by a power cut at each disk call
// of a broker, by a failover, or by Ctrl-C. The same command must then finish the job. A model of
// what the producers were told judges every replica, also after a power cut of all brokers.

import { deepEqual, equal, ok } from "node:assert/strict";
import { createProducer, type Producer } from "../../core/client/producer.ts";
import {
  ErasureWorld,
  SECRET,
  type StoredRecord,
} from "../../core/testing/fixtures/erasure_world.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { caseCount, caseStride } from "../../core/testing/thoroughness.ts";

const BROKERS = [1, 2, 3];
const CODECS = ["none", "none", "gzip", "snappy", "lz4", "zstd"];
const KEY_COUNT = 12;
const ERASE = `topic erase t --grep ${SECRET} --yes`;

interface Written extends StoredRecord {
  isAborted: boolean;
}

/** Starts a fault before the first run. @returns When to press Ctrl-C, if at all. */
type Fault = (trial: Trial) => number | void;

class Trial {
  readonly world: ErasureWorld;
  readonly random: SimRandom;
  /** The brokers that are down after the first run. */
  isDown: () => number[] = () => [];
  readonly #isCompacted: boolean;
  readonly #model: Written[] = [];
  #count = 0;

  constructor(seed: number) {
    this.random = new SimRandom(seed);
    this.#isCompacted = seed % 2 === 1;
    this.world = new ErasureWorld(seed, BROKERS.length, {
      "log.segment.delete.delay.ms": "60000",
      "log.cleaner.backoff.ms": `${200 + this.random.below(20_000)}`,
      "log.cleaner.dedupe.buffer.size": "1100000",
    });
  }

  /** @returns Whether the fault has taken a broker down. */
  async run(fault: Fault): Promise<boolean> {
    const { world } = this;
    let down: number[] = [];
    await world.run(async () => {
      await this.#fill();
      let isOver = false;
      const writing = this.#writeUntil(() => isOver);
      const interruptAfterMs = fault(this) ?? undefined;
      const first = await world.attempt(ERASE, { interruptAfterMs });
      down = this.isDown();
      for (const { disk } of world.machines) disk.clearFaults();
      if (down.length > 0) {
        // The others take over first.
        await world.sleep(8000);
        await world.powerCycle(down);
      }
      if (first.exitCode !== 0) {
        await this.#untilInSync();
        // An erasure that is half done never looks finished.
        const [{ epoch } = { epoch: 0 }] =
          (await world.erasures("t")).partitions;
        if (epoch > 0 && epoch % 2 === 0) deepEqual(world.secretFiles(), []);
        await world.kq(ERASE);
      }
      deepEqual(world.secretFiles(), []);
      isOver = true;
      await writing;
      await world.powerCycle(BROKERS);
      await this.#untilInSync();
      await this.#judge();
    });
    return down.length > 0;
  }

  async #untilInSync(): Promise<void> {
    await this.world.sleep(8000);
    await this.world.kq("wait cluster --for 2m");
  }

  async #fill(): Promise<void> {
    const { world, random } = this;
    const policy = this.#isCompacted ? "compact" : "delete";
    await world.kq(
      `topic create t -c segment.bytes=1500 -c cleanup.policy=${policy} -c min.insync.replicas=2`,
    );
    const plain = this.#producer({});
    const transactional = this.#producer({ "transactional.id": "x" });
    await transactional.initTransactions();
    for (let round = 0; round < 12; round++) {
      if (random.chance(0.6)) {
        await this.#write(plain, 0.3);
        continue;
      }
      transactional.beginTransaction();
      const written = await this.#write(transactional, 0.3);
      if (random.chance(0.5)) await this.#write(plain, 0.3);
      if (random.chance(0.5)) await transactional.commitTransaction();
      else {
        await transactional.abortTransaction();
        for (const record of written) record.isAborted = true;
      }
    }
    await this.#write(plain, 1);
    await Promise.all([plain.close(), transactional.close()]);
    await world.sleep(100);
    ok(world.stored(1, "t").some(isSecret));
  }

  #producer(config: Record<string, string>): Producer {
    return createProducer(this.world.zk.host, {
      "bootstrap.servers": this.world.bootstrap,
      "compression.type": CODECS[this.random.below(CODECS.length)],
      "delivery.timeout.ms": "600000",
      ...config,
    });
  }

  /** Writes one batch. */
  async #write(producer: Producer, secretChance: number): Promise<Written[]> {
    const { random } = this;
    const written = await Promise.all(
      Array.from({ length: 1 + random.below(4) }, async () => {
        const key = `k${random.below(KEY_COUNT)}`;
        const text = random.chance(secretChance) ? SECRET : "public";
        const value = `${text} ${this.#count++} ${"-".repeat(40)}`;
        const timestampMs = Math.floor(this.world.zk.host.clock.wallMs()) -
          random.below(1000);
        const record = { key, value, timestampMs };
        const { offset } = await producer.send({ topic: "t", ...record });
        return { ...record, offset, isAborted: false };
      }),
    );
    this.#model.push(...written);
    return written;
  }

  /** Writes the same keys as the secrets have, so that tombstones race with new values. */
  async #writeUntil(isOver: () => boolean): Promise<void> {
    const producer = this.#producer({});
    for (let count = 0; !isOver(); count++) {
      await this.#write(producer, 0);
      await this.world.sleep(count < 4 ? this.random.below(40) : 4000);
    }
    await producer.close();
  }

  async #judge(): Promise<void> {
    const { world } = this;
    const all = this.#model.toSorted((a, b) => a.offset - b.offset);
    const kept = all.filter((record) => !isSecret(record))
      .map(({ isAborted: _, ...record }) => record);
    for (const id of BROKERS) {
      const stored = world.stored(id, "t").filter(({ value }) =>
        !this.#isCompacted || value !== null
      );
      const offsets = new Set(stored.map(({ offset }) => offset));
      deepEqual(
        stored,
        kept.filter(({ offset }) => !this.#isCompacted || offsets.has(offset)),
        `broker ${id}`,
      );
    }
    const committed = all.filter(({ isAborted }) => !isAborted);
    const read: StoredRecord[] = JSON.parse(
      await world.kq("consume t --until-end -o json"),
    );
    if (this.#isCompacted) deepEqual(tableOf(read), tableOf(committed));
    else {
      deepEqual(
        read.map(({ offset }) => offset),
        committed.filter((each) => !isSecret(each)).map(({ offset }) => offset),
      );
    }
    deepEqual(world.secretFiles(), []);
    const erasures = await world.erasures("t");
    const [{ topicId }] = erasures.partitions;
    deepEqual(
      erasures.erasedSince(topicId, 0, erasures.epochOf(topicId, 0)),
      [],
    );
    const spans = erasures.erasedSince(topicId, 0, 0);
    // Compaction may have removed a secret before the search.
    for (const { offset } of this.#isCompacted ? [] : all.filter(isSecret)) {
      ok(spans.some(({ start, end }) => start <= offset && offset < end));
    }
    await world.kq("cluster verify t");
    equal(await world.kq("cluster losses -o json"), "[]\n");
  }
}

function isSecret({ value }: StoredRecord): boolean {
  return value?.includes(SECRET) === true;
}

/** The last value of each key. A secret counts as a tombstone. */
function tableOf(records: readonly StoredRecord[]): Map<unknown, unknown> {
  const table = new Map<unknown, unknown>();
  for (const record of records) {
    if (record.value === null || isSecret(record)) table.delete(record.key);
    else table.set(record.key, record.value);
  }
  return table;
}

async function trial(seed: number, fault: Fault): Promise<boolean> {
  try {
    return await new Trial(seed).run(fault);
  } catch (cause) {
    throw new Error(`seed ${seed}`, { cause });
  }
}

Deno.test("an erasure can be repeated after a power cut at any disk call", async () => {
  const READS = ["read", "stat", "size", "list"];
  let crashCount = 0;
  for (let call = 1, spareCount = 0; spareCount < caseCount(1, 6);) {
    const id = BROKERS[call % BROKERS.length];
    const hasCrashed = await trial(call, (trial) => {
      let callCount = 0;
      trial.world.machines[id - 1].disk.crashAtCall(
        call,
        ({ action }) => !READS.includes(action) && ++callCount > 0,
      );
      trial.isDown = () => callCount >= call ? [id] : [];
    });
    if (hasCrashed) crashCount++;
    spareCount = hasCrashed ? 0 : spareCount + 1;
    call += caseStride(23);
  }
  ok(crashCount >= 3, `${crashCount} crashes`);
});

Deno.test("an erasure can be repeated after its leader was killed", async () => {
  for (let seed = 1000; seed < 1000 + caseCount(2, 60); seed++) {
    await trial(seed, (trial) => {
      const { world, random } = trial;
      const { leaderId } = world.broker(1).broker.partitions.get("t", 0)
        .leadership;
      const kill = () => {
        world.machines[leaderId - 1].crash("kill");
        trial.isDown = () => [leaderId];
      };
      world.zk.host.clock.after(random.below(500), kill);
    });
  }
});

Deno.test("an erasure can be repeated after Ctrl-C", async () => {
  for (let seed = 2000; seed < 2000 + caseCount(2, 40); seed++) {
    await trial(seed, ({ random }) => random.below(500));
  }
});
