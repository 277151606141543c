// A broker's REST server beside Kafka's protocol on the same broker, with records of 1 kB and acks=all:
//
// - One record in each request, on 100 connections: wrk with a SCRAM user's password, beside the load
//   generator, which does not log in.
// - Batches of 100 in the REST Proxy's JSON format on 8 connections, beside `kq produce` of a file.
// - The broker's memory before and after a thousand streams are opened and have got ten records each.
//
// usage: scripts/bench rest [KQ]
//
// KQ_BENCH_PEER is a command that starts another REST proxy for the first load. It gets the broker's
// address in BROKER and its own port in PORT. KQ_BENCH_SECONDS sets the length of a turn.

import { equal } from "node:assert/strict";
import { freePorts } from "../../core/testing/free_ports.ts";
import { basic, RestClient } from "../../core/testing/fixtures/rest_client.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { mustRun } from "../harness/commands.ts";
import { debianTool } from "../harness/install/install.ts";
import { cpuSeconds, memoryMb, timed } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";
import { LoadGenerator } from "./loads/load_generator.ts";

const [kq = "dist/kq"] = Deno.args;
const SECONDS = Number(Deno.env.get("KQ_BENCH_SECONDS") ?? 4);
const TURNS = Number(Deno.env.get("KQ_BENCH_ROUNDS") ?? 3);
const FILE_RECORDS = 100_000 * SECONDS;
const STREAMS = 1000;
const VALUE = JSON.stringify({
  ...Object.fromEntries(
    Array.from({ length: 10 }, (_, index) => [`field${index}`, 1000 + index]),
  ),
  text: "x".repeat(849),
});
const LOGIN = basic("bench", "bench");

await debianTool("wrk");
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const port = freePorts(4),
  [saslPort, restPort, peerPort] = [port + 1, port + 2, port + 3];
const bootstrap = ["-b", `127.0.0.1:${port}`];
const logOf = (name: string) => ({
  out: `${work}/${name}.log`,
  err: `${work}/${name}.log`,
});
const run = (line: string, stdin?: string) =>
  mustRun([...line.split(" "), ...bootstrap], { stdin });
const generator = await LoadGenerator.build(work);
const broker = new ManagedProcess([
  ...`${kq} broker start --data ${work}/data --rest-port ${restPort}`.split(
    " ",
  ),
  `listeners=PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${saslPort}`,
  "sasl.enabled.mechanisms=SCRAM-SHA-512",
  "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
  "super.users=User:ANONYMOUS",
  "log.trash.retention.ms=0",
], logOf("broker"));
let peer: ManagedProcess | undefined;

/** @returns Records per second. */
async function wrk(
  at: number,
  topic: string,
  batchSize: number | null,
  connections: number,
): Promise<number> {
  const [type, body] = batchSize === null ? ["application/json", VALUE] : [
    "application/vnd.kafka.json.v2+json",
    `{"records":[${Array(batchSize).fill(`{"value":${VALUE}}`)}]}`,
  ];
  Deno.writeTextFileSync(
    `${work}/post.lua`,
    `wrk.method = "POST"\nwrk.body = [==[${body}]==]`,
  );
  const { stdout } = await timed("wrk", [
    ...`-t 1 -c ${connections} -d ${SECONDS} --timeout 30 -s ${work}/post.lua`
      .split(" "),
    ...[
      "-H",
      `Content-Type: ${type}`,
      "-H",
      `Authorization: ${LOGIN.authorization}`,
    ],
    `http://127.0.0.1:${at}/topics/${topic}`,
  ]);
  equal(/Non-2xx|Socket errors/.test(stdout), false, stdout);
  return Number(/Requests\/sec: +([\d.]+)/.exec(stdout)![1]) * (batchSize ?? 1);
}

async function kafkaRequests(topic: string): Promise<number> {
  const target = {
    name: "kq",
    label: "kq",
    port,
    pids: [broker.pid],
    dataDirectory: `${work}/data`,
  } as const;
  const { requests, seconds } = await generator.run(target, "produce", topic, {
    batch: generator.batch({ records: 1, valueBytes: VALUE.length }),
    connections: 100,
    inFlight: 1,
    partitions: 1,
    acks: -1,
    seconds: SECONDS,
  });
  return requests / seconds;
}

async function kqProduce(topic: string): Promise<number> {
  const startMs = performance.now();
  await timed(kq, ["produce", topic, `${work}/lines.txt`, ...bootstrap]);
  return FILE_RECORDS / (performance.now() - startMs) * 1000;
}

async function measureStreams(): Promise<void> {
  await run("topic create streams");
  const client = new RestClient(`http://127.0.0.1:${restPort}`, LOGIN);
  await client.get("/topics/streams/records?timeout=0");
  const beforeMb = memoryMb(broker.pid, "VmRSS");
  const streams = Array.from(
    { length: STREAMS },
    () => client.events("/topics/streams/records"),
  );
  for (const stream of streams) await stream.next();
  let peakMb = 0;
  for (let count = 0; count < 10; count++) {
    await client.post("/topics/streams", VALUE);
    for (const stream of streams) {
      equal((await stream.next()).value!.data.offset, count);
    }
    peakMb = Math.max(peakMb, memoryMb(broker.pid, "VmRSS"));
  }
  for (const stream of streams) await stream.return(null);
  console.log(
    `${STREAMS} streams: ${Math.round(peakMb - beforeMb)} MB more than ${
      Math.round(beforeMb)
    } MB`,
  );
}

try {
  await broker.waitUntilReady(
    "kq",
    () => Deno.readTextFileSync(logOf("broker").err).includes("ready on"),
  );
  await run("user create bench --password-file -", "bench");
  await run("acl add bench all --topic *");
  await measureStreams();
  Deno.writeTextFileSync(`${work}/lines.txt`, "");
  for (let count = 0; count < FILE_RECORDS; count += 10_000) {
    Deno.writeTextFileSync(`${work}/lines.txt`, `${VALUE}\n`.repeat(10_000), {
      append: true,
    });
  }
  const loads: Record<string, (topic: string) => Promise<number>> = {
    "one record, Kafka's protocol": kafkaRequests,
    "one record, HTTP": (topic) => wrk(restPort, topic, null, 100),
    "one record, the REST Proxy's format": (topic) =>
      wrk(restPort, topic, 1, 100),
    "kq produce": kqProduce,
    "batches of 100": (topic) => wrk(restPort, topic, 100, 8),
  };
  const peerCommand = Deno.env.get("KQ_BENCH_PEER");
  if (peerCommand) {
    peer = new ManagedProcess(
      ["sh", "-c", `exec ${peerCommand}`],
      logOf("peer"),
      {
        BROKER: `127.0.0.1:${saslPort}`,
        PORT: `${peerPort}`,
      },
    );
    const client = new RestClient(`http://127.0.0.1:${peerPort}`, LOGIN);
    await peer.waitUntilReady(
      "the peer",
      () =>
        client.get("/topics").then(({ status }) => status === 200, () => false),
    );
    loads["one record, the peer"] = (topic) => wrk(peerPort, topic, 1, 100);
  }
  const results = new Map(
    Object.keys(loads).map((
      name,
    ) => [name, [] as [rate: number, cpuSeconds: number][]]),
  );
  // The first turn is the warm-up.
  for (let turn = 0; turn <= TURNS; turn++) {
    for (const [name, load] of Object.entries(loads)) {
      const topic = generator.newTopicName();
      await run(`topic create ${topic}`);
      const startSeconds = cpuSeconds(broker.pid), rate = await load(topic);
      if (turn > 0) {
        results.get(name)!.push([rate, cpuSeconds(broker.pid) - startSeconds]);
      }
      await pause(200);
      await run(`topic delete ${topic} --yes`);
    }
  }
  for (const [name, turns] of results) {
    turns.sort(([a], [b]) => a - b);
    const [rate, seconds] = turns[turns.length >> 1];
    const range = [turns[0], turns.at(-1)!].map(([rate]) => Math.round(rate))
      .join(" to ");
    console.log(
      `${name}: ${Math.round(rate)} records/s (${range}), broker CPU ${
        seconds.toFixed(1)
      } s`,
    );
  }
} finally {
  await peer?.end("SIGKILL");
  await broker.end("SIGKILL");
  await Deno.remove(work, { recursive: true });
}
