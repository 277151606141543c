// The applications that migrate: a Connect sink, a Streams application and a share group.
// Orders and jobs count up from 1, so each must see every number once, in any cluster.

import { deepEqual, ok } from "node:assert/strict";
import { eventually } from "../../../core/testing/wait_until.ts";
import { freePort } from "../../harness/brokers/single_broker.ts";
import { SMALL_JVM, toolArgs } from "../../harness/java/apache_kafka.ts";
import { ManagedProcess } from "../../harness/process.ts";
import { writeProperties } from "../../harness/properties.ts";
import { withProgram } from "../suite/java_program.ts";
import type { MigrationSite } from "./site.ts";

export const WAIT = { timeoutMs: 240_000, intervalMs: 2000 };
const BATCH_SIZE = 50;

/** The numbers after `last`, up to `end`. */
function numbers(last: number, end: number): number[] {
  return Array.from({ length: end - last }, (_, index) => last + index + 1);
}

function sorted(lines: readonly string[]): number[] {
  return lines.map(Number).sort((a, b) => a - b);
}

export class Shop {
  readonly #restUrl = `http://127.0.0.1:${freePort()}`;
  #process: ManagedProcess | undefined;
  #producedCount = 0;
  #takenCount = 0;

  constructor(readonly work: string) {}

  async start(site: MigrationSite): Promise<void> {
    const folder = await Deno.makeTempDir({ dir: this.work });
    const files = [
      `${folder}/streams.properties`,
      `${folder}/worker.properties`,
    ];
    writeProperties(files[0], {
      ...site.clientSettings("app"),
      "application.id": "shop.counter",
      "state.dir": `${folder}/state`,
      "processing.guarantee": "exactly_once_v2",
      "statestore.cache.max.bytes": 0,
      "consumer.session.timeout.ms": 10_000,
    });
    writeProperties(files[1], {
      ...site.clientSettings("app"),
      ...site.clientSettings("app", "consumer."),
      "group.id": "connect-cluster",
      "listeners": this.#restUrl,
      "plugin.discovery": "service_load",
      "scheduled.rebalance.max.delay.ms": 0,
      "key.converter": "org.apache.kafka.connect.storage.StringConverter",
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
      ...Object.fromEntries(["config", "offset", "status"].flatMap((name) => [
        [`${name}.storage.topic`, `connect-${name}`],
        [`${name}.storage.replication.factor`, 1],
      ])),
    });
    const services = `${folder}/META-INF/services`;
    await Deno.mkdir(services, { recursive: true });
    await Deno.writeTextFile(
      `${services}/org.apache.kafka.connect.sink.SinkConnector`,
      "Shop$FileSink\n",
    );
    const classPath = `${folder}:${await withProgram(
      site.tools.classPath,
      "Shop",
    )}`;
    const log = `${this.work}/shop.log`;
    this.#process = new ManagedProcess(
      ["java", ...SMALL_JVM, ...toolArgs(classPath, "Shop", files)],
      { out: log, err: log },
    );
  }

  /** Needed once: the connector's configuration moves with Connect's topics. */
  createSink(): Promise<void> {
    return eventually(async () => {
      const response = await fetch(
        `${this.#restUrl}/connectors/warehouse/config`,
        {
          method: "PUT",
          headers: { "content-type": "application/json" },
          body: JSON.stringify({
            "connector.class": "Shop$FileSink",
            "topics": "shop.orders",
            "file": `${this.work}/warehouse.txt`,
          }),
        },
      );
      ok(response.ok, await response.text());
    }, { ...WAIT, shouldGiveUp: () => this.#process!.hasEnded });
  }

  async stop(): Promise<void> {
    await this.#process?.end("SIGTERM", WAIT.timeoutMs);
  }

  async produce(site: MigrationSite): Promise<void> {
    const lines = numbers(
      this.#producedCount,
      this.#producedCount += BATCH_SIZE,
    ).map((each) => `${each}\t${each}\n`);
    for (const topic of ["shop.orders", "shop.jobs"]) {
      await site.run(
        "produce",
        `--topic ${topic} --reader-property parse.key=true`,
        "app",
        lines.join(""),
      );
    }
  }

  async expectEachOnce(site: MigrationSite): Promise<void> {
    const count = this.#producedCount,
      timeout = `--timeout-ms ${WAIT.timeoutMs}`;
    const jobs = await site.run(
      "shareConsume",
      `--topic shop.jobs --group shop.workers --max-messages ${
        count - this.#takenCount
      } ${timeout}`,
      "app",
    );
    deepEqual(sorted(jobs), numbers(this.#takenCount, count));
    this.#takenCount = count;
    await eventually(async () => {
      const text = await Deno.readTextFile(`${this.work}/warehouse.txt`);
      deepEqual(sorted(text.trim().split("\n")), numbers(0, count));
    }, WAIT);
    await this.#expectCounts(site, `--max-messages ${count} ${timeout}`);
  }

  /** An order that was counted twice shows only as a surplus at the end. */
  expectNoMoreCounts(site: MigrationSite): Promise<void> {
    return this.#expectCounts(site, "--timeout-ms 10000");
  }

  async #expectCounts(site: MigrationSite, limits: string): Promise<void> {
    const counts = await site.run(
      "consume",
      `--topic shop.counts --partition 0 --offset earliest --isolation-level read_committed ${limits}`,
    );
    deepEqual(counts.map(Number), numbers(0, this.#producedCount));
  }
}
