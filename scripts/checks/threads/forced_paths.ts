// Runs the paths of large machines on any machine, under a checked load with bursts and pauses.
//
// `KQ_FAST_PATHS_FORCED=1` makes a broker use the send thread, the poller, and the TLS and I/O threads
// for nearly all work, and soon end idle threads. `shim.c` makes its system calls short, late or
// fail. After each burst, its threads and descriptors must return to their counts after the first,
// and its memory must stay near that level.
//
// usage: scripts/deno run -A scripts/checks/threads/forced_paths.ts --bursts 4 --connections 3

import { deepEqual, equal, ok } from "node:assert/strict";
import { withDeadline } from "../../../core/platform/host/deadline.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../../core/platform/wire/kafka/messages/create_topics.ts";
import { TestClient } from "../../../core/testing/fixtures/broker_fixture.ts";
import {
  testAuthority,
  tlsClient,
  tlsServer,
} from "../../../core/testing/fixtures/certificates.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { pollUntil } from "../../../core/testing/wait_until.ts";
import { waitForBroker } from "../../harness/brokers/single_broker.ts";
import { debianTool } from "../../harness/install/install.ts";
import { kqCommand } from "../../harness/kq_process.ts";
import { memoryMb, timed } from "../../harness/probe.ts";
import { ManagedProcess } from "../../harness/process.ts";
import { numberFlags } from "../../kills/flags.ts";
import { CheckedLoad, PARTITIONS, TOPIC } from "./checked_load.ts";

/** As in `shim.c`. */
const COUNTERS = [
  "threadSends",
  "threadSendfiles",
  "polledReads",
  "faults",
  "failedAccepts",
  "badDescriptors",
] as const;
/** A step that takes longer has lost a wake-up. */
const HANG_MS = 240_000;
/** The heap and the compiled code grow at first. A thread that leaks takes 7 MB in each burst. */
const GROWTH_MB_MAX = 80;
/** A writer for each log directory, and one I/O thread. */
const LASTING_THREADS = 3;
/** Those of a thread's event loop. A lasting thread may start in any burst. */
const DESCRIPTORS_PER_THREAD = 4;
/** Deno may keep the epoll set and the eventfd of one thread that has ended, until it starts another. */
const RETAINED_DESCRIPTORS_MAX = 2;

const flags = numberFlags(Deno.args, { bursts: 4, connections: 3 });
const { net, clock } = denoHost();
const authority = testAuthority();
const port = freePorts(2);
const plain = () => net.connect({ host: "127.0.0.1", port });
const secured = () =>
  net.connect({ host: "127.0.0.1", port: port + 1 }, {
    tls: tlsClient(authority),
  });

async function startBroker(work: string): Promise<ManagedProcess> {
  await timed(await debianTool("gcc"), [
    ...["-std=gnu23", "-O1", "-shared", "-fPIC", "-o", `${work}/shim.so`],
    ...[`${import.meta.dirname}/shim.c`, "-ldl"],
  ]);
  await Deno.writeFile(`${work}/counts`, new Uint8Array(8 * COUNTERS.length));
  const { privateKey, chain } = tlsServer(authority).identity;
  await Deno.writeTextFile(`${work}/keys.pem`, privateKey + chain, {
    mode: 0o600,
  });
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${port},SSL://127.0.0.1:${port + 1}`,
    `log.dirs=${work}/a,${work}/b`,
    "ssl.keystore.type=PEM",
    `ssl.keystore.location=${work}/keys.pem`,
    "num.network.threads=2",
    "num.io.threads=1",
  ];
  const log = `${work}/log`;
  return new ManagedProcess(
    [...kqCommand(), "broker", "start", ...settings],
    { out: log, err: log },
    {
      KQ_FAST_PATHS_FORCED: "1",
      KQ_SHIM_COUNTS: `${work}/counts`,
      LD_PRELOAD: `${work}/shim.so`,
    },
  );
}

async function createTopic(): Promise<void> {
  const client = new TestClient(await plain());
  const { topics } = await client.call(
    [createTopicsRequest, createTopicsResponse],
    4,
    {
      timeoutMs: HANG_MS,
      topics: [{
        name: TOPIC,
        numPartitions: PARTITIONS.length,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      }],
    },
  );
  equal(topics[0].errorCode, 0);
  client.io.close();
}

/** The worker threads, and the descriptors other than theirs and than files, which a broker keeps open on purpose. */
function resourcesOf(pid: number): { threads: number; descriptors: number } {
  const count = (folder: string, matches: (path: string) => boolean) =>
    [...Deno.readDirSync(`/proc/${pid}/${folder}`)].filter(({ name }) => {
      try {
        return matches(`/proc/${pid}/${folder}/${name}`);
      } catch {
        return false; // It has just ended.
      }
    }).length;
  // A worker's own helper threads have its name too.
  const names = new Set<string>();
  count(
    "task",
    (path) => names.add(Deno.readTextFileSync(`${path}/comm`)).size > 0,
  );
  const threads = [...names].filter((name) => /^worker-\d/.test(name)).length;
  return {
    threads,
    descriptors: count(
      "fd",
      (path) => !Deno.readLinkSync(path).startsWith("/"),
    ) - threads * DESCRIPTORS_PER_THREAD,
  };
}

function inTime(what: string, work: Promise<void>): Promise<void> {
  return withDeadline(clock, HANG_MS, work, () => {
    throw new Error(`${what} did not end within ${HANG_MS} ms`);
  });
}

function readCounts(): Record<string, number> {
  const values = new BigInt64Array(Deno.readFileSync(`${work}/counts`).buffer);
  return Object.fromEntries(
    COUNTERS.map((name, index) => [name, Number(values[index])]),
  );
}

/** On a slow machine, a load may end before the send thread has started. */
async function burstThroughSendThread(load: CheckedLoad): Promise<void> {
  const { threadSendfiles } = readCounts();
  do await load.burst(flags.connections); while (
    readCounts().threadSendfiles === threadSendfiles
  );
}

async function runBursts(pid: number, load: CheckedLoad): Promise<void> {
  let baseline = { descriptorsMax: Infinity, sizeMb: Infinity };
  for (let burst = 1; burst <= flags.bursts; burst++) {
    await inTime(`Burst ${burst}`, burstThroughSendThread(load));
    let now = resourcesOf(pid);
    let steadyCount = 0;
    await pollUntil(() => {
      const { descriptors } = now;
      now = resourcesOf(pid);
      steadyCount = now.descriptors === descriptors ? steadyCount + 1 : 0;
      return steadyCount >= 3 && now.threads <= LASTING_THREADS &&
        now.descriptors <= baseline.descriptorsMax;
    }, { timeoutMs: 60_000, intervalMs: 100 });
    const sizeMb = Math.round(memoryMb(pid, "VmRSS"));
    console.log(
      `after burst ${burst}: ${now.threads} worker threads, ${now.descriptors} descriptors, ${sizeMb} MB`,
    );
    if (burst === 1) {
      baseline = {
        descriptorsMax: now.descriptors + RETAINED_DESCRIPTORS_MAX,
        sizeMb,
      };
    }
    ok(now.threads <= LASTING_THREADS, "A thread has not ended");
    ok(now.descriptors <= baseline.descriptorsMax, "A descriptor has leaked");
    ok(sizeMb <= baseline.sizeMb + GROWTH_MB_MAX, "The memory keeps growing");
  }
  await inTime("The last read", load.readAll());
}

const work = await Deno.makeTempDir({ prefix: "kq-forced-paths-" });
const broker = await startBroker(work);
try {
  await waitForBroker(broker, port);
  await inTime("The topic's creation", createTopic());
  const load = new CheckedLoad([plain, secured]);
  await runBursts(broker.pid, load);
  const counts = readCounts();
  console.log({ ...load.totals, ...counts });
  equal(counts.badDescriptors, 0);
  for (
    const name of ["threadSends", "polledReads", "faults", "failedAccepts"]
  ) {
    ok(counts[name] > 0, `The load caused no ${name}`);
  }
  await broker.end("SIGTERM");
  equal(await broker.finished, 0);
  const log = Deno.readTextFileSync(`${work}/log`);
  deepEqual(
    log.match(/^.*(thread failed|did not start|thread-stalled|ERROR).*$/gm),
    null,
  );
} catch (error) {
  console.error(
    Deno.readTextFileSync(`${work}/log`).split("\n").slice(-20).join("\n"),
  );
  throw error;
} finally {
  await broker.end("SIGKILL");
  await Deno.remove(work, { recursive: true });
}
