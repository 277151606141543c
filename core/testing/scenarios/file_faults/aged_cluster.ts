// The cluster of the file fault table. Node 1 leads partition 0 of each topic, and follows
// partition 1, so one run covers both roles on every kind of topic.

import { type Admin, createAdmin } from "../../../client/admin.ts";
import { createProducer } from "../../../client/producer.ts";
import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import { TRANSACTIONS_TOPIC } from "../../../coordinators/transactions/transaction_coordinator.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { Volume } from "../../fixtures/kraft_world.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { SimRandom } from "../../sim/random.ts";
import { CombinedNodes } from "../nodes/combined_nodes.ts";
import { committedValues, type Values } from "../nodes/committed_values.ts";
import { check, type ScenarioRun } from "../scenario.ts";

export const TARGET = 1;
/** Its only replica is on the target. */
export const UNREPLICATED = "unreplicated";
/** It has one segment, which every start reads in full. */
const SMALL = "small";
const COMPACTED = ["compacted", OFFSETS_TOPIC, TRANSACTIONS_TOPIC];
export const REPLICATED: readonly string[] = [
  "plain",
  SMALL,
  "transactional",
  ...COMPACTED,
];

/** The disks of a stopped cluster that has been in use. */
export interface AgedDisks {
  readonly volumes: ReadonlyMap<number, Volume>;
  /** Earlier versions of the target's files, both of the running and of the stopped node. */
  readonly old: Volume;
  /** By log name. */
  readonly values: ReadonlyMap<string, Values>;
  readonly ageMs: number;
}

export class AgedCluster extends CombinedNodes {
  readonly admin: Admin;

  constructor(run: ScenarioRun) {
    super(run, {
      nodeCount: 3,
      isDynamic: false,
      hasFastFailover: true,
      comparesReplicas: false,
    });
    this.pollMs = 100;
    this.healingMs = 30_000;
    const { settingsOf } = this.world;
    this.world.settingsOf = (id) => ({
      ...settingsOf(id),
      // No run lasts until the daily comparison.
      "replica.check.interval.ms": 86_400_000,
      "offsets.topic.num.partitions": 2,
      "transaction.state.log.num.partitions": 2,
      "log.cleaner.backoff.ms": 300,
      "log.initial.task.delay.ms": 0,
      "log.index.interval.bytes": 1,
      "log.segment.delete.delay.ms": 0,
    });
    this.admin = createAdmin(this.world.host, {
      "bootstrap.servers": "n2:9092",
    });
  }

  logs(id: number): PartitionLog[] {
    return [...this.world.broker(id).logDirs.logs()];
  }

  /** Waits until all ISRs are full, and the preferred replicas lead. */
  async balance(): Promise<void> {
    await this.until(async () => {
      await this.settle();
      const isBalanced = (): boolean =>
        REPLICATED.flatMap((topic) => this.probe.partitionsOn(2, topic))
          .every(({ leader, replicas }) => leader === replicas[0]);
      if (!isBalanced()) await this.admin.electLeaders("preferred", null);
      return isBalanced() ? null : "the preferred replicas do not lead";
    });
  }

  /** Writes to every partition. Every key, group and transactional id contains `name`. */
  async write(
    name: string,
    { deletes, withUnreplicated = false }: {
      readonly deletes?: string;
      readonly withUnreplicated?: boolean;
    } = {},
  ): Promise<void> {
    await Promise.all([0, 1].map(async (partition) => {
      const id = `${name}-${partition}`;
      const settings = { "bootstrap.servers": "n2:9092", "acks": "all" };
      const plain = createProducer(this.world.host, settings);
      const transactional = createProducer(this.world.host, {
        ...settings,
        "transactional.id": id,
      });
      const send = (
        producer: typeof plain,
        topics: readonly string[],
        key: string,
        value: string | null,
      ) =>
        Promise.all(
          topics.flatMap((topic) =>
            ["a", "b"].map((each) =>
              producer.send({ topic, partition, key: `${key}-${each}`, value })
            )
          ),
        );
      await transactional.initTransactions();
      const topics = [
        "transactional",
        ...withUnreplicated && partition === 0 ? [UNREPLICATED] : [],
      ];
      for (const outcome of ["aborted", "committed"]) {
        transactional.beginTransaction();
        await send(transactional, topics, `${id}-${outcome}`, outcome);
        if (outcome === "aborted") await transactional.abortTransaction();
        else await transactional.commitTransaction();
      }
      for (const key of ["temporary", "kept"]) {
        await send(plain, ["plain", SMALL, "compacted"], `${id}-${key}`, key);
      }
      if (deletes !== undefined) {
        await send(
          plain,
          ["compacted"],
          `${deletes}-${partition}-temporary`,
          null,
        );
      }
      const [{ error }] = await this.admin.alterGroupOffsets(id, [{
        topic: "plain",
        partition,
        offset: 9,
      }]);
      if (error !== null) throw error;
      await Promise.all([plain.close(), transactional.close()]);
    }));
  }

  roll(): void {
    for (const id of this.world.ids) {
      for (const log of this.logs(id)) if (log.topic !== SMALL) log.roll();
    }
  }

  /** The cleaner runs only during this call. */
  async compact(): Promise<void> {
    for (const ratio of ["0", "1"]) {
      for (const topic of COMPACTED) {
        await this.world.broker(2).cluster.setTopicConfig(
          topic,
          compactedConfig(ratio),
        );
      }
      await this.wait(ratio === "0" ? 1000 : 100);
    }
  }
}

function compactedConfig(dirtyRatio: string): Map<string, string> {
  return new Map([["cleanup.policy", "compact"], [
    "min.cleanable.dirty.ratio",
    dirtyRatio,
  ]]);
}

/** Leaves several segments and leader epochs, purged and compacted ranges, tombstones and aborted transactions. */
export async function ageDisks(): Promise<AgedDisks> {
  await loadLazyModules();
  const nodes = new AgedCluster({
    seed: 1,
    random: new SimRandom(1),
    logger: () => {},
  });
  const { world } = nodes;
  let round = 0;
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++, round++) {
      await nodes.write(`old${round}`, {
        deletes: `old${round - 1}`,
        withUnreplicated: true,
      });
    }
    await nodes.wait(600);
  };
  const old = new Map<string, Uint8Array>();
  const remember = (): void => {
    for (const [path, bytes] of world.snapshot(TARGET)) {
      if (!old.has(path)) old.set(path, bytes);
    }
  };
  const restart = async (): Promise<void> => {
    await world.stop(TARGET);
    remember();
    nodes.start(TARGET);
    await nodes.balance();
    remember();
  };
  return await nodes.client.run(async () => {
    for (const id of world.ids) nodes.start(id);
    await nodes.settle();
    const { cluster } = world.broker(2);
    for (const name of REPLICATED) {
      await cluster.createTopic({
        name,
        assignments: new Map([[0, [1, 2, 3]], [1, [2, 3, 1]]]),
        config: COMPACTED.includes(name) ? compactedConfig("1") : new Map(),
      });
    }
    await cluster.createTopic({
      name: UNREPLICATED,
      assignments: new Map([[0, [TARGET]]]),
    });
    await nodes.settle();
    for (let i = 0; i < 3; i++) {
      await write(1);
      nodes.roll();
      if (i === 0) await nodes.compact();
    }
    await write(1);
    await restart();
    await nodes.compact();
    await nodes.admin.deleteRecords([
      ...[0, 1].map((partition) => ({
        topic: "plain",
        partition,
        beforeOffset: 6,
      })),
      { topic: UNREPLICATED, partition: 0, beforeOffset: 9 },
    ]);
    await write(2);
    nodes.roll();
    await write(1);
    await restart();
    await write(2);
    const values = new Map(
      nodes.logs(TARGET).map((log) => [log.name, committedValues(log)]),
    );
    for (const [name, found] of values) {
      check(
        found.size > 0 && !found.values().some((value) => value === "aborted"),
        `${name} starts with wrong records`,
      );
    }
    nodes.admin.close();
    await Promise.all(world.ids.map((id) => world.stop(id)));
    return {
      volumes: new Map(world.ids.map((id) => [id, world.snapshot(id)])),
      old,
      values,
      ageMs: Math.ceil(nodes.nowMs),
    };
  });
}
