// Holds many unauthenticated connections to a broker while an authenticated client produces.
//
// The script starts its own broker, with a SASL_PLAINTEXT listener on loopback. The connections
// are idle for `--seconds`. Then each sends the first 8 kB of a 500 kB request, and they are held
// as long again. Meanwhile producers connect, authenticate and write a record, one after another.
//
// It fails if a write fails, if the broker does not hold all connections at once, or if its peak
// RSS exceeds 512 MB. Where the script can create a cgroup, the kernel also enforces that limit.
// It needs Linux, and a hard limit on open files above the number of connections.
//
// usage: scripts/deno run -A scripts/kills/unauthenticated_connections.ts --connections 10000 --seconds 15

import { ok } from "node:assert/strict";
import { createProducer } from "../../core/client/producer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { startKq } from "../harness/brokers/single_broker.ts";
import { memoryLimit } from "../harness/environment/memory_limit.ts";
import { memoryMb } from "../harness/probe.ts";
import { numberFlags } from "./flags.ts";

const LIMIT_MB = 512;
const REQUEST_BYTES = 500_000;
const SENT_BYTES = 8_000;
/** Below the listen backlog, so that no connection waits for a retransmission. */
const BATCH_SIZE = 40;
const TIMEOUT_MS = 120_000;
const MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";

const flags = numberFlags(Deno.args, { connections: 10_000, seconds: 15 });
const host = denoHost();
const password = crypto.randomUUID();
const port = freePorts(2);
const saslPort = port + 1;
const connections: Deno.TcpConn[] = [];

/** Connects, authenticates and writes one record. */
async function produce(): Promise<void> {
  const producer = createProducer(host, {
    "bootstrap.servers": `127.0.0.1:${saslPort}`,
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.jaas.config":
      `${MODULE} required username="alice" password="${password}";`,
  });
  try {
    await producer.send({ topic: "orders", value: "two apples" });
  } finally {
    await producer.close({ timeoutMs: 0 });
  }
}

/** Produces until `phase` ends, and prints the result. */
async function produceDuring(
  name: string,
  pid: number,
  phase: () => Promise<void>,
): Promise<void> {
  let isRunning = true;
  let [count, slowestMs] = [0, 0];
  const producing = async () => {
    for (; isRunning; count++) {
      const startMs = performance.now();
      await produce();
      slowestMs = Math.max(slowestMs, performance.now() - startMs);
      await sleep(host.clock, 200);
    }
  };
  await Promise.all([producing(), phase().finally(() => isRunning = false)]);
  console.log(
    `${name}: ${count} authenticated writes, slowest ${
      slowestMs.toFixed(0)
    } ms; ` +
      `peak RSS ${memoryMb(pid, "VmHWM").toFixed(0)} MB`,
  );
}

async function holdIdle(pid: number): Promise<void> {
  const openFiles = () => [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
  const deadlineMs = performance.now() + TIMEOUT_MS;
  while (connections.length < flags.connections) {
    ok(performance.now() < deadlineMs, `only ${connections.length} connected`);
    const length = Math.min(BATCH_SIZE, flags.connections - connections.length);
    connections.push(
      ...await Promise.all(Array.from(
        { length },
        () => Deno.connect({ hostname: "127.0.0.1", port: saslPort }),
      )),
    );
  }
  await waitUntil(
    () => openFiles() > flags.connections,
    "the broker to hold all connections",
    { timeoutMs: TIMEOUT_MS, intervalMs: 500 },
  );
  await sleep(host.clock, flags.seconds * 1000);
}

async function holdPartialRequests(): Promise<void> {
  const start = new Uint8Array(SENT_BYTES);
  new DataView(start.buffer).setInt32(0, REQUEST_BYTES);
  // The broker may have closed some already.
  await Promise.allSettled(connections.map((each) => each.write(start)));
  await sleep(host.clock, flags.seconds * 1000);
}

const work = await Deno.makeTempDir({ prefix: "kq-unauthenticated-" });
try {
  using limit = memoryLimit(LIMIT_MB);
  const broker = await startKq({
    command: limit?.wrap(Deno.env.get("KQ") ?? "scripts/kq", `${work}/limited`),
    work,
    port,
    settings: {
      // The harness probes the first listener.
      "listeners":
        `PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${saslPort}`,
      "sasl.enabled.mechanisms": "PLAIN",
      "listener.name.sasl_plaintext.plain.sasl.jaas.config":
        `${MODULE} required user_alice="${password}";`,
    },
  });
  try {
    const { pid } = broker.process;
    await produce();
    console.log(`before: peak RSS ${memoryMb(pid, "VmHWM").toFixed(0)} MB`);
    await produceDuring(
      `${flags.connections} idle connections`,
      pid,
      () => holdIdle(pid),
    );
    await produceDuring("partial requests", pid, holdPartialRequests);
    ok(memoryMb(pid, "VmHWM") <= LIMIT_MB, `peak RSS exceeds ${LIMIT_MB} MB`);
    console.log(
      limit === null
        ? `passed: peak RSS is within ${LIMIT_MB} MB (no cgroup limit)`
        : `passed under a cgroup limit of ${LIMIT_MB} MB: peak ${
          limit.peakMb().toFixed(0)
        } MB`,
    );
  } finally {
    for (const connection of connections) connection.close();
    await broker.stop();
  }
} finally {
  await Deno.remove(work, { recursive: true });
}
