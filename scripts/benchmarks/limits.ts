// How long the largest allowed input of each kind holds the event loop of a broker that is limited to 512 MB.
//
// A tenant sends each input while a light client sends ApiVersions every millisecond. The table has the most CPU time
// that the broker's main thread used between two of them. It exits with 1 if one exceeds 100 ms. Linux only; the memory
// limit needs the permission to create a cgroup. ONLY=REGEX selects inputs by their titles.
//
// short: ONLY=schema scripts/bench limits

import { FrameStream } from "../../core/platform/rpc/frame_stream.ts";
import { MIB } from "../../core/platform/base/units.ts";
import { encodeBatch } from "../../core/platform/record/record_batch.ts";
import { framed } from "../../core/processing/schemas/framing.ts";
import { produceOne } from "../../core/testing/fixtures/broker_fixture.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { startKq } from "../harness/brokers/single_broker.ts";
import { memoryLimit } from "../harness/environment/memory_limit.ts";
import { memoryMb } from "../harness/probe.ts";
import { LARGE_SCHEMAS, largeVersion } from "./loads/large_schemas.ts";
import { connectTo, longestWait } from "./loads/stall_probe.ts";
import { wideRequests } from "./loads/wide_requests.ts";

const LIMIT_MB = 512;
const HOLD_MS_MAX = 100;
/** Of the hundreds of wide requests, the table has the slowest. */
const WIDE_ROWS = 8;
const only = new RegExp(Deno.env.get("ONLY") ?? "");

const port = freePorts(3);
const [adminPort, registryPort] = [port + 1, port + 2];
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
using limit = memoryLimit(LIMIT_MB);
const command = Deno.args[0] ?? "dist/kq";
const broker = await startKq({
  command: limit?.wrap(command, `${work}/limited`) ?? command,
  port,
  work,
  settings: {
    "listeners":
      `PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${adminPort}`,
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="admin";',
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "super.users": "User:admin",
    "audit.topic.enable": "true",
    "auto.create.topics.enable": "false",
    "schema.registry.listeners": `127.0.0.1:${registryPort}`,
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
  },
});
const { pid } = broker.process;

async function admin(line: string, stdin = ""): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand([
    ...line.split(" "),
    ...[
      `bootstrap.servers=127.0.0.1:${adminPort}`,
      "security.protocol=SASL_PLAINTEXT",
      "sasl.mechanism=PLAIN",
      "sasl.username=admin",
      "sasl.password=admin",
    ].flatMap((setting) => ["-X", setting]),
  ], { stdin });
  if (exitCode !== 0) throw new Error(`kq ${line}: ${stderr}`);
  return stdout;
}

/** @returns The size of the response. */
async function send(frame: Uint8Array): Promise<string> {
  const { io } = await connectTo(port);
  await io.write(frame);
  const response = await new FrameStream(io, { frameMaxBytes: 200 * MIB })
    .next();
  io.close();
  return response === null ? "closed" : `${response.length} bytes`;
}

type Row = readonly [title: string, result: string, cpuMs: number];

async function measure(
  title: string,
  job: () => Promise<string>,
): Promise<Row> {
  let result = "";
  const { cpuMs } = await longestWait(
    { port, pid },
    async () => result = await job(),
  );
  if (cpuMs > HOLD_MS_MAX) Deno.exitCode = 1;
  return [title, result, Math.round(cpuMs)];
}

const print = (row: Row) => console.log(`| ${row.join(" | ")} |`);

/** @returns The HTTP status, and the id of the schema. */
async function register(
  topic: string,
  body: object,
): Promise<{ status: string; id: number }> {
  const response = await fetch(
    `http://127.0.0.1:${registryPort}/subjects/${topic}-value/versions`,
    {
      method: "POST",
      headers: { authorization: `Basic ${btoa("admin:admin")}` },
      body: JSON.stringify(body),
    },
  );
  return { status: `${response.status}`, id: (await response.json()).id };
}

/** The first record of a schema compiles its validator. */
async function produce(topic: string, id: number): Promise<string> {
  const value = framed(id, Uint8Array.of(0));
  const client = await connectTo(port);
  const { errorCode } = await produceOne(
    client,
    topic,
    encodeBatch({ records: [{ timestampMs: Date.now(), key: null, value }] }),
  );
  client.io.close();
  return `error code ${errorCode}`;
}

async function measureSchemas(): Promise<void> {
  for (const [index, large] of LARGE_SCHEMAS.entries()) {
    const [title, topic] = [`schema, ${large.title}`, `a-s${index}`];
    if (!only.test(title)) continue;
    await admin(
      `topic create ${topic} --config confluent.value.schema.validation=true`,
    );
    let id = 0;
    for (const version of [1, 2, 3500]) {
      const body = largeVersion(large, version);
      const name = version > 2 ? "above the limit" : `version ${version}`;
      print(
        await measure(`${title}, ${name}`, async () => {
          const result = await register(topic, body);
          id = result.id ?? id;
          return result.status;
        }),
      );
    }
    print(await measure(`${title}, first record`, () => produce(topic, id)));
  }
}

try {
  for (const type of ["topic", "group", "transactional-id"]) {
    await admin(`acl add ANONYMOUS all --${type} a- --prefix`);
  }
  await admin("topic create a-t");
  await admin("produce a-t --transactional-id a-x", "x\n");
  await admin("offset seek a-g a-t 0 --execute");
  const [{ topicId }] = JSON.parse(await admin("topic describe a-t -o json"));
  console.log(
    "| input | result | longest hold, CPU ms |\n| --- | --- | ---: |",
  );
  await measureSchemas();
  const wide: Row[] = [];
  for (const { title, frame } of wideRequests(topicId)) {
    if (only.test(title)) wide.push(await measure(title, () => send(frame)));
  }
  wide.sort((a, b) => b[2] - a[2])
    .filter(([, , cpuMs], index) => index < WIDE_ROWS || cpuMs > HOLD_MS_MAX)
    .forEach(print);
  console.log(
    `\n${wide.length} wide requests. Peak RSS ${
      memoryMb(pid, "VmHWM").toFixed(0)
    } MB, ${
      limit === null ? "without a memory limit" : `limited to ${LIMIT_MB} MB`
    }.`,
  );
} finally {
  await broker.process.end("SIGKILL");
  await Deno.remove(work, { recursive: true });
}
