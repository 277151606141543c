// The clients of a simulated cluster: producers with acks=all, a consumer, and an admin
// client that concurrently creates, expands and deletes a topic.

import { createAdmin } from "../../../client/admin.ts";
import { createConsumer } from "../../../client/consumer.ts";
import { createProducer } from "../../../client/producer.ts";
import { type Host, sleep } from "../../../platform/host/host.ts";
import type { SimRandom } from "../../sim/random.ts";
import { check } from "../scenario.ts";

export interface ClientStage {
  readonly host: Host;
  readonly random: SimRandom;
  readonly bootstrap: string;
  readonly logger: (line: string) => void;
  /** Runs a check and records the first violation. */
  readonly judge: (act: () => void) => void;
  /** Whether a record is visible to consumers. */
  readonly isCommitted: (
    topic: string,
    partition: number,
    offset: number,
  ) => boolean;
}

const FOR_EVER_MS = "3600000";

/** Client settings that keep a client retrying through any cluster fault. */
function patient({ bootstrap }: ClientStage): Record<string, string> {
  return {
    "bootstrap.servers": bootstrap,
    "request.timeout.ms": "2000",
    "reconnect.backoff.max.ms": "300",
    "retry.backoff.max.ms": "300",
    "socket.connection.setup.timeout.ms": "1000",
    "metadata.max.age.ms": "5000",
  };
}

/** Sends numbered records, and remembers what was acknowledged. */
export class ClusterWriter {
  readonly name: string;
  readonly isIdempotent: boolean;
  /** The acknowledged offset of each value, by partition. */
  readonly acknowledged: Map<string, number>[] = [];
  readonly sent: string[][] = [];
  readonly #stage: ClientStage;
  readonly #topic: string;
  #isOver = false;

  constructor(
    stage: ClientStage,
    { name, topic, partitionCount, isIdempotent }: {
      readonly name: string;
      readonly topic: string;
      readonly partitionCount: number;
      readonly isIdempotent: boolean;
    },
  ) {
    this.#stage = stage;
    this.name = name;
    this.#topic = topic;
    this.isIdempotent = isIdempotent;
    for (let i = 0; i < partitionCount; i++) {
      this.acknowledged.push(new Map());
      this.sent.push([]);
    }
  }

  get acknowledgedCount(): number {
    return this.acknowledged.reduce((sum, { size }) => sum + size, 0);
  }

  /** Stops sending; `run` ends once everything is acknowledged. */
  end(): void {
    this.#isOver = true;
  }

  async run(paceMs: number): Promise<void> {
    const { host, random } = this.#stage;
    const producer = createProducer(host, {
      ...patient(this.#stage),
      "acks": "all",
      "enable.idempotence": String(this.isIdempotent),
      "linger.ms": String(random.pick([0, 0, 20])),
      "batch.size": "500",
      "delivery.timeout.ms": FOR_EVER_MS,
      "max.block.ms": FOR_EVER_MS,
    });
    for (let i = 0; !this.#isOver; i++) {
      const partition = random.below(this.sent.length);
      const value = `${this.name}.${i}`;
      this.sent[partition].push(value);
      producer.send({ topic: this.#topic, partition, value }).then(
        ({ offset }) => this.#acknowledge(partition, offset, value),
        (error) =>
          this.#stage.judge(() => {
            throw error;
          }),
      );
      await sleep(host.clock, random.between(0, 2 * paceMs));
    }
    await producer.flush();
    await producer.close();
  }

  #acknowledge(partition: number, offset: number, value: string): void {
    const { judge, isCommitted } = this.#stage;
    judge(() =>
      check(
        isCommitted(this.#topic, partition, offset),
        `${value} is acknowledged at ${offset} of ${this.#topic}-${partition}, which is not on all replicas`,
      )
    );
    this.acknowledged[partition].set(value, offset);
  }
}

/** Reads everything from the beginning. */
export class ClusterReader {
  /** By partition and offset. */
  readonly values: string[][] = [];
  readonly #stage: ClientStage;
  readonly #topic: string;
  #isOver = false;

  constructor(stage: ClientStage, topic: string, partitionCount: number) {
    this.#stage = stage;
    this.#topic = topic;
    for (let i = 0; i < partitionCount; i++) this.values.push([]);
  }

  end(): void {
    this.#isOver = true;
  }

  async run(): Promise<void> {
    const { host, judge } = this.#stage;
    const consumer = createConsumer(host, {
      ...patient(this.#stage),
      "auto.offset.reset": "none",
      "default.api.timeout.ms": FOR_EVER_MS,
      "fetch.max.wait.ms": "300",
    });
    consumer.assign(
      this.values.map((_, partition) => ({ topic: this.#topic, partition })),
    );
    for (const partition of this.values.keys()) {
      consumer.seek({ topic: this.#topic, partition }, 0);
    }
    while (!this.#isOver) {
      for (const { partition, records } of await consumer.poll(500)) {
        const values = this.values[partition];
        for (const { offset, value } of records) {
          judge(() =>
            check(
              offset === values.length,
              `The reader of ${this.#topic}-${partition} is given ${offset} after ${
                values.length - 1
              }`,
            )
          );
          values.push(new TextDecoder().decode(value!));
        }
      }
    }
    consumer.close();
  }
}

/** Creates, expands and deletes topics, one after another. */
export class ClusterOperator {
  readonly #stage: ClientStage;
  readonly #replicationFactor: number;
  #isOver = false;
  /** The number of successful changes. */
  changeCount = 0;

  constructor(
    stage: ClientStage,
    replicationFactor: number,
    private readonly topic: string,
  ) {
    this.#stage = stage;
    this.#replicationFactor = replicationFactor;
  }

  end(): void {
    this.#isOver = true;
  }

  async run(paceMs: number): Promise<void> {
    const { host, random } = this.#stage;
    const admin = createAdmin(host, patient(this.#stage));
    const limits = { timeoutMs: 3000 };
    const name = this.topic;
    while (!this.#isOver) {
      await sleep(host.clock, random.between(0, 2 * paceMs));
      const what = random.next();
      try {
        const [{ error }] = what < 0.4
          ? await admin.createTopics([{
            name,
            partitionCount: 1 + random.below(2),
            replicationFactor: this.#replicationFactor,
          }], limits)
          : what < 0.7
          ? await admin.createPartitions([{
            name,
            partitionCount: 3 + random.below(2),
          }], limits)
          : await admin.deleteTopics([name], limits);
        if (error === null) this.changeCount++;
      } catch {
        // The cluster is unreachable, or did not respond in time.
      }
    }
    admin.close();
  }
}
