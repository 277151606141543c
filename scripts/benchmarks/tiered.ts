// A producer's latency while tiered storage is read, or hangs: see scripts/bench.
//
// One broker tiers into MinIO on loopback. A producer sends one 1 KB record at a time with
// acks=all, about every 2 ms, to a tiered topic whose segments are being copied. The phases
// take turns, so that other load on the machine affects all alike. The consumer is
// `kq perf consume`, which reads 256 MB again and again as fast as it can.
//
// short: KQ_BENCH_MS=1000 scripts/bench tiered

import { freePorts } from "../../core/testing/free_ports.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import { startKq } from "../harness/brokers/single_broker.ts";
import { startMinio } from "../harness/object_servers.ts";
import { cpuSeconds, memoryMb, timed } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";
import { ask, checkResponse, encodeProduce } from "./loads/fsync_load.ts";

const PHASE_MS = Number(Deno.env.get("KQ_BENCH_MS") ?? 8000);
const ROUNDS = 4;
const RECORDS = 256_000;
const [KQ = "dist/kq"] = Deno.args;

const directory = await Deno.makeTempDir({ prefix: "kq-bench-" });
const port = freePorts(2);
const bootstrap = ["-b", `127.0.0.1:${port}`];
const kq = (...args: string[]) => timed(KQ, [...args, ...bootstrap]);

async function produceFor(spanMs: number): Promise<number[]> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port });
  connection.setNoDelay(true);
  const [frame, buffer] = [encodeProduce("hot", 0, 1000), new Uint8Array(1024)];
  const latenciesMs: number[] = [];
  for (const endMs = performance.now() + spanMs; performance.now() < endMs;) {
    const startMs = performance.now();
    checkResponse(await ask(connection, frame, buffer));
    latenciesMs.push(performance.now() - startMs);
    await pause(1);
  }
  return latenciesMs;
}

/** Runs `measure` while a consumer reads a topic. */
async function whileReading<T>(topic: string, measure: () => Promise<T>) {
  const start = () =>
    new ManagedProcess(
      [KQ, "perf", "consume", topic, "-n", `${RECORDS}`, ...bootstrap],
      null,
    );
  let [consumer, isOver] = [start(), false];
  const reading = (async () => {
    while (await consumer.finished, !isOver) consumer = start();
  })();
  try {
    return await measure();
  } finally {
    isOver = true;
    await Promise.all([consumer.end("SIGKILL"), reading]);
  }
}

try {
  await using minio = await startMinio(directory);
  for (const [name, value] of Object.entries(minio.env)) {
    Deno.env.set(name, value);
  }
  const broker = await startKq({
    command: KQ,
    work: directory,
    port,
    settings: {
      "remote.log.storage.url": minio.url("bench"),
      "remote.log.manager.task.interval.ms": "1000",
    },
  });
  try {
    const { pid } = broker.process;
    const tiered = ["remote.storage.enable=true", "local.retention.ms=1000"]
      .flatMap((config) => ["--config", config]);
    for (const topic of ["local", "remote"]) await kq("topic", "create", topic);
    await kq("topic", "create", "hot", ...tiered);
    const fill = (topic: string) =>
      kq("perf", "produce", topic, "-n", `${RECORDS}`, "-s", "1000");
    await fill("local");
    await fill("remote");
    const perGb = async (what: string, run: () => Promise<unknown>) => {
      const before = cpuSeconds(pid);
      await run();
      const seconds = (cpuSeconds(pid) - before) * 1e6 / RECORDS;
      console.log(`${what}: ${seconds.toFixed(1)} s of broker CPU time per GB`);
    };
    await perGb("copy and verify", async () => {
      await kq("topic", "alter", "remote", ...tiered);
      await waitUntil(
        () =>
          Deno.readTextFileSync(`${directory}/kq.log`)
            .includes(`remote-0 before offset ${RECORDS}`),
        "the local segments are deleted",
        { timeoutMs: 300_000, intervalMs: 200 },
      );
    });
    for (const topic of ["remote", "local"]) {
      const read = () => kq("perf", "consume", topic, "-n", `${RECORDS}`);
      await read();
      await perGb(`read ${topic}`, read);
    }
    await kq("topic", "alter", "hot", "--config", "segment.bytes=1048576");
    const measure = () => produceFor(PHASE_MS);
    const phases: Record<string, () => Promise<number[]>> = {
      "no consumer": measure,
      "a consumer reads the local disk": () => whileReading("local", measure),
      "a consumer reads the bucket": () => whileReading("remote", measure),
      "the bucket hangs, a consumer waits": async () => {
        minio.process.signal("SIGSTOP");
        const latenciesMs = await whileReading("remote", measure);
        minio.process.signal("SIGCONT");
        await pause(2000);
        return latenciesMs;
      },
    };
    const results = new Map<string, number[]>();
    await measure();
    for (let round = 0; round < ROUNDS; round++) {
      for (const [name, run] of Object.entries(phases)) {
        results.set(name, (results.get(name) ?? []).concat(await run()));
      }
    }
    console.log("| while | requests | p50 ms | p99 ms | p99 / usual |");
    console.log("| --- | --- | --- | --- | --- |");
    let usualMs: number | undefined;
    for (const [name, all] of results) {
      all.sort((a, b) => a - b);
      const [p50, p99] = [0.5, 0.99].map((q) =>
        all[Math.floor(q * all.length)]
      );
      const figures = [p50, p99, p99 / (usualMs ??= p99)].map((x) =>
        x.toFixed(2)
      );
      console.log(`| ${name} | ${all.length} | ${figures.join(" | ")} |`);
    }
    console.log(
      `peak RSS of the broker: ${memoryMb(pid, "VmHWM").toFixed()} MB`,
    );
  } finally {
    await broker.stop();
  }
} finally {
  await Deno.remove(directory, { recursive: true });
}
