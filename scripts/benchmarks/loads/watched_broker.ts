// A broker with 2,000 partitions and 1,000 groups, its load, and its monitoring tools.

import { freePorts } from "../../../core/testing/free_ports.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import { startKq, stopCleanly } from "../../harness/brokers/single_broker.ts";
import { kafkaClassPath, toolArgs } from "../../harness/java/apache_kafka.ts";
import { cpuSeconds, timed } from "../../harness/probe.ts";
import { ManagedProcess } from "../../harness/process.ts";
import { ask, checkResponse, encodeProduce } from "./fsync_load.ts";
import { fill, PARTITIONS, TOPICS } from "./large_broker.ts";

const CONNECTIONS = 8;
/** Long enough for one poll by each monitoring tool. */
export const TURN_MS = 5000;

const frames = TOPICS.flatMap((topic) =>
  PARTITIONS.map((index) => encodeProduce(topic, index, 100))
);

export interface WatchedBroker {
  readonly pid: number;
  readonly port: number;
  readonly url: string;
  readonly jmx: ManagedProcess;
}

/** What one broker did in a turn. */
interface Served {
  /** The latencies of all requests, ascending. */
  readonly waitsMs: Float32Array;
  readonly cpuSeconds: number;
}

export async function startWatched(
  kq: string,
  ending: AsyncDisposableStack,
): Promise<WatchedBroker> {
  const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
  ending.defer(() => Deno.remove(work, { recursive: true }));
  const port = freePorts(3);
  const url = `http://127.0.0.1:${port + 1}`;
  const keys = { "http.listeners": url, "jmx.port": `${port + 2}` };
  const broker = ending.adopt(
    await startKq({
      command: kq,
      port,
      directory: `${work}/data`,
      settings: keys,
    }),
    stopCleanly,
  );
  await fill(port);
  const jmx = ending.adopt(
    await startJmxTool(port + 2, `${work}/jmx`),
    async (tool) => void await tool.end("SIGKILL"),
  );
  return { pid: broker.process.pid, port, url, jmx };
}

/**
 * One turn of single records to all partitions, as fast as they are acknowledged; each
 * broker gets the same load.
 */
export async function load(
  brokers: readonly WatchedBroker[],
): Promise<Served[]> {
  const waits = brokers.map(() => new Float32Array(2e6));
  const before = brokers.map(({ pid }) => cpuSeconds(pid));
  let count = 0;
  const endMs = performance.now() + TURN_MS;
  await Promise.all(Array.from({ length: CONNECTIONS }, async () => {
    const connections = await Promise.all(
      brokers.map(({ port }) => Deno.connect({ hostname: "127.0.0.1", port })),
    );
    for (const each of connections) each.setNoDelay(true);
    const buffer = new Uint8Array(1024);
    while (performance.now() < endMs) {
      const index = count++;
      for (const [at, connection] of connections.entries()) {
        const startMs = performance.now();
        checkResponse(
          await ask(connection, frames[index % frames.length], buffer),
        );
        waits[at][index] = performance.now() - startMs;
      }
    }
    for (const each of connections) each.close();
  }));
  return brokers.map(({ pid }, at) => ({
    cpuSeconds: cpuSeconds(pid) - before[at],
    waitsMs: waits[at].slice(0, count).sort(),
  }));
}

/** Has curl and Kafka's JmxTool poll once each, in a turn that begins now. */
export async function watch({ url, jmx }: WatchedBroker): Promise<void> {
  const scraped = timed("sh", [
    "-c",
    `sleep 1; curl -sf -o /dev/null ${url}/metrics`,
  ]);
  jmx.signal("SIGCONT");
  // Just before its next poll.
  await pause(TURN_MS - 100);
  jmx.signal("SIGSTOP");
  await scraped;
}

/** Reads all broker-level MBeans; it is suspended except during its turns. */
async function startJmxTool(
  port: number,
  out: string,
): Promise<ManagedProcess> {
  Deno.writeTextFileSync(out, "");
  const tool = new ManagedProcess([
    "java",
    "-XX:TieredStopAtLevel=1",
    ...toolArgs((await kafkaClassPath())!, "org.apache.kafka.tools.JmxTool", [
      `--jmx-url=service:jmx:rmi:///jndi/rmi://127.0.0.1:${port}/jmxrmi`,
      "--object-name=kafka.*:type=*,name=*",
      "--object-name=kafka.network:name=TotalTimeMs,*",
      `--reporting-interval=${TURN_MS}`,
    ]),
  ], { out, err: out });
  while (!/^\d+,/m.test(Deno.readTextFileSync(out))) {
    if (tool.hasEnded) throw new Error(Deno.readTextFileSync(out));
    await pause(100);
  }
  tool.signal("SIGSTOP");
  return tool;
}
