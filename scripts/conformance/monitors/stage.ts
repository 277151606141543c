// The target of the tools: a kq coordinator and broker that have done some work, and the
// processes beside them.

import { ok } from "node:assert/strict";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { samplesOf } from "../../../core/testing/fixtures/samples.ts";
import { eventually } from "../../../core/testing/wait_until.ts";
import { toolArgs } from "../../harness/java/apache_kafka.ts";
import { timed, untilMetadata } from "../../harness/probe.ts";
import { ManagedProcess } from "../../harness/process.ts";
import { UnavailableError } from "../../harness/unavailable.ts";

export const KQ = Deno.env.get("KQ") ?? "scripts/kq";
export const RECORD_COUNT = 30;
const ODD_NAME = '<b>"x",y=*\\ ü😀';

const PATIENCE_MS = 120_000;

/** May return a note about its success. */
export type Check = (stage: Stage) => Promise<string | void>;

export const newPorts = () => ({
  port: freePorts(),
  http: freePorts(),
  jmx: freePorts(),
});

/**
 * A kq coordinator and broker that have done some work, for running monitoring tools
 * against.
 */
export class Stage {
  readonly folder = Deno.makeTempDirSync({ prefix: "kq-monitoring-" });
  readonly coordinator = newPorts();
  readonly broker = newPorts();
  readonly bootstrap = `127.0.0.1:${this.broker.port}`;
  readonly #processes: ManagedProcess[] = [];

  async open(): Promise<void> {
    const { coordinator, broker } = this;
    this.start("coordinator", [
      KQ,
      "coordinator",
      "start",
      this.coordinatorFile("info"),
    ]);
    await this.startBroker("broker", broker.port, [`JMX_PORT=${broker.jmx}`], {
      "zookeeper.connect": `127.0.0.1:${coordinator.port}`,
      "http.listeners": `127.0.0.1:${broker.http}`,
      "log.format": "json",
    });
    await work(this.bootstrap);
  }

  coordinatorFile(level: string): string {
    const { port, http, jmx } = this.coordinator;
    return this.file("zoo.cfg", [
      `dataDir=${this.folder}/coordinator`,
      `clientPort=${port}`,
      "clientPortAddress=127.0.0.1",
      "admin.enableServer=false",
      "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
      "metricsProvider.httpHost=127.0.0.1",
      `metricsProvider.httpPort=${http}`,
      `jmx.port=${jmx}`,
      "log.format=json",
      `log.level=${level}`,
    ]);
  }

  async startBroker(
    name: string,
    port: number,
    variables: string[],
    keys: Record<string, string | number>,
  ) {
    const started = this.start(name, [
      "env",
      ...variables,
      KQ,
      "broker",
      "start",
      this.brokerFile(name, port, keys),
    ]);
    await untilMetadata(port, performance.now(), PATIENCE_MS);
    return started;
  }

  brokerFile(
    name: string,
    port: number,
    keys: Record<string, string | number>,
  ): string {
    const all = {
      "broker.id": 1,
      "listeners": `PLAINTEXT://127.0.0.1:${port}`,
      "log.dirs": `${this.folder}/${name}`,
      "offsets.topic.num.partitions": 2,
      "offsets.topic.replication.factor": 1,
      "group.initial.rebalance.delay.ms": 0,
      ...keys,
    };
    return this.file(
      `${name}.properties`,
      Object.entries(all).map((pair) => pair.join("=")),
    );
  }

  /** The process ends with its `await using`, or with the stage. */
  start(name: string, command: readonly string[]): AsyncDisposable {
    const log = this.file(`${name}.log`, []);
    const process = new ManagedProcess(command, { out: log, err: log });
    this.#processes.push(process);
    return {
      [Symbol.asyncDispose]: async () => void await process.end("SIGKILL"),
    };
  }

  /** The complete JSON lines that a server has printed. */
  lines(name: string): Record<string, unknown>[] {
    return Deno.readTextFileSync(`${this.folder}/${name}.log`).split("\n")
      .slice(0, -1).map((line) => JSON.parse(line));
  }

  file(name: string, lines: readonly string[]): string {
    const path = `${this.folder}/${name}`;
    Deno.writeTextFileSync(path, lines.join("\n"));
    return path;
  }

  async close(): Promise<void> {
    for (const process of this.#processes) await process.end("SIGKILL");
  }
}

/** A topic of two partitions, records from a client with a quota, and a group that has read ten. */
export async function work(bootstrap: string): Promise<void> {
  const script = `set -e; kq() { "$0" "$@" -b ${bootstrap}; }
    kq topic create orders --partitions 2 --config flush.messages=1
    kq quota set --client "$1" produce=100MB/s consume=100MB/s requests=900
    seq ${RECORD_COUNT} | kq produce orders --partition 0 -X "client.id=$1"
    kq consume orders --group "$1" --from-beginning -n 10 -X "client.id=$1"`;
  await output("sh", ["-c", script, KQ, ODD_NAME]);
}

export async function output(
  command: string,
  args: readonly string[],
): Promise<string> {
  return (await timed("timeout", [`${PATIENCE_MS / 1000}`, command, ...args]))
    .stdout;
}

/** The arguments after `java`. */
export function javaArgs(
  classPath: string | null,
  main: string,
  args: readonly (string | number)[],
): string[] {
  if (classPath === null) throw new UnavailableError("it takes Java and Maven");
  return [
    "-XX:TieredStopAtLevel=1",
    "-Dfile.encoding=UTF-8",
    "-Dstdout.encoding=UTF-8",
    ...toolArgs(classPath, main, args.map(String)),
  ];
}

export function metricsAt(port: number, query = ""): Promise<string> {
  return eventually(async () => {
    const response = await fetch(`http://127.0.0.1:${port}/metrics?${query}`);
    const text = await response.text();
    ok(response.ok, text);
    return text;
  });
}

export async function samplesAt(
  port: number,
  query = "",
): Promise<Map<string, number>> {
  return samplesOf(await metricsAt(port, query));
}
