// A broker's own work on the data that real applications leave behind. Each executable, and Apache Kafka 4.4, gets the
// same segment files, in one run each. Kafka is not warmed up, and its starts include the JVM's. Linux only.
//
//   shape      records                                             steps
//   single     4 million, one per batch, 1 million keys            recover, move, compact
//   lz4        10 million, 100 per batch, 4 million keys           recover, compact
//   zstd       2 million, 5 per batch, 700,000 keys                recover, compact
//   commits    2 million offset commits of 10,000 groups           recover, restart, compact
//   producers  1 million, each with a producer id of its own       recover, restart, move, compact
//   segments   100,000 in 2,000 segments                           recover, restart, compact
//
// `recover` starts without indexes, `restart` follows a clean shutdown, `move` adds a replica on a second broker, and
// `compact` must leave one record per key. During the last two, producers measure their latency on another topic.
//
//   KQ_BENCH_ROWS=PATTERN   only the matching rows, such as `compact`, `lz4|segments` or `commits restart`
//   KQ_BENCH_KAFKA=off      kq only
//   KQ_BENCH_SCALE=N        multiplies records and keys, and the 2,000 segments (1)
//
// usage: scripts/bench aged [KQ…]
// short: KQ_BENCH_SCALE=0.02 KQ_BENCH_ROWS=producers scripts/bench aged

import { strictEqual } from "node:assert/strict";
import { type Admin, createAdmin } from "../../core/client/admin.ts";
import { sum } from "../../core/platform/base/sum.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { pause, waitUntil } from "../../core/testing/wait_until.ts";
import {
  type Broker,
  startKafka,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import {
  KAFKA_4,
  requireKafkaClassPath,
} from "../harness/java/apache_kafka.ts";
import { cpuSeconds, memoryMb, timed } from "../harness/probe.ts";
import {
  COMMITTED_TOPIC,
  isCompacted,
  placeSegments,
  type Shape,
  SHAPES,
  writeSegments,
} from "./loads/aged_logs.ts";
import { produceSteadily, type SteadyFigures } from "./loads/steady_load.ts";
import { format, printHead, printRow, ratio } from "./report/table.ts";

type Step = "recover" | "restart" | "move" | "compact";

interface Figures {
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** Of the largest broker, since its start. */
  readonly peakMb: number;
  readonly latency?: SteadyFigures;
}

const STEPS: Readonly<Record<string, readonly Step[]>> = {
  single: ["recover", "move", "compact"],
  lz4: ["recover", "compact"],
  zstd: ["recover", "compact"],
  commits: ["recover", "restart", "compact"],
  producers: ["recover", "restart", "move", "compact"],
  segments: ["recover", "restart", "compact"],
};
const KAFKA = "Kafka 4.4";
const ROWS = new RegExp(Deno.env.get("KQ_BENCH_ROWS") ?? "");
const BUILDS = Deno.args.length > 0 ? Deno.args : ["dist/kq"];
const SYSTEMS = Deno.env.get("KQ_BENCH_KAFKA") === "off"
  ? BUILDS
  : [...BUILDS, KAFKA];
const WAIT = { timeoutMs: 3_600_000, intervalMs: 50 };
/** The producers' first requests load code in the broker, and are not measured. */
const WARM_UP_MS = 500;

/** One system with one shape. */
class Trial implements AsyncDisposable {
  /** Broker 1, its controller, and broker 2. */
  readonly #port = freePorts(3);
  readonly #work = Deno.makeTempDirSync({ prefix: "kq-bench-" });
  readonly #brokers: Broker[] = [];
  readonly #topic: string;

  /** @param log The folder with the shape's segments, and how many keys they have. */
  constructor(
    readonly system: string,
    readonly shape: Shape,
    readonly log: { readonly folder: string; readonly keyCount: number },
  ) {
    this.#topic = shape.isCommits ? "__consumer_offsets" : "aged";
  }

  async recover(): Promise<Figures> {
    const { dataDirectory } = await this.#start(1);
    await this.#kq(`topic create aged ${COMMITTED_TOPIC}`);
    if (this.shape.isCommits) {
      await this.#kq(
        `offset reset g0 --topic ${COMMITTED_TOPIC} --to-earliest --execute`,
      );
      await this.#kq(
        `config set topic ${this.#topic} min.compaction.lag.ms=86400000`,
      );
    }
    // The partition has its folder once it responds.
    await this.#kq(`consume ${this.#topic} --count`);
    await stopCleanly(this.#brokers.pop()!);
    placeSegments(this.log.folder, dataDirectory, this.#topic);
    await timed("sync", []);
    return await this.#measureStart();
  }

  async restart(): Promise<Figures> {
    await stopCleanly(this.#brokers.pop()!);
    return await this.#measureStart();
  }

  async move(): Promise<Figures> {
    await this.#start(2);
    await this.#kq("wait cluster --brokers 2 --for 5m");
    const figures = await this.#measure(() => this.#reassign([1, 2]));
    await this.#reassign([1]);
    await stopCleanly(this.#brokers.pop()!);
    return figures;
  }

  async compact(): Promise<Figures> {
    const [{ dataDirectory }] = this.#brokers;
    const topic = this.#topic;
    const figures = await this.#measure(async () => {
      await this.#kq(
        `config set topic ${topic} cleanup.policy=compact min.compaction.lag.ms=0 min.cleanable.dirty.ratio=0.001 --yes`,
      );
      await waitUntil(
        () => isCompacted(dataDirectory, topic, this.shape),
        "the compaction",
        WAIT,
      );
    });
    strictEqual(
      Number(await this.#kq(`consume ${topic} --count`)),
      this.log.keyCount,
    );
    return figures;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { process } of this.#brokers) await process.end("SIGKILL");
    await Deno.remove(this.#work, { recursive: true });
  }

  async #start(id: 1 | 2): Promise<Broker> {
    const port = this.#port + 2 * (id - 1);
    const controller = `127.0.0.1:${this.#port + 1}`;
    const work = `${this.#work}/${id}`;
    Deno.mkdirSync(work, { recursive: true });
    const settings = {
      "node.id": String(id),
      "process.roles": id === 1 ? "broker,controller" : "broker",
      "listeners": `PLAINTEXT://127.0.0.1:${port}` +
        (id === 1 ? `,CONTROLLER://${controller}` : ""),
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": `1@${controller}`,
      "log.cleaner.backoff.ms": "200",
      "offsets.topic.num.partitions": "1",
      "offsets.topic.replication.factor": "1",
    };
    const broker = this.system === KAFKA
      ? await startKafka({
        work,
        port,
        settings,
        classPath: await requireKafkaClassPath(KAFKA_4),
      })
      : await startKq({ work, port, settings, command: this.system });
    this.#brokers.push(broker);
    return broker;
  }

  async #measureStart(): Promise<Figures> {
    const { startedAtMs } = await this.#start(1);
    await this.#withAdmin((admin) =>
      waitUntil(() => this.#isServing(admin), "the partition", WAIT)
    );
    return this.#figuresSince(startedAtMs, 0);
  }

  /** Short timeouts keep the client's growing backoff out of the measurement. */
  async #isServing(admin: Admin): Promise<boolean> {
    const options = { timeoutMs: 250 };
    const latest = { topic: this.#topic, partition: 0, timestampMs: -1 };
    const [end] = await admin.listOffsets([latest], options).catch(() => []);
    if (end?.value?.offset !== this.shape.recordCount) return false;
    if (!this.shape.isCommits) return true;
    const [offsets] = await admin.listGroupOffsets([{
      group: "g1",
      partitions: null,
    }], options).catch(() => []);
    return offsets?.value?.length === 1;
  }

  async #measure(job: () => Promise<void>): Promise<Figures> {
    await produceSteadily(this.#port, COMMITTED_TOPIC, pause(WARM_UP_MS));
    const [startMs, cpuBefore] = [performance.now(), this.#cpuSeconds()];
    const done = job().then(() => this.#figuresSince(startMs, cpuBefore));
    const latency = await produceSteadily(this.#port, COMMITTED_TOPIC, done);
    return { ...await done, latency };
  }

  #figuresSince(startMs: number, cpuBefore: number): Figures {
    return {
      seconds: (performance.now() - startMs) / 1000,
      cpuSeconds: this.#cpuSeconds() - cpuBefore,
      peakMb: Math.max(
        ...this.#brokers.map(({ process }) => memoryMb(process.pid, "VmHWM")),
      ),
    };
  }

  #cpuSeconds(): number {
    return sum(this.#brokers.map(({ process }) => cpuSeconds(process.pid)));
  }

  #reassign(replicas: readonly number[]): Promise<void> {
    return this.#withAdmin(async (admin) => {
      const [{ error }] = await admin.alterPartitionReassignments([{
        topic: this.#topic,
        partition: 0,
        replicas,
      }]);
      if (error !== null) throw error;
      await waitUntil(
        async () => (await admin.listPartitionReassignments()).length === 0,
        "the reassignment",
        WAIT,
      );
    });
  }

  #withAdmin(use: (admin: Admin) => Promise<void>): Promise<void> {
    const admin = createAdmin(denoHost(), {
      "bootstrap.servers": `127.0.0.1:${this.#port}`,
    });
    return use(admin).finally(() => admin.close());
  }

  async #kq(line: string): Promise<string> {
    const args = [...line.split(" "), "-b", `127.0.0.1:${this.#port}`];
    return (await timed(BUILDS[0], args)).stdout;
  }
}

async function runShape(name: string, steps: readonly Step[]): Promise<void> {
  const work = Deno.makeTempDirSync({ prefix: "kq-bench-" });
  const results: Partial<Record<Step, Figures>>[] = [];
  try {
    const folder = `${work}/segments`;
    const keyCount = writeSegments(folder, SHAPES[name]);
    for (const system of SYSTEMS) {
      await using trial = new Trial(system, SHAPES[name], { folder, keyCount });
      const figures: (typeof results)[number] = {};
      for (const step of STEPS[name]) {
        // Later steps begin in the same state, whichever rows are selected.
        const isNeeded = step === "recover" ||
          (step === "restart" && steps.at(-1) !== "recover");
        if (isNeeded || steps.includes(step)) {
          figures[step] = await trial[step]();
        }
      }
      results.push(figures);
    }
  } finally {
    await Deno.remove(work, { recursive: true });
  }
  for (const step of steps) {
    for (const [index, system] of SYSTEMS.entries()) {
      const { seconds, cpuSeconds, peakMb, latency } = results[index][step]!;
      printRow(
        `${name} ${step}`,
        system,
        format(seconds),
        ratio(seconds, results.at(-1)![step]!.seconds),
        ...[cpuSeconds, peakMb, latency?.p99Ms ?? NaN, latency?.maxMs ?? NaN]
          .map(format),
      );
    }
  }
}

printHead(
  "row",
  "broker",
  "time, s",
  `time / ${SYSTEMS.at(-1)}`,
  "CPU, s",
  "peak, MB",
  "p99 latency, ms",
  "longest, ms",
);
for (const [name, all] of Object.entries(STEPS)) {
  const steps = all.filter((step) => ROWS.test(`${name} ${step}`));
  if (steps.length > 0) await runShape(name, steps);
}
