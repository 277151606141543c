// Starts kq, Apache Kafka 4.4 and the floor for the benchmarks.

import { portOf } from "../../../core/platform/config/broker/machine_brokers.ts";
import {
  identity,
  testAuthority,
} from "../../../core/testing/fixtures/certificates.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { pause, waitUntil } from "../../../core/testing/wait_until.ts";
import { startThreeBrokers } from "../../harness/brokers/cluster_presets.ts";
import {
  KraftCluster,
  type KraftNode,
} from "../../harness/brokers/kraft_cluster.ts";
import { machinePids, signalMachine } from "../../harness/brokers/machine.ts";
import { startKq } from "../../harness/brokers/single_broker.ts";
import {
  cpuSeconds,
  memoryMb,
  respondsToMetadata,
} from "../../harness/probe.ts";
import { ManagedProcess } from "../../harness/process.ts";
import type { LoadGenerator, Target } from "./load_generator.ts";
import { createSecurity } from "./security.ts";

/** As in Kafka's start script. */
export const JVM_FLAGS: readonly string[] = [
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

/** A server is quiet when it has used less than a quarter of a core for this long. */
const QUIET_MS = 200;
const QUIET_WINDOWS_MAX = 8;

/** Combined nodes, for a client that finds the leaders itself. */
export interface NodesTarget extends Target {
  readonly bootstrap: string;
  /** Set if the nodes are secured. */
  readonly caFile?: string;
}

/** How kq's nodes differ from the default. */
export interface NodeSetup {
  /** With TLS, SCRAM and ACLs. */
  readonly isSecured?: boolean;
  readonly env?: Record<string, string>;
  /** Default: 3. */
  readonly nodeCount?: number;
  /** Log directories of each broker. */
  readonly directoryCount?: number;
  /** `brokers.per.machine`. */
  readonly brokerCount?: number;
}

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

/**
 * One broker of each kind, with a TLS listener, and the floor.
 *
 * @param machineBrokerCount Above 1, adds a machine with that many brokers of the first executable.
 */
export async function startSingleBrokers(
  { builds, hasKafka, directory, generator, stack }: ServerOptions,
  machineBrokerCount = 1,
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
    const pids = [process.pid];
    targets.push({ name: "kq", label: command, port, pids, dataDirectory });
  }
  const withTls = ({ port, controllerPort }: KraftNode) =>
    listening(port, `CONTROLLER://127.0.0.1:${controllerPort}`);
  if (machineBrokerCount > 1) {
    const machine = stack.use(
      new KraftCluster({
        directory: `${directory}/machine`,
        kq: builds[0],
        brokersPerMachine: machineBrokerCount,
        settings: (node) => ({ ...KQ_SETTINGS, ...withTls(node) }),
      }),
    );
    await startMachines(machine, machineBrokerCount, stack);
    const label = `${builds[0]}, ${machineBrokerCount} brokers`;
    targets.push(nodesTarget(machine, "kq", label));
  }
  if (!hasKafka) return targets;
  const kafka = stack.use(
    await KraftCluster.start({
      directory: `${directory}/kafka`,
      jvmFlags: JVM_FLAGS,
      settings: (node) => ({ ...SETTINGS, ...withTls(node) }),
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
  return [...targets, nodesTarget(kafka, "kafka", "Kafka 4.4"), {
    name: "floor",
    label: "floor",
    port,
    pids: [floor.pid],
    dataDirectory: directory,
  }];
}

/** Writes a script that runs an executable through a command, such as `taskset 1`. @returns Its path. */
export function wrapped(
  command: string,
  executable: string,
  path: string,
): string {
  const quoted = `'${executable.replaceAll("'", "'\\''")}'`;
  Deno.writeTextFileSync(path, `#!/bin/sh\nexec ${command} ${quoted} "$@"\n`, {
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
    const cluster = await startThreeBrokers({
      name: "kq",
      kq,
      directory: dataDirectory,
      settings: KQ_SETTINGS,
    });
    stack.defer(() => cluster.end());
    const { brokers } = cluster;
    targets.push({
      name: "kq",
      label: kq,
      port: brokers[0].port,
      pids: brokers.map(({ pid }) => pid),
      dataDirectory,
    });
  }
  if (!hasKafka) return targets;
  return [...targets, await startKafkaNodes({ directory, stack })];
}

/** Three combined nodes of Apache Kafka, with two log directories each, as in the published deployments. */
export async function startKafkaNodes(
  { directory, stack }: Pick<ServerOptions, "directory" | "stack">,
  { isSecured }: Pick<NodeSetup, "isSecured"> = {},
): Promise<NodesTarget> {
  const own = await Deno.makeTempDir({ dir: directory });
  const security = isSecured ? createSecurity(own) : null;
  const cluster = stack.use(
    await KraftCluster.start({
      directory: own,
      formatArgs: security?.formatArgs,
      nodes: 3,
      jvmFlags: JVM_FLAGS,
      settings: (node) => ({
        ...SETTINGS,
        ...nodeSettings(node, 2),
        ...security?.settings(node),
      }),
    }),
  );
  return {
    ...nodesTarget(cluster, "kafka", "Kafka 4.4"),
    caFile: security?.caFile,
  };
}

/** Combined nodes of kq. */
export async function startKqNodes(
  { build, directory, stack }:
    & Pick<ServerOptions, "directory" | "stack">
    & { readonly build: string },
  { env, nodeCount = 3, directoryCount = 1, brokerCount, isSecured }:
    NodeSetup = {},
): Promise<NodesTarget> {
  const own = await Deno.makeTempDir({ dir: directory });
  const security = isSecured ? createSecurity(own) : null;
  const cluster = stack.use(
    new KraftCluster({
      directory: own,
      formatArgs: security?.formatArgs,
      isFormattedByKq: true,
      nodes: nodeCount,
      kq: build,
      kqEnv: env,
      brokersPerMachine: brokerCount,
      settings: (node) => ({
        ...KQ_SETTINGS,
        ...nodeSettings(node, directoryCount),
        ...nodeCount === 1 && { "min.insync.replicas": "1" },
        ...security?.settings(node),
      }),
    }),
  );
  if (security === null) await startMachines(cluster, brokerCount ?? 1, stack);
  else {
    await cluster.format();
    await cluster.startKq();
  }
  return { ...nodesTarget(cluster, "kq", build), caFile: security?.caFile };
}

function nodeSettings(
  { dataDirectory }: KraftNode,
  directoryCount: number,
): Record<string, string> {
  return {
    "log.dirs": Array.from(
      { length: directoryCount },
      (_, index) => `${dataDirectory}/${index}`,
    ).join(),
    "min.insync.replicas": "2",
    "offsets.topic.num.partitions": "3",
  };
}

/** Starts kq's nodes, and waits for all their brokers. */
async function startMachines(
  cluster: KraftCluster,
  brokerCount: number,
  stack: AsyncDisposableStack,
): Promise<void> {
  await cluster.startKq();
  stack.defer(() => {
    for (const { id } of cluster.nodes) {
      signalMachine(cluster.process(id), "SIGKILL");
    }
  });
  for (const node of cluster.nodes) {
    for (let index = 0; index < brokerCount; index++) {
      const port = portOf(node.port, index);
      await waitUntil(() => respondsToMetadata(port), `a broker on ${port}`);
    }
  }
}

function nodesTarget(
  cluster: KraftCluster,
  name: Target["name"],
  label: string,
): NodesTarget {
  const { nodes, bootstrap } = cluster;
  const [{ port, dataDirectory }] = nodes;
  const pids = nodes.flatMap(({ id }) => machinePids(cluster.process(id).pid));
  return { name, label, port, dataDirectory, bootstrap, pids };
}

/** The peak memory of the process that has used most. */
export function peakMb({ pids }: Target): number {
  return Math.max(...pids.map((pid) => memoryMb(pid, "VmHWM")));
}

/** The sum of the peak memory of all processes. */
export function totalPeakMb({ pids }: Target): number {
  return pids.reduce((sum, pid) => sum + memoryMb(pid, "VmHWM"), 0);
}

/** Waits a short time for background work, such as deleting a topic, that would disturb the next turn. */
export async function untilQuiet({ pids }: Target): Promise<void> {
  const cpuMs = () =>
    1000 * pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  for (let window = 0; window < QUIET_WINDOWS_MAX; window++) {
    const beforeMs = cpuMs();
    await pause(QUIET_MS);
    if (cpuMs() - beforeMs < QUIET_MS / 4) return;
  }
}
