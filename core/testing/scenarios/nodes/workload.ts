// The records of the fault-model scenario, and what every replica must hold of them.

import { createProducer } from "../../../client/producer.ts";
import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { DAY_MS } from "../../../platform/base/units.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { isInternalTopic } from "../../../replication/metadata/topic_name.ts";
import { batchOf, produceOne } from "../../fixtures/broker_fixture.ts";
import { check } from "../scenario.ts";
import type { CombinedNodes } from "./combined_nodes.ts";
import { committedValues, type Values } from "./committed_values.ts";
import { TOPIC } from "./node_probe.ts";

/** Has one partition on each node, and no other replicas. */
export const UNREPLICATED = "unreplicated";
export const DELETE_RETENTION_MS = 2000;
const KEY_COUNT = 5;

const COMPACTED = {
  "cleanup.policy": "compact",
  "delete.retention.ms": String(DELETE_RETENTION_MS),
  "min.cleanable.dirty.ratio": "0",
};
const TOPICS = {
  "plain": { "retention.ms": String(DAY_MS) },
  "compacted": COMPACTED,
  "transactional": {},
  "transactional-compacted": COMPACTED,
};
type Topic = keyof typeof TOPICS;
type Producer = ReturnType<typeof createProducer>;
type Write = readonly [topic: Topic, key: string, value: string | null];

export class Workload {
  readonly #nodes: CombinedNodes;
  /** The last acknowledged and committed value of each key. Only compacted topics repeat keys. */
  readonly #expected = new Map<string, Values>();
  /** The acknowledged values of `UNREPLICATED`, by node. */
  readonly #unreplicated = new Map<number, Set<string>>();
  readonly #producer: Producer;
  #transactional: Producer | null = null;
  #openWrites: Write[] | null = null;
  readonly #committedGroups: string[] = [];
  #count = 0;

  constructor(nodes: CombinedNodes) {
    this.#nodes = nodes;
    this.#producer = this.#newProducer({});
  }

  async createTopics(isCached: boolean): Promise<void> {
    const { world, random } = this.#nodes;
    const { cluster } = world.broker(1);
    const configOf = (config: Record<string, string>) =>
      new Map(
        Object.entries({
          ...config,
          ...isCached && { "write.caching": "true" },
        }),
      );
    for (const [name, config] of Object.entries(TOPICS)) {
      const replicas = [...new Set([random.pick(world.ids), ...world.ids])];
      const assignments = new Map([[0, replicas]]);
      await cluster.createTopic({
        name,
        assignments,
        config: configOf(config),
      });
      this.#expected.set(name, new Map());
    }
    await cluster.setTopicConfig(OFFSETS_TOPIC, configOf(COMPACTED));
    await cluster.createTopic({
      name: UNREPLICATED,
      assignments: new Map(world.ids.map((id) => [id - 1, [id]])),
    });
    for (const id of world.ids) this.#unreplicated.set(id, new Set());
    await this.#nodes.settle();
  }

  /** Writes to every replicated topic. Retries through any fault. */
  async write(): Promise<void> {
    await Promise.all([this.writePlain(), this.writeTransactional()]);
  }

  /** Writes outside a transaction. */
  async writePlain(): Promise<void> {
    this.#expect(await this.#send(this.#producer, "plain", "compacted"));
  }

  /** Ends the open transaction, and begins the next. */
  async writeTransactional(): Promise<void> {
    await this.endTransaction();
    await this.#beginTransaction();
  }

  /** Writes what needs all nodes to be healthy. */
  async writeDirectly(): Promise<void> {
    const { world, probe } = this.#nodes;
    for (const [id, values] of this.#unreplicated) {
      const value = `u${++this.#count}`;
      const client = await world.connect(id);
      const { errorCode } = await produceOne(
        client,
        UNREPLICATED,
        batchOf([value]),
        { partition: id - 1 },
      );
      client.io.close();
      if (errorCode === ErrorCode.NONE) values.add(value);
    }
    const group = `group-${++this.#count}.`;
    if (await probe.commitOffset(1, group)) this.#committedGroups.push(group);
  }

  /** Starts a new segment in the logs of all running nodes. */
  roll(): void {
    const { world } = this.#nodes;
    for (const id of world.nodes.keys()) {
      for (const log of world.broker(id).logDirs.logs()) {
        if (log.topic !== TOPIC) log.roll();
      }
    }
  }

  async endTransaction(): Promise<void> {
    if (this.#openWrites === null) return;
    if (this.#nodes.random.chance(0.5)) {
      await this.#transactional!.commitTransaction();
      this.#expect(this.#openWrites);
    } else await this.#transactional!.abortTransaction();
    this.#openWrites = null;
  }

  /** The transactional producer has crashed: its open transaction must never be visible. */
  abandonTransaction(): void {
    this.#transactional = this.#openWrites = null;
  }

  /** Checks every replica, so it does not matter which one leads. Call it without an open transaction. */
  async checkReplicas(): Promise<void> {
    const { world } = this.#nodes;
    const logsOf = (): PartitionLog[][] =>
      world.ids.map((id) => [...world.broker(id).logDirs.logs()]);
    await this.#nodes.until(() => {
      const log = logsOf().flat().find((each) =>
        each.lastStableOffset < each.logEndOffset
      );
      return log === undefined ? null : `${log.name} has unstable records`;
    });
    const internal = new Map<string, Values>();
    for (const [index, logs] of logsOf().entries()) {
      for (const log of logs) {
        const where = `${log.name} on node ${world.ids[index]}`;
        if (!isInternalTopic(log.topic) && !this.#expected.has(log.topic)) {
          continue;
        }
        const found = committedValues(log);
        const expected = this.#expected.get(log.topic) ??
          internal.get(log.name) ?? found;
        internal.set(log.name, expected);
        for (const key of new Set([...expected.keys(), ...found.keys()])) {
          check(
            found.get(key) === expected.get(key),
            `${where} has ${found.get(key)} for key ${key}, not ${
              expected.get(key)
            }`,
          );
        }
        if (log.topic !== OFFSETS_TOPIC) continue;
        const keys = [...found.keys()].join();
        const lost = this.#committedGroups.filter((id) => !keys.includes(id));
        check(lost.length === 0, `${where} has lost the offsets of ${lost}`);
      }
    }
  }

  /** Returns and forgets the acknowledged values that a node's unreplicated partition has lost. */
  takeLost(id: number): string[] {
    const log = this.#nodes.world.broker(id).logDirs.log(UNREPLICATED, id - 1)!;
    const found = new Set(committedValues(log).values());
    const lost = this.#unreplicated.get(id)!.difference(found);
    this.#unreplicated.set(id, found);
    return [...lost];
  }

  async #beginTransaction(): Promise<void> {
    if (this.#transactional === null) {
      this.#transactional = this.#newProducer({
        "transactional.id": "writer",
        "transaction.timeout.ms": "900000",
      });
      await this.#transactional.initTransactions();
    }
    this.#transactional.beginTransaction();
    this.#openWrites = await this.#send(
      this.#transactional,
      "transactional",
      "transactional-compacted",
    );
  }

  async #send(
    producer: Producer,
    plain: Topic,
    compacted: Topic,
  ): Promise<Write[]> {
    const { random } = this.#nodes;
    const value = `w${++this.#count}`;
    const writes: Write[] = [
      [plain, value, value],
      [compacted, value, value],
      [compacted, `k${random.below(KEY_COUNT)}`, value],
      [compacted, `k${random.below(KEY_COUNT)}`, null],
    ];
    await Promise.all(
      writes.map(([topic, key, value]) =>
        producer.send({ topic, partition: 0, key, value })
      ),
    );
    return writes;
  }

  #expect(writes: readonly Write[]): void {
    for (const [topic, key, value] of writes) {
      if (value === null) this.#expected.get(topic)!.delete(key);
      else this.#expected.get(topic)!.set(key, value);
    }
  }

  #newProducer(settings: Record<string, string>): Producer {
    const { host, ids } = this.#nodes.world;
    return createProducer(host, {
      "bootstrap.servers": ids.map((id) => `n${id}:9092`).join(),
      "acks": "all",
      "request.timeout.ms": "2000",
      "socket.connection.setup.timeout.ms": "1000",
      ...settings,
    });
  }
}
