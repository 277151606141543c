// Three brokers tier one partition into a store that fails, hangs, fills up and corrupts
// bytes. Brokers are killed or lose power, leaders change (also uncleanly), and replicas
// move between brokers and log directories. Disks are lost, the store is swapped for an
// empty one or an old copy, and clones and reinstalls of the cluster try to delete from it.
//
//   every replica → serves exactly its leader's history, from both tiers, without a gap
//   local start   → never passes what the store has
//   log start     → moves only by DeleteRecords or `retention.bytes`
//   acknowledged  → still there, unless an election was unclean
//   transactions  → read_committed agrees with the markers
//   the store     → can be read without the cluster, and has nothing before the log start

import { createAdmin } from "../../client/admin.ts";
import { readTieredBucket } from "../../broker/features/tiered/bucket_reader.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type ReadBatch,
  readBatches,
  TieredWorld,
} from "../fixtures/tiered_world.ts";
import { check, type Scenario, type ScenarioRun } from "./scenario.ts";
import { RemoteLogManager } from "../../broker/features/tiered/remote_log_manager.ts";
import { ZnodeClaimRegistry } from "../../broker/common/claim_registry.ts";
import { spansAt } from "../../broker/features/tiered/coverage.ts";
import { partitionFolder } from "../../broker/features/tiered/layout.ts";
import {
  listPartition,
  readBlocks,
  readIndex,
} from "../../broker/features/tiered/segment_objects.ts";
import { StoreOwnership } from "../../broker/features/tiered/store_ownership.ts";
import { memoryClaimRegistry } from "../fakes/claim_registry.ts";
import { SimObjectStore } from "../sim/object_store.ts";
import { connectZnodes } from "../../client/zookeeper/networked_znodes.ts";

export const tieredScenario: Scenario = {
  name: "tiered",
  shows:
    "store faults, crashes and unclean elections never lose or mix up tiered records",
  run: (run) => new TieredRun(run).run(),
};

const IDS = [1, 2, 3];
const DIRECTORIES = ["/data/a", "/data/b"];
const STEPS = 30;
const HANG_MS = 8000;
const RETENTION_BYTES = 20_000;
/** A lower bound for the size of a written batch. */
const BATCH_BYTES = 390;

/** A written batch, and the one before it in its leader's log. */
interface Written {
  readonly value: string;
  readonly offset: number;
  readonly previous: Written | null;
}

class TieredRun {
  readonly #run: ScenarioRun;
  readonly #world: TieredWorld;
  readonly #mayLose: boolean;
  readonly #hasRetention: boolean;
  readonly #down = new Set<number>();
  /** By leader epoch and offset. */
  readonly #written = new Map<string, Written>();
  #lastAcknowledged: Written | null = null;
  /** The log start offset may not be higher. */
  #maxStartOffset = 0;
  #mayHang = false;
  #nextProducerId = 1000;

  constructor(run: ScenarioRun) {
    const { random } = this.#run = run;
    this.#mayLose = random.chance(0.6);
    this.#hasRetention = random.chance(0.3);
    this.#world = new TieredWorld(random.below(1e9), IDS.length, {
      "log.dirs": DIRECTORIES.join(","),
      "unclean.leader.election.enable": `${this.#mayLose}`,
      "unclean.recovery.timeout.ms": "1000",
      "replica.lag.time.max.ms": "2000",
      "follower.fetch.last.tiered.offset.enable": `${random.chance(0.5)}`,
    });
  }

  run(): Promise<void> {
    const { random, logger } = this.#run;
    const world = this.#world;
    return world.run(async () => {
      await world.createTiered(random.pick([[1, 2], [1, 2, 3]]), {
        "retention.bytes": `${this.#hasRetention ? RETENTION_BYTES : -1}`,
        "local.retention.bytes": `${random.pick([1, 4000, 20_000])}`,
        "local.retention.ms": `${random.pick([1000, 5000, -1])}`,
      });
      for (let step = 0; step < STEPS; step++) {
        await this.#write();
        try {
          await this.#disturb();
        } catch (error) {
          if (!(error instanceof KafkaError)) throw error;
          logger(error.message);
        }
        await world.sleep(random.pick([50, 600, 3000]));
        this.#checkLocalStarts();
        await this.#checkRemoteRecords();
        if (step % 15 === 14) await this.#verify();
      }
      await this.#verifyBucket();
    });
  }

  get #leaderId(): number | undefined {
    return IDS.filter((id) =>
      !this.#down.has(id) && this.#world.partition(id).leaderState !== null
    ).at(0);
  }

  #lastWritten(id: number): Written | null {
    const { logEndOffset, leaderEpochs } = this.#world.partition(id).log!;
    for (let offset = logEndOffset - 1; offset >= 0; offset--) {
      const key = `${leaderEpochs.epochOf(offset)} ${offset}`;
      if (this.#written.has(key)) return this.#written.get(key)!;
    }
    return null;
  }

  async #write(): Promise<void> {
    const { random, logger } = this.#run;
    const id = this.#leaderId;
    if (id === undefined) return;
    const partition = this.#world.partition(id);
    const { leaderEpoch } = partition.leadership;
    let last: Written | null = null;
    try {
      for (let count = random.below(14); count > 0; count--) {
        const [open] = this.#openTransactions(id);
        if (open !== undefined && random.chance(0.3)) {
          this.#endTransaction(id, open.producerId);
          continue;
        }
        const value = `v${this.#written.size}`;
        const previous = this.#lastWritten(id);
        const offset = this.#world.append(
          id,
          value,
          random.chance(0.6) ? {} : {
            isTransactional: true,
            producerId: open?.producerId ?? this.#nextProducerId++,
            producerEpoch: 0,
            baseSequence: (open?.lastSequence ?? -1) + 1,
          },
        );
        last = { value, offset, previous };
        this.#written.set(`${leaderEpoch} ${offset + 1}`, last);
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      logger(error.message);
    }
    if (last === null) return;
    logger(`broker ${id} wrote up to ${last.offset} in epoch ${leaderEpoch}`);
    if (this.#hasRetention) {
      let [kept, bytes] = [last as Written | null, 0];
      // Markers, and the estimate for a part of a segment, count towards the size.
      for (; kept && bytes < RETENTION_BYTES * 0.7; bytes += BATCH_BYTES) {
        kept = kept.previous;
      }
      this.#maxStartOffset = Math.max(this.#maxStartOffset, kept?.offset ?? 0);
    }
    await this.#world.sleep(20);
    const isSameEpoch = partition.leadership.leaderEpoch === leaderEpoch;
    if (isSameEpoch && partition.isVisible(last.offset + 1)) {
      this.#lastAcknowledged = last;
    }
  }

  #openTransactions(id: number) {
    return this.#world.partition(id).log!.activeProducers()
      .filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0);
  }

  #endTransaction(id: number, producerId: number): void {
    this.#world.endTransaction(id, producerId, producerId % 2 === 0);
  }

  async #disturb(): Promise<void> {
    const { random, logger } = this.#run;
    const world = this.#world;
    const id = random.pick(IDS);
    const leaderId = this.#leaderId;
    const action = random.pick([
      ...["crash", "crash", "crash", "start", "start", "swap"] as const,
      ...["store", "heal", "heal", "delete", "reassign", "move"] as const,
      random.pick(["lose", "mount", "impostor"] as const),
    ]);
    logger(`${action} ${id}; leader ${leaderId}, down ${[...this.#down]}`);
    if (action === "crash" && this.#down.size < 2) this.#crash(id);
    else if (action === "start") await this.#start([...this.#down].slice(0, 1));
    else if (action === "swap" && this.#mayLose && this.#down.size > 0) {
      // Only the replicas that are behind are left.
      const behind = [...this.#down];
      for (const each of IDS) this.#crash(each);
      await this.#start(behind);
      await world.sleep(10_000);
    } else if (action === "lose" && this.#mayLose) await this.#loseDisks();
    else if (action === "mount") await this.#swapStore();
    else if (action === "impostor") await this.#runImpostor();
    else if (action === "heal") world.bucket.heal();
    else if (action === "store") {
      Object.assign(world.bucket.faults, {
        state: random.pick(["up", "up", "down", "hanging", "denied", "full"]),
        hangMs: HANG_MS,
        maxLatencyMs: random.pick([20, 400]),
        errorChance: random.pick([0, 0.1]),
        lostResponseChance: random.pick([0, 0.2]),
        corruptWriteChance: random.pick([0, 0.2]),
        corruptReadChance: random.pick([0, 0.2]),
      });
      this.#mayHang ||= world.bucket.faults.state === "hanging";
    } else if (leaderId === undefined) return;
    else if (action === "delete") {
      const partition = world.partition(leaderId);
      const offset = random.below(partition.log!.highWatermark / 2 + 1);
      this.#maxStartOffset = Math.max(this.#maxStartOffset, offset);
      partition.deleteRecordsBefore(offset);
    } else if (action === "move" && !this.#down.has(id)) {
      if (world.partition(id).log === null) return;
      world.broker(id).broker.logDirs.moves.move(
        { topic: "t", partition: 0 },
        random.pick(DIRECTORIES),
      );
    } else if (action === "reassign" && this.#down.size === 0) {
      const admin = createAdmin(world.zk.host, {
        "bootstrap.servers": world.bootstrap,
      });
      await admin.alterPartitionReassignments([{
        topic: "t",
        partition: 0,
        replicas: [id, id % IDS.length + 1],
      }]).finally(() => admin.close());
    }
  }

  /** Every replica comes back empty. What was in the store must still be served. */
  async #loseDisks(): Promise<void> {
    const world = this.#world;
    await this.#settle();
    const { logStartOffset } = world.partition(this.#leaderId!).log!;
    for (const machine of world.machines) machine.loseDisk();
    await this.#start(IDS);
    await this.#settle();
    const { logEndOffset } = world.partition(this.#leaderId!).log!;
    check(
      logEndOffset >= logStartOffset,
      `The log continues at ${logEndOffset}, but the store ends at ${logStartOffset}`,
    );
  }

  /** For a while, the store's name leads to an empty store or to an old copy. */
  async #swapStore(): Promise<void> {
    const world = this.#world, { bucket } = world;
    await this.#settle();
    const other = new Map(this.#run.random.chance(0.5) ? [] : bucket.objects);
    await world.sleep(3000);
    const real = bucket.swap(other);
    await world.sleep(1500);
    const before = `${world.keys("")}`;
    await this.#write();
    const id = this.#run.random.pick(IDS);
    this.#crash(id);
    await this.#start([id]);
    await world.sleep(5000);
    check(before === `${world.keys("")}`, "The wrong store was changed");
    bucket.swap(real);
  }

  /** A broker with the cluster's id, and with a copy of its records or with none. */
  async #runImpostor(): Promise<void> {
    const world = this.#world, { host } = world.zk;
    await this.#settle();
    const { broker } = world.broker(1);
    const { config, clusterId, cluster: { image } } = broker;
    // Then no renewal shows the clone that it is one.
    if (this.#run.random.chance(0.5)) {
      for (const id of IDS) this.#crash(id);
    }
    const znodes = await connectZnodes({
      host,
      connect: "zk:2181",
      timeoutMs: 6000,
    });
    const { records } = await new ZnodeClaimRegistry(znodes, "tiered").read();
    await znodes.close();
    const { store } = new StoreOwnership({
      host,
      store: world.bucket.connect(host.clock),
      config: () => config,
      logger: this.#run.logger,
      cluster: { image, clusterId, isController: true },
      fingerprints: { own: ["clone"], proofs: ["clone"] },
      registry: memoryClaimRegistry(
        this.#run.random.chance(0.7) ? records : [],
      ),
      hasRemoteRecords: () => true,
    });
    for (let attempt = 0; attempt < 12; attempt++) {
      const isDeleted = await store.delete("tiered/cluster").then(
        () => true,
        () => false,
      );
      check(!isDeleted, "A clone or a reinstall has deleted an object");
      await world.sleep(500);
    }
    await this.#start([...this.#down]);
  }

  /** Reads what the leader has only in the store, through a connection without faults. */
  async #checkRemoteRecords(): Promise<void> {
    const world = this.#world, id = this.#leaderId;
    if (id === undefined) return;
    const { earliestOffset, logStartOffset, leaderEpochs } = world.partition(id)
      .log!;
    const epochs = [...leaderEpochs.entries];
    const copy = new SimObjectStore(0);
    copy.swap(world.bucket.objects);
    copy.faults.maxLatencyMs = 1;
    const store = copy.connect(world.zk.host.clock);
    const folder = partitionFolder(world.partition(id).topicId, 0);
    const { segments } = await listPartition(store, folder);
    // A leader that is behind may not know yet what an earlier one has deleted.
    let offset = Math.max(earliestOffset, this.#maxStartOffset);
    while (offset < logStartOffset) {
      const ends = await Promise.all(
        spansAt(segments, epochs, offset).map(({ segment, endOffset }) =>
          readIndex(store, segment)
            .then(({ blocks }) =>
              Promise.all(
                blocks.map((block) => readBlocks(store, segment, [block])),
              )
            )
            .then(() => endOffset, () => offset)
        ),
      );
      check(
        ends.some((end) => end > offset),
        `Tiered offset ${offset} is not readable`,
      );
      offset = Math.max(...ends);
    }
  }

  #crash(id: number): void {
    if (this.#down.has(id)) return;
    const machine = this.#world.machines[id - 1];
    machine.crash(
      this.#mayLose && this.#run.random.chance(0.5) ? "power" : "kill",
    );
    machine.restart();
    this.#down.add(id);
  }

  async #start(ids: readonly number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#world.start(id)));
    for (const id of ids) this.#down.delete(id);
  }

  #checkLocalStarts(): void {
    const copies = this.#world.keys("/index/0")
      .map((key) => /\/(\d{20})_(\d{20})_/.exec(key)!.slice(1).map(Number));
    for (const id of IDS.filter((id) => !this.#down.has(id))) {
      const { log } = this.#world.partition(id);
      if (log === null || !log.isOpen) continue;
      const offset = log.logStartOffset - 1;
      check(
        offset < Math.max(log.earliestOffset, this.#maxStartOffset) ||
          copies.some(([start, end]) => start <= offset && offset < end),
        `Broker ${id} has deleted offset ${offset}, which the store lacks`,
      );
    }
  }

  /** Ends all faults, and waits until every replica has all records and nothing is due. */
  async #settle(): Promise<readonly number[]> {
    const world = this.#world;
    world.bucket.heal();
    await this.#start([...this.#down]);
    // Requests that hang take effect when they end.
    await world.sleep(this.#mayHang ? HANG_MS : 1000);
    this.#mayHang = false;
    for (let count = 0, calmCount = 0; calmCount < 3; count++) {
      const id = this.#leaderId;
      const problem = id === undefined
        ? "There is no leader"
        : this.#unsettled(id);
      check(problem === null || count < 40, `${problem}`);
      calmCount = problem === null ? calmCount + 1 : 0;
      await world.sleep(500);
    }
    return world.partition(this.#leaderId!).leadership.replicas;
  }

  /** Ends the open transactions. Returns what is still in progress, or `null`. */
  #unsettled(leaderId: number): string | null {
    const world = this.#world;
    const { leadership: { replicas, isr }, log } = world.partition(leaderId);
    if (isr.length !== replicas.length) {
      return `The ISR is ${isr} of ${replicas}`;
    }
    try {
      for (const { producerId } of this.#openTransactions(leaderId)) {
        this.#endTransaction(leaderId, producerId);
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      return error.message;
    }
    for (const id of replicas) {
      const partition = world.partition(id);
      const status = world.broker(id).broker.features.get(RemoteLogManager)
        .status(partition);
      const isCaughtUp = status !== null &&
        partition.log!.highWatermark === log!.logEndOffset &&
        status.lagBytes + status.heldBytes + status.missingOffsets === 0 &&
        status.outage === "";
      if (!isCaughtUp) {
        return `Broker ${id} is behind: ${JSON.stringify(status)}`;
      }
    }
    return null;
  }

  async #verify(): Promise<void> {
    const world = this.#world;
    const replicas = await this.#settle();
    const last = this.#lastWritten(this.#leaderId!);
    for (const id of replicas) {
      const { earliestOffset, logStartOffset } = world.partition(id).log!;
      const who = `Broker ${id} (${earliestOffset}, local ${logStartOffset})`;
      check(
        earliestOffset <= this.#maxStartOffset,
        `${who} starts after ${this.#maxStartOffset}`,
      );
      const batches = await world.readAll(id);
      checkHistory(who, batches, earliestOffset, last);
      const committed = batches.filter((batch, at) =>
        !batch.isControl && (!batch.isTransactional ||
          outcomeOf(batch, batches.slice(at)) === "commit")
      );
      // After an unclean election, the broker aborts what no coordinator knows.
      const isCertain = (batch: ReadBatch) =>
        !this.#mayLose || batch.producerId % 2 !== 0;
      const values = (all: ReadBatch[]) =>
        `${all.filter(isCertain).map(({ value }) => value)}`;
      check(
        values(await world.readAll(id, 1)) === values(committed),
        `${who} serves wrong records with read_committed`,
      );
    }
    const acknowledged = this.#lastAcknowledged;
    if (this.#mayLose || acknowledged === null) return;
    let kept = last;
    while (kept !== null && kept !== acknowledged) kept = kept.previous;
    check(
      kept !== null || acknowledged.offset < this.#maxStartOffset,
      `${acknowledged.value} was acknowledged and is lost`,
    );
  }

  async #verifyBucket(): Promise<void> {
    const world = this.#world;
    // A new leader deletes only after it has watched the token.
    await world.sleep(4000);
    const { earliestOffset } = world.partition(this.#leaderId!).log!;
    for (const key of world.keys("/index/0")) {
      const endOffset = Number(/_(\d{20})_/.exec(key)![1]);
      check(endOffset > earliestOffset, `${key} was not deleted`);
    }
    const store = world.bucket.connect(world.zk.host.clock);
    const [partition] = (await readTieredBucket(store))!.topics[0].partitions;
    const batches: ReadBatch[] = [];
    for await (const bytes of partition.read(0)) {
      batches.push(...readBatches(bytes));
    }
    const last = batches.findLast(({ isControl }) => !isControl);
    const written = last &&
      this.#written.get(`${last.partitionLeaderEpoch} ${last.lastOffset}`);
    checkHistory("The store", batches, partition.startOffset, written ?? null);
    const aborted = await partition.aborted();
    for (const [at, batch] of batches.entries()) {
      if (batch.isControl || !batch.isTransactional) continue;
      if (this.#mayLose && batch.producerId % 2 === 0) continue;
      const isListed = aborted.some((each) =>
        each.producerId === batch.producerId &&
        each.firstOffset <= batch.baseOffset &&
        batch.baseOffset < each.lastOffset
      );
      check(
        isListed === (outcomeOf(batch, batches.slice(at)) !== "commit"),
        `The store has the wrong outcome for offset ${batch.baseOffset}`,
      );
    }
  }
}

function outcomeOf(batch: ReadBatch, later: readonly ReadBatch[]) {
  return later.find(({ isControl, producerId }) =>
    isControl && producerId === batch.producerId
  )?.value;
}

/** The batches must have no gap, and be the history that ends with `last`. */
function checkHistory(
  who: string,
  batches: readonly ReadBatch[],
  startOffset: number,
  last: Written | null,
): void {
  let next = Math.min(startOffset, batches[0]?.baseOffset ?? startOffset);
  for (const { baseOffset, lastOffset } of batches) {
    check(baseOffset === next, `${who} has offset ${baseOffset}, not ${next}`);
    next = lastOffset + 1;
  }
  let expected = last;
  for (const { value, baseOffset, isControl } of batches.toReversed()) {
    if (isControl) continue;
    // A leader knows no batch before its log start offset.
    if (expected === null) return;
    check(
      expected.value === value && expected.offset === baseOffset,
      `${who} has ${value} at ${baseOffset}, not ${expected.value} at ${expected.offset}`,
    );
    expected = expected.previous;
  }
}
