// Workers with default settings finish a queue on three brokers: two run the library's loop,
// and one is `kq queue work`. A tenth of the jobs fail once. Meanwhile the jobs' target has an
// outage, each worker is killed with kill -9, and the brokers get a rolling restart.
//
// The group has no dead-letter topic. The run fails if a job is never done, and reports repeats.
//
// usage: scripts/deno run -A scripts/kills/worker_kills.ts [--jobs N] [--outage SECONDS]

import { setTimeout as sleep } from "node:timers/promises";
import { ConfigResourceType, createAdmin } from "../../core/client/admin.ts";
import { createProducer } from "../../core/client/producer.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { denoCommand, KqProcess } from "../harness/kq_process.ts";
import { ManagedProcess } from "../harness/process.ts";
import { numberFlags } from "./flags.ts";

const flags = numberFlags(Deno.args, { jobs: 100_000, outage: 120 });
const [TOPIC, GROUP] = ["jobs", "workers"];
const PARTITIONS = 3;
const WAIT = { timeoutMs: 600_000, intervalMs: 250 };
/** The handler of workers/queue_loop.ts. */
const SHELL_JOB =
  'id=$(cat); [ ! -e "$1" ] && [ "$((id % 10))$KQ_RECORD_DELIVERY_COUNT" != 01 ] && echo "$id" >>"$0"';

let problemCount = 0;
function problem(text: string): void {
  if (problemCount++ < 20) console.log(`PROBLEM ${text}`);
}

function startWorker(index: number): ManagedProcess {
  const log = `${directory}/worker-${index}.log`;
  const files = { out: log, err: log };
  return index === 0
    ? new KqProcess([
      ...["queue", "work", TOPIC, "-g", GROUP, "-b", cluster.addresses],
      ...["--discard", "--", "sh", "-c", SHELL_JOB, target, outage],
    ], files)
    : new ManagedProcess([
      ...denoCommand("scripts/kills/workers/queue_loop.ts"),
      ...[cluster.addresses, target, outage],
    ], files);
}

/** The other workers would finish the queue, and so hide a worker that has crashed. */
function checkRunning(index: number): void {
  if (workers[index].hasEnded) problem(`worker ${index} exited by itself`);
}

function doneJobs(): string[] {
  return Deno.readTextFileSync(target).split("\n").slice(0, -1);
}

/** Adds jobs, and returns while the workers are in the middle of them. */
async function addJobs(from: number, to: number): Promise<void> {
  for (let id = from; id < to; id++) {
    await producer.sendNoWait({
      topic: TOPIC,
      partition: id % PARTITIONS,
      value: `${id}`,
    });
  }
  await producer.flush();
  await waitUntil(
    () => doneJobs().length > from + (to - from) / 10,
    "progress",
    { ...WAIT, intervalMs: 50 },
  );
}

async function restartBroker(id: number): Promise<void> {
  await cluster.broker(id).end("SIGTERM");
  await cluster.broker(id).start();
  await waitUntil(
    async () => {
      const topics = await admin.listTopics({ includeInternal: true });
      return (await admin.describeTopics(topics.map(({ name }) => name)))
        .every(({ partitions }) =>
          partitions.every(({ isr }) => isr.length === 3)
        );
    },
    "full ISRs",
    WAIT,
  );
}

async function offsets() {
  return (await admin.listShareGroupOffsets([GROUP]))[0].value ?? [];
}

const directory = await Deno.makeTempDir({ prefix: "kq-worker-kills-" });
const [target, outage] = [`${directory}/done`, `${directory}/outage`];
Deno.writeTextFileSync(target, "");
const cluster = await BrokerCluster.start({
  directory,
  brokerCount: 3,
  problem,
  overrides: [
    "offsets.topic.num.partitions=1",
    "share.coordinator.state.topic.num.partitions=3",
  ],
});
const client = { "bootstrap.servers": cluster.addresses };
const admin = createAdmin(denoHost(), client);
const producer = createProducer(denoHost(), client);
const workers: ManagedProcess[] = [];
const faults: (readonly [string, () => Promise<void>])[] = [
  ["outage of the target", async () => {
    Deno.writeTextFileSync(outage, "");
    await sleep(flags.outage * 1000);
    Deno.removeSync(outage);
  }],
  ...[0, 1, 2].map((index) =>
    [`kill of worker ${index}`, async () => {
      checkRunning(index);
      await workers[index].end("SIGKILL");
      workers[index] = startWorker(index);
    }] as const
  ),
  ...[1, 2, 3].map((id) =>
    [`restart of broker ${id}`, () => restartBroker(id)] as const
  ),
];
try {
  const results = [
    ...await admin.createTopics([{
      name: TOPIC,
      partitionCount: PARTITIONS,
    }]),
    ...await admin.alterConfigs([{
      resource: { type: ConfigResourceType.group, name: GROUP },
      configs: { "share.auto.offset.reset": "earliest" },
    }]),
  ];
  for (const { error } of results) if (error !== null) throw error;
  workers.push(...[0, 1, 2].map(startWorker));
  for (const [index, [name, strike]] of faults.entries()) {
    const [from, to] = [index, index + 1].map((part) =>
      Math.round(part * flags.jobs / faults.length)
    );
    await addJobs(from, to);
    console.log(`${name}, with ${doneJobs().length} of ${to} jobs done`);
    await strike();
  }
  await waitUntil(
    async () =>
      (await offsets()).filter(({ lag }) => lag === 0).length === PARTITIONS,
    "a lag of 0",
    WAIT,
  );
  workers.keys().forEach(checkRunning);
  // A job with a truncated input must not make up for a lost one.
  const done = doneJobs().filter((id) => /^\d+$/.test(id));
  if (done.length < doneJobs().length) problem("a job ran without its input");
  const doneCount = new Set(done).size;
  const discarded = (await offsets()).reduce(
    (sum, { counts }) => sum + counts!.discarded,
    0,
  );
  console.log(
    `${flags.jobs} jobs: ${flags.jobs - doneCount} lost, ${
      done.length - doneCount
    } repeated, ${discarded} discarded`,
  );
  if (doneCount < flags.jobs) problem("jobs were lost");
} catch (error) {
  problem(`${(error as Error).stack}`);
} finally {
  admin.close();
  await producer.close({ timeoutMs: 0 });
  await Promise.all(workers.map((worker) => worker.end("SIGKILL")));
  await cluster.end();
}
console.log(
  `${problemCount} problems${
    problemCount > 0 ? `; the logs are in ${directory}` : ""
  }`,
);
if (problemCount === 0) await cluster.remove();
Deno.exitCode = problemCount === 0 ? 0 : 1;
