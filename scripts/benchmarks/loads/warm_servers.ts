// Starts kq, Apache Kafka 4.4 and the floor for the load generator, and warms them up.

import {
  identity,
  testAuthority,
} from "../../../core/testing/fixtures/certificates.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { BrokerCluster } from "../../harness/brokers/broker_cluster.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import { startKq } from "../../harness/brokers/single_broker.ts";
import { ManagedProcess } from "../../harness/process.ts";
import type { LoadGenerator, LoadResult, Target } from "./load_generator.ts";

/** As in Kafka's start script. */
const JVM_FLAGS = [
  "-Xmx1g",
  "-Xms1g",
  "-XX:+UseG1GC",
  "-XX:MaxGCPauseMillis=20",
  "-XX:InitiatingHeapOccupancyPercent=35",
  "-XX:MaxInlineLevel=15",
];
/** Deleted topics must free their space at once, on both brokers. */
const SETTINGS = {
  "log.segment.delete.delay.ms": "0",
  "auto.create.topics.enable": "false",
};
const KQ_SETTINGS = {
  ...SETTINGS,
  "log.trash.retention.ms": "0",
  ...Object.fromEntries(
    (Deno.env.get("KQ_BENCH_SETTINGS")?.split(" ") ?? [])
      .map((setting) => setting.split("=")),
  ),
};

const WARM_SECONDS_MAX = Number(Deno.env.get("KQ_BENCH_WARM_SECONDS") ?? 90);
/** A rate has stopped rising when this many windows in a row gained less than 3 %. */
const FLAT_WINDOWS = 4;

interface ServerOptions {
  /** kq's executables. Each gets its own brokers. */
  readonly builds: readonly string[];
  /** Whether Apache Kafka and the floor run too. */
  readonly hasKafka: boolean;
  readonly directory: string;
  readonly generator: LoadGenerator;
  /** Stops the servers when it is disposed. */
  readonly stack: AsyncDisposableStack;
}

/** One broker of each kind, with a TLS listener, and the floor. */
export async function startSingleBrokers(
  { builds, hasKafka, directory, generator, stack }: ServerOptions,
): Promise<Target[]> {
  const keys = identity(testAuthority(), "server", { hosts: ["127.0.0.1"] });
  await Deno.writeTextFile(
    `${directory}/server.pem`,
    keys.privateKey + keys.chain,
  );
  const listening = (port: number, ...more: string[]) => {
    const listeners = [
      `PLAINTEXT://127.0.0.1:${port}`,
      `SSL://127.0.0.1:${port + 1}`,
    ];
    return {
      "listeners": [...listeners, ...more].join(","),
      "advertised.listeners": listeners.join(","),
      "listener.security.protocol.map":
        "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": `${directory}/server.pem`,
    };
  };
  const targets: Target[] = [];
  for (const [index, command] of builds.entries()) {
    const [port, work] = [freePorts(2), `${directory}/build-${index}`];
    await Deno.mkdir(work);
    const { process, dataDirectory } = await startKq({
      command,
      work,
      port,
      settings: { ...KQ_SETTINGS, ...listening(port) },
    });
    stack.defer(async () => void await process.end("SIGKILL"));
    targets.push({ name: "kq", port, pids: [process.pid], dataDirectory });
  }
  if (!hasKafka) return targets;
  const kafka = stack.use(
    await KraftCluster.start({
      directory: `${directory}/kafka`,
      jvmFlags: JVM_FLAGS,
      settings: (node) => ({
        ...SETTINGS,
        ...listening(
          node.port,
          `CONTROLLER://127.0.0.1:${node.controllerPort}`,
        ),
      }),
    }),
  );
  const port = freePorts();
  const floor = new ManagedProcess([
    generator.program,
    "floor",
    `${port}`,
    "-",
    `file=${directory}/floor.log`,
  ], null);
  stack.defer(async () => void await floor.end("SIGKILL"));
  return [...targets, kafkaTarget(kafka), {
    name: "floor",
    port,
    pids: [floor.pid],
    dataDirectory: directory,
  }];
}

/** Writes a script that runs an executable on the first core. @returns Its path. */
export async function onOneCore(
  executable: string,
  directory: string,
): Promise<string> {
  const path = `${directory}/one-core`;
  const quoted = `'${executable.replaceAll("'", "'\\''")}'`;
  await Deno.writeTextFile(path, `#!/bin/sh\nexec taskset 1 ${quoted} "$@"\n`, {
    mode: 0o755,
  });
  return path;
}

/** Three brokers of each kind. The load goes to broker 1. */
export async function startClusters(
  { builds, hasKafka, directory, stack }: ServerOptions,
): Promise<Target[]> {
  const targets: Target[] = [];
  for (const [index, kq] of builds.entries()) {
    const dataDirectory = `${directory}/cluster-${index}`;
    await Deno.mkdir(dataDirectory);
    const cluster = new BrokerCluster({
      name: "kq",
      kq,
      directory: dataDirectory,
      classPath: "",
      settings: KQ_SETTINGS,
    });
    stack.defer(() => cluster.end());
    await cluster.start();
    const { brokers } = cluster;
    targets.push({
      name: "kq",
      port: brokers[0].port,
      pids: brokers.map(({ pid }) => pid),
      dataDirectory,
    });
  }
  if (!hasKafka) return targets;
  const kafka = stack.use(
    await KraftCluster.start({
      directory: `${directory}/kafka-cluster`,
      nodes: 3,
      jvmFlags: JVM_FLAGS,
      settings: SETTINGS,
    }),
  );
  return [...targets, kafkaTarget(kafka)];
}

function kafkaTarget(cluster: KraftCluster): Target {
  const [{ port, dataDirectory }] = cluster.nodes;
  return {
    name: "kafka",
    port,
    dataDirectory,
    pids: cluster.nodes.map(({ id }) => cluster.process(id).pid),
  };
}

/** Repeats a load until its rate stops rising. @returns A sentence for the report. */
export async function warmUp(
  target: Target,
  load: (seconds: number) => Promise<LoadResult>,
): Promise<string> {
  const windowSeconds = target.name === "kafka" ? 6 : 1;
  const rates: number[] = [];
  let flatCount = 0;
  while (
    flatCount < FLAT_WINDOWS && rates.length * windowSeconds < WARM_SECONDS_MAX
  ) {
    const { requests, seconds } = await load(windowSeconds);
    const rate = Math.round(requests / seconds);
    flatCount = rate > 1.03 * Math.max(0, ...rates) ? 0 : flatCount + 1;
    rates.push(rate);
  }
  const verdict = flatCount < FLAT_WINDOWS
    ? " **The rate was still rising.**"
    : "";
  return `Warm-up of ${target.name}: ${rates.length * windowSeconds} s, from ${
    rates[0]
  } to ${rates.at(-1)} requests/s.${verdict}`;
}
