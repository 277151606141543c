// Bursts against secured nodes with default settings, each in a cgroup of its own. Where no cgroup can be created,
// the nodes get `memory.limit.bytes`. Linux only.
//
// Node 1 leads every partition, so it takes the whole load. The table has the highest peak RSS of any node, and the
// latency of another client in its own process. It exits with 1 if a request fails, a record is missing, a node
// ends, or a figure misses its bound. ONLY=REGEX selects loads by their titles.
//
// short: ONLY='256 MB' scripts/bench memory

import { equal, ok } from "node:assert/strict";
import { MIB, MINUTE_MS } from "../../core/platform/base/units.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { systemHost } from "../../core/platform/host/system_host.ts";
import type { TestClient } from "../../core/testing/fixtures/broker_fixture.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { memoryLimit } from "../harness/environment/memory_limit.ts";
import { denoCommand } from "../harness/kq_process.ts";
import { memoryMb } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";
import {
  connectAll,
  endOffset,
  fetchBacklog,
  produce,
  produceFrame,
  type Target,
} from "./loads/bursts.ts";
import { printHead, printRow } from "./report/table.ts";

const NODE_COUNT = 3;
const LIMIT_MB = 512;
const PEAK_MAX_MB = 450;
const P99_MAX_MS = 1000;
const KEPT_MAX_MB = 50;
const TOPIC = "burst";
const command = Deno.args[0] ?? "dist/kq";
const only = new RegExp(Deno.env.get("ONLY") ?? "");

type Load = readonly [
  title: string,
  clientCount: number,
  run: (clients: TestClient[]) => Promise<void>,
];

interface Site extends Target {
  readonly nodes: readonly ManagedProcess[];
}

function producing(
  count: number,
  sizeBytes: number,
  compression?: "lz4",
): Load[2] {
  return async (clients) => {
    const frame = produceFrame(TOPIC, sizeBytes, compression);
    const before = await endOffset(clients[0], TOPIC);
    await Promise.all(clients.map((client) => produce(client, frame, count)));
    equal(await endOffset(clients[0], TOPIC), before + clients.length * count);
  };
}

async function consuming(clients: TestClient[]): Promise<void> {
  await producing(50, 1e6)(clients.slice(0, 1));
  await fetchBacklog(clients, {
    topic: TOPIC,
    frozenCount: 100,
    durationMs: 10_000,
  });
}

async function startSite(
  stack: AsyncDisposableStack,
  limitMb: number,
): Promise<Site> {
  const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
  stack.defer(() => Deno.remove(work, { recursive: true }));
  const site = `${work}/site`;
  const kq = async (line: string, env = {}) => {
    const { exitCode, stderr } = await runCommand(line.split(" "), { env });
    equal(exitCode, 0, stderr);
  };
  const ports = Array.from({ length: NODE_COUNT }, () => freePorts(5));
  await kq(
    `cluster init ${
      ports.map((port) => `localhost:${port}`).join(" ")
    } --out ${site}`,
  );
  const nodes = ports.map((port) => {
    const limit = stack.use(memoryLimit(limitMb));
    const log = `${work}/${port}.log`;
    const node = new ManagedProcess([
      limit?.wrap(command, `${work}/limited-${port}`) ?? command,
      ...[
        "broker",
        "start",
        `${site}/nodes/localhost-${port}/server.properties`,
      ],
      ...limit ? [] : ["--override", `memory.limit.bytes=${limitMb * MIB}`],
    ], { out: log, err: log });
    stack.defer(async () => {
      if (node.hasEnded) console.error(`The node on port ${port} has ended`);
      await node.end("SIGKILL");
      const closed = /WARN Closed .*/.exec(Deno.readTextFileSync(log));
      if (closed !== null) console.error(closed[0]);
    });
    return node;
  });
  const env = { KQ_PROFILE_FILE: `${site}/admin.toml` };
  const wait = `wait cluster --brokers ${NODE_COUNT} --healthy --for 120s`;
  const replicas = ports.map((_, index) => index + 1).join(":");
  await kq(wait, env);
  for (const topic of [TOPIC, "neighbor"]) {
    await kq(
      `topic create ${topic} --replica-assignment ${replicas} --config max.message.bytes=${
        20 * MIB
      }`,
      env,
    );
  }
  await kq(wait, env);
  return { site, port: ports[0], nodes };
}

/** @returns The p99 latency of another client during the job, in ms. */
async function withNeighbor(
  { site, port }: Site,
  job: () => Promise<void>,
): Promise<number> {
  const out = await Deno.makeTempFile({ dir: site });
  const output = () => Deno.readTextFileSync(out);
  const neighbor = new ManagedProcess([
    ...denoCommand("scripts/benchmarks/loads/burst_neighbor.ts"),
    site,
    String(port),
  ], { out, err: out });
  try {
    await neighbor.waitUntilReady("the other client", () => output() !== "");
    await job();
  } finally {
    await neighbor.end("SIGTERM", MINUTE_MS);
  }
  equal(await neighbor.finished, 0, output());
  return Number(output().split("\n")[1]);
}

async function measure(site: Site, [title, clientCount, run]: Load) {
  // Resets the peak.
  for (const { pid } of site.nodes) {
    Deno.writeTextFileSync(`/proc/${pid}/clear_refs`, "5");
  }
  const clients = await connectAll(site, clientCount);
  let seconds = 0;
  const p99Ms = await withNeighbor(site, async () => {
    const beganMs = performance.now();
    await run(clients);
    seconds = (performance.now() - beganMs) / 1000;
  }).finally(() => clients.forEach(({ io }) => io.close()));
  ok(site.nodes.every((node) => !node.hasEnded), "A node has ended");
  const peakMb = Math.max(
    ...site.nodes.map(({ pid }) => memoryMb(pid, "VmHWM")),
  );
  if (peakMb >= PEAK_MAX_MB || p99Ms >= P99_MAX_MS) Deno.exitCode = 1;
  printRow(title, peakMb.toFixed(0), String(p99Ms), seconds.toFixed(1));
}

async function measureSite(limitMb: number, all: Load[]) {
  const loads = all.filter(([title]) => only.test(title));
  if (loads.length === 0) return;
  await using stack = new AsyncDisposableStack();
  const site = await startSite(stack, limitMb);
  const resident = () =>
    site.nodes.map(({ pid }) => Math.round(memoryMb(pid, "VmRSS")));
  // A node in use has started its threads.
  await withNeighbor(site, () => sleep(systemHost.clock, 3000));
  const before = resident();
  const hasShrunk = () =>
    resident().every((mb, index) => mb - before[index] <= KEPT_MAX_MB);
  for (const load of loads) {
    // A peak must not include what the previous load has left.
    for (let seconds = 0; seconds < 60 && !hasShrunk(); seconds++) {
      await sleep(systemHost.clock, 1000);
    }
    // A load that fails does not cost the other rows.
    await measure(site, load).catch(({ message }: Error) => {
      Deno.exitCode = 1;
      printRow(load[0], `failed: ${message.replace(/\s+/g, " ")}`, "", "");
    });
    if (site.nodes.some((node) => node.hasEnded)) return;
  }
  if (limitMb < LIMIT_MB || loads.length < all.length) return;
  await sleep(systemHost.clock, MINUTE_MS);
  const after = resident();
  if (!hasShrunk()) Deno.exitCode = 1;
  printRow("each node before these loads", before.join(", "), "", "");
  printRow("each node a minute after them", after.join(", "), "", "");
}

printHead("load", "peak RSS, MB", "another client's p99, ms", "seconds");
await measureSite(LIMIT_MB, [
  ["200 producers, two batches of 1 MB each", 200, producing(2, 1e6)],
  ["2,000 producers, a batch of 1 MB each", 2000, producing(1, 1e6)],
  ["12 producers, two records of 20 MB each", 12, producing(2, 20e6)],
  ["the same records of 20 MB with lz4", 12, producing(2, 20e6, "lz4")],
  ["1,000 consumers with fetches of 50 MB, 100 frozen", 1000, consuming],
]);
await measureSite(256, [[
  "the first load, with nodes of 256 MB",
  200,
  producing(2, 1e6),
]]);
