// One cluster of a mirror's kill run. Mirrors reach it over a link that can be blocked:
// what they send meanwhile arrives when it is restored, even if they have died.

import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { type Admin, createAdmin } from "../../core/client/admin.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { HoldingProxy } from "../../core/testing/fakes/holding_proxy.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { BrokerProcess } from "../harness/brokers/broker_process.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";

const host = denoHost();
const LOOPBACK = "127.0.0.1";

export interface Stored {
  readonly offset: number;
  readonly value: string;
}

export class MirrorSite {
  brokers: readonly BrokerProcess[] = [];
  admin!: Admin;
  readonly #proxies: HoldingProxy[] = [];
  #cluster: BrokerCluster | null = null;
  #repairedMs = 0;

  constructor(readonly name: string) {}

  async start(directory: string, brokerCount: number): Promise<void> {
    const overrides = [
      `default.replication.factor=${brokerCount}`,
      "offsets.topic.num.partitions=3",
      "transaction.state.log.num.partitions=3",
      "group.initial.rebalance.delay.ms=0",
      "group.min.session.timeout.ms=1000",
    ];
    await Deno.mkdir(directory);
    if (brokerCount > 1) {
      this.#cluster = await BrokerCluster.start({
        directory,
        brokerCount,
        overrides,
        problem: console.error,
      });
    }
    this.brokers = this.#cluster?.brokers ??
      [new BrokerProcess(directory, overrides)];
    await Promise.all(this.brokers.map((broker) => broker.end("SIGTERM")));
    await Promise.all(
      this.brokers.map((broker) => this.#startBehindLine(broker)),
    );
    this.admin = createAdmin(host, this.client);
    while ((await this.admin.describeCluster()).nodes.length < brokerCount) {
      await pause(100);
    }
  }

  async #startBehindLine(broker: BrokerProcess): Promise<void> {
    const port = freePorts(2);
    this.#proxies.push(
      await HoldingProxy.start(host, {
        listen: { host: LOOPBACK, port },
        target: { host: LOOPBACK, port: port + 1 },
        holdMs: () => Math.max(0, this.#repairedMs - performance.now()),
      }),
    );
    broker.addListener({
      name: "FAR",
      address: `${LOOPBACK}:${port + 1}`,
      advertised: `${LOOPBACK}:${port}`,
    });
    await broker.start();
  }

  /** For clients at the site itself. */
  get client() {
    return {
      "bootstrap.servers": this.brokers.map(({ address }) => address).join(","),
    };
  }

  get farAddresses(): string {
    return this.#proxies.map(({ address }) => `${LOOPBACK}:${address.port}`)
      .join(",");
  }

  cut(forMs: number): void {
    this.#repairedMs = performance.now() + forMs;
  }

  /** All committed records, by an ordinary consumer. */
  async read(place: TopicPartition): Promise<Stored[]> {
    const consumer = createConsumer(host, {
      ...this.client,
      "isolation.level": "read_committed",
      "auto.offset.reset": "earliest",
    });
    try {
      const [{ value: end, error }] = await consumer.endOffsets([place]);
      if (error !== null) throw error;
      consumer.assign([place]);
      const stored = [];
      while (await consumer.position(place) < end!.offset) {
        for (const { records } of await consumer.poll(100)) {
          for (const { offset, value } of records) {
            stored.push({ offset, value: decodeUtf8(value!) });
          }
        }
      }
      return stored;
    } finally {
      consumer.close();
    }
  }

  async end(): Promise<void> {
    this.admin?.close();
    for (const proxy of this.#proxies) proxy.close();
    await Promise.all(this.brokers.map((broker) => broker.end("SIGKILL")));
    await this.#cluster?.end();
  }
}
