// How long large admin requests and background jobs hold the event loop of one broker with its embedded coordinator.
// The broker has aged: it has a million producer ids and two logs of 2,000 segments, which KQ_BENCH_SCALE multiplies.
//
// A light client sends ApiVersions every millisecond during each job. For its slowest request, the table has the elapsed
// time, and the CPU time that the broker's main thread used meanwhile, which a busy machine changes far less. Linux only.
//
// short: KQ_BENCH_SCALE=0.02 scripts/bench stalls

import { denoHost } from "../../core/platform/host/deno_host.ts";
import { sleep } from "../../core/platform/host/host.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { startKq, stopCleanly } from "../harness/brokers/single_broker.ts";
import { cpuSeconds, timed } from "../harness/probe.ts";
import { AdminLoad } from "./loads/admin_load.ts";
import { connectTo, longestWait } from "./loads/stall_probe.ts";
import { placeSegments, SHAPES, writeSegments } from "./loads/aged_logs.ts";
import { produceSteadily } from "./loads/steady_load.ts";
import { waitUntil } from "../../core/testing/wait_until.ts";

const PARTITIONS = 1000;
const GROUPS = 2000;
const TRANSACTIONAL_IDS = 10_000;
const ACLS_PER_REQUEST = 2500;
/** Time for the background work that a job leaves behind. */
const AFTERMATH_MS = 1000;
const SETTINGS = {
  "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
  "super.users": "User:ANONYMOUS",
  "log.trash.retention.ms": "0",
  "log.segment.delete.delay.ms": "0",
  "log.initial.task.delay.ms": "0",
  "log.retention.check.interval.ms": "1000",
  "log.flush.offset.checkpoint.interval.ms": "1000",
  "replica.high.watermark.checkpoint.interval.ms": "1000",
  "offsets.topic.replication.factor": "1",
  "offsets.retention.check.interval.ms": "1000",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
  "transaction.remove.expired.transaction.cleanup.interval.ms": "1000",
};

const { clock } = denoHost();
const command = Deno.args[0] ?? "dist/kq";
const port = freePorts();
const directory = await Deno.makeTempDir({ prefix: "kq-bench-" });
const start = (settings = {}) =>
  startKq({
    command,
    port,
    work: directory,
    settings: { ...SETTINGS, ...settings },
  });
const connect = () => connectTo(port);

async function measure(
  title: string,
  job: () => Promise<unknown>,
): Promise<void> {
  const { pid } = broker.process;
  const beganCpuSeconds = cpuSeconds(pid);
  const { elapsedMs, cpuMs } = await longestWait(
    { port, pid },
    () => job().then(() => sleep(clock, AFTERMATH_MS)),
  );
  const cells = [elapsedMs, cpuMs].map((ms) => ms.toFixed(0));
  const totalSeconds = (cpuSeconds(pid) - beganCpuSeconds).toFixed(2);
  console.log(`| ${[title, ...cells, totalSeconds].join(" | ")} |`);
}

const count = (value: number) => value.toLocaleString("en-US");

const kq = (line: string): Promise<unknown> =>
  timed(command, [...line.split(" "), "-b", `127.0.0.1:${port}`]);
/** A broker that has been written to queues its disk calls. */
const produce = (topic: string): Promise<unknown> =>
  produceSteadily(port, topic, sleep(clock, 300));

/** Restarts the broker on old logs, of which it has read nothing yet. */
async function age(): Promise<void> {
  const logs = {
    producers: SHAPES.producers,
    compacted: SHAPES.segments,
    expired: SHAPES.segments,
  };
  await kq(`topic create used ${Object.keys(logs).join(" ")}`);
  await stopCleanly(broker);
  for (const [topic, shape] of Object.entries(logs)) {
    writeSegments(`${directory}/${topic}`, shape);
    placeSegments(`${directory}/${topic}`, broker.dataDirectory, topic);
  }
  await stopCleanly(broker = await start());
  broker = await start();
  await produce("used");
}

async function measureOldLogs(): Promise<void> {
  const ids = `${count(SHAPES.producers.recordCount)} producer ids`;
  const segments = `${count(SHAPES.segments.segmentCount)} segments`;
  const compact = async (topic: string): Promise<void> => {
    await kq(
      `config set topic ${topic} cleanup.policy=compact min.cleanable.dirty.ratio=1 --yes`,
    );
    await kq(`compact ${topic} --timeout 1h`);
  };
  await produce("producers");
  await measure(
    `periodic checks of ${ids} and twice ${segments}`,
    () => sleep(clock, 10_000),
  );
  await measure(
    `find hanging transactions among ${ids}`,
    () => kq("txn find-hanging"),
  );
  await measure(
    `roll and compact a log with ${ids}`,
    () => compact("producers"),
  );
  await measure(`compact ${segments}`, () => compact("compacted"));
  await measure(`delete ${segments} by retention`, async () => {
    await kq("config set topic expired retention.ms=1 --yes");
    const folder = `${broker.dataDirectory}/expired-0`;
    await waitUntil(
      () =>
        Iterator.from(Deno.readDirSync(folder)).drop(10).next().done === true,
      "the deletion",
    );
  });
}

let broker = await start();
try {
  await age();
  console.log("| job | longest wait, ms | in CPU ms | broker CPU s |");
  console.log("| --- | ---: | ---: | ---: |");
  let load = new AdminLoad(await connect(), clock);
  const names = Array.from({ length: PARTITIONS }, (_, index) => `t${index}`);
  const wide = `a topic of ${count(PARTITIONS)} partitions`;
  const many = `${count(PARTITIONS)} topics in one request`;
  await measure(`create ${wide}`, () => load.createTopics(["a"], PARTITIONS));
  await measure(`delete ${wide}`, () => load.deleteTopics(["a"]));
  await measure(`create ${many}`, () => load.createTopics(names, 1));
  await measure(`delete ${many}`, () => load.deleteTopics(names));
  for (let first = 0; first < 4 * ACLS_PER_REQUEST; first += ACLS_PER_REQUEST) {
    await measure(
      `add ${count(ACLS_PER_REQUEST)} ACLs to ${count(first)}`,
      () => load.createAcls(first, ACLS_PER_REQUEST),
    );
  }
  await load.createTopics(["b"], PARTITIONS);
  await load.commitOffsets(GROUPS, "b", 50);
  await load.initProducers(TRANSACTIONAL_IDS);
  const state = `${count(GROUPS * 50)} offsets and ${
    count(TRANSACTIONAL_IDS)
  } transactional ids`;
  await measure(
    `retention, checkpoints and expiry checks: ${
      count(PARTITIONS)
    } partitions, ${state}`,
    () => sleep(clock, 2000),
  );
  load.client.io.close();
  await stopCleanly(broker);
  broker = await start({
    "transactional.id.expiration.ms": "1",
    "log.trash.retention.ms": "3600000",
  });
  load = new AdminLoad(await connect(), clock);
  await measure(
    `load ${state}, and expire the ids`,
    () => load.commitOffsets(50, "b", 1).then(() => sleep(clock, 1000)),
  );
  await measure(
    `delete ${wide} with ${count(GROUPS * 50)} offsets`,
    () => load.deleteTopics(["b"]),
  );
  await measure("undelete it", () => load.undeleteTopic("b"));
  await measure("delete it and recreate it at once", async () => {
    await load.deleteTopics(["b"]);
    await load.createTopics(["b"], PARTITIONS);
  });
  load.client.io.close();
  await measureOldLogs();
} finally {
  await broker.process.end("SIGKILL");
  await Deno.remove(directory, { recursive: true });
}
