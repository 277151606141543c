// How long the largest allowed input of each kind holds the event loop of a broker that is limited to LIMIT_MB (1024).
//
// A tenant sends each input while a light client sends ApiVersions every millisecond. The table has the most CPU time
// that the broker's main thread used between two of them. It exits with 1 if one exceeds 100 ms. Linux only; the memory
// limit needs the permission to create a cgroup. ONLY=REGEX selects inputs by their titles. Apply files and manifests are
// read by commands: a second table has their whole CPU time under the same limit. For schemas, another user calls the
// registry meanwhile: the table adds the CPU time of the registry's thread, and the most of it that this user waited for.
//
// short: ONLY=schema scripts/bench limits

import { FrameStream } from "../../core/platform/rpc/frame_stream.ts";
import { MIB } from "../../core/platform/base/units.ts";
import { encodeBatch } from "../../core/platform/record/record_batch.ts";
import { framed } from "../../core/processing/schemas/framing.ts";
import { encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { TestClient } from "../../core/testing/fixtures/broker_fixture.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { startKq } from "../harness/brokers/single_broker.ts";
import { memoryLimit } from "../harness/environment/memory_limit.ts";
import { memoryMb } from "../harness/probe.ts";
import { HEAVY_REQUESTS, produceBatches } from "./loads/heavy_requests.ts";
import { APPLY_FILES, MANIFESTS, packedManifest } from "./loads/large_files.ts";
import {
  LARGE_SCHEMAS,
  largeVersion,
  protoMessage,
} from "./loads/large_schemas.ts";
import { connectTo, longestWait } from "./loads/stall_probe.ts";
import { wideRequests } from "./loads/wide_requests.ts";
import { registryCost } from "./loads/registry_probe.ts";

/** As in the manual's sizing. 512 MB holds the largest schemas or the largest Produce request, but not both. */
const LIMIT_MB = Number(Deno.env.get("LIMIT_MB") ?? 1024);
const HOLD_MS_MAX = 100;
/** Of the hundreds of wide requests, the table has the slowest. */
const WIDE_ROWS = 8;
const only = new RegExp(Deno.env.get("ONLY") ?? "");

const port = freePorts(3);
const [adminPort, registryPort] = [port + 1, port + 2];
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
using limit = memoryLimit(LIMIT_MB);
const command = Deno.args[0] ?? "dist/kq";
const limited = limit?.wrap(command, `${work}/limited`) ?? command;
const broker = await startKq({
  command: limited,
  port,
  work,
  settings: {
    "listeners":
      `PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${adminPort}`,
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="admin" user_other="other";',
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "super.users": "User:admin",
    "audit.topic.enable": "true",
    "group.initial.rebalance.delay.ms": "0",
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

type Row = readonly [
  title: string,
  result: string,
  cpuMs: number,
  ...registryMs: number[],
];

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
  const rssMb = memoryMb(pid, "VmRSS").toFixed(0);
  return [title, `${result}; RSS ${rssMb} MB`, Math.round(cpuMs)];
}

const print = (row: Row) => console.log(`| ${row.join(" | ")} |`);

async function report(title: string, job: () => Promise<string>) {
  if (!only.test(title)) return;
  if (!title.startsWith("schema")) return print(await measure(title, job));
  let row!: Row;
  const costs = await registryCost(
    pid,
    () => callRegistry("/config", undefined, "other"),
    async () => row = await measure(title, job),
  );
  print([...row, ...costs.map(Math.round)]);
}

/** @returns The HTTP status, and the id of the schema. */
async function callRegistry(
  path: string,
  body?: object,
  user = "admin",
): Promise<{ status: string; id: number }> {
  const response = await fetch(`http://127.0.0.1:${registryPort}${path}`, {
    method: body ? "POST" : "GET",
    headers: { authorization: `Basic ${btoa(`${user}:${user}`)}` },
    body: JSON.stringify(body),
  });
  return { status: `${response.status}`, id: (await response.json()).id };
}

async function asTenant(
  send: (client: TestClient) => Promise<number>,
): Promise<string> {
  const client = await connectTo(port);
  return `error code ${await send(client).finally(() => client.io.close())}`;
}

function produce(
  topic: string,
  records: readonly { key?: Uint8Array; value: Uint8Array }[],
  batchCount = 1,
): Promise<string> {
  const timestampMs = Date.now();
  const batch = encodeBatch({
    compression: "zstd",
    records: records.map((each) => ({ timestampMs, key: null, ...each })),
  });
  return asTenant((client) => produceBatches(client, topic, batch, batchCount));
}

async function validatedTopic(
  topic: string,
  partitionCount = 1,
): Promise<string> {
  await admin(
    `topic create ${topic} --partitions ${partitionCount} --config confluent.value.schema.validation=true`,
  );
  return `/subjects/${topic}-value/versions`;
}

async function measureSchemas(): Promise<void> {
  for (const [index, large] of LARGE_SCHEMAS.entries()) {
    const [title, topic] = [`schema, ${large.title}`, `a-s${index}`];
    if (!only.test(title)) continue;
    const path = await validatedTopic(topic);
    let id = 0;
    await report(`${title}, two versions`, async () => {
      ({ id } = await callRegistry(path, largeVersion(large, 1)));
      return (await callRegistry(path, largeVersion(large, 2))).status;
    });
    // It compiles the validator.
    const value = framed(id, Uint8Array.of(large.kind === "JSON" ? 49 : 0));
    await report(`${title}, first record`, () => produce(topic, [{ value }]));
  }
  await report("schema, 8 compatibility checks at once", async () => {
    const body = largeVersion(LARGE_SCHEMAS[0], 3);
    const responses = await Promise.all(
      Array.from(
        { length: 8 },
        () => callRegistry("/compatibility/subjects/a-s0-value/versions", body),
      ),
    );
    return [...new Set(responses.map(({ status }) => status))].join();
  });
  await report(
    "schema, all of them listed",
    async () => (await callRegistry("/schemas")).status,
  );
}

/** Two texts with one id, above every limit of the REST API: the replay must compare them. */
async function measureReplay(): Promise<void> {
  const title = "schema, written to _schemas";
  if (!only.test(title)) return;
  await callRegistry(await validatedTopic("a-stored"), { schema: '"int"' });
  await admin("acl add ANONYMOUS write --topic _schemas");
  const id = 1000;
  const records = [2, 3].map((version) => {
    const key = { keytype: "SCHEMA", subject: "a-stored-value", version };
    const schema = protoMessage("M", [...Array(4000 + version).keys()]);
    const value = { ...key, id, schemaType: "PROTOBUF", schema };
    return {
      key: encodeUtf8(JSON.stringify(key)),
      value: encodeUtf8(JSON.stringify(value)),
    };
  });
  await report(`${title}, replay and first record`, async () => {
    await produce("_schemas", records);
    return await produce("a-stored", [{ value: framed(id, Uint8Array.of(0)) }]);
  });
}

/** Each item of a value fails 90 alternatives, which nearly reaches the limit on steps. */
async function measureValues(): Promise<void> {
  const title = "schema validation";
  if (!only.test(title)) return;
  const anyOf = Array.from({ length: 90 }, (_, i) => ({ const: 89 - i }));
  const { id } = await callRegistry(await validatedTopic("a-values", 100), {
    schemaType: "JSON",
    schema: JSON.stringify({ items: { anyOf } }),
  });
  const cases: [string, items: number, records: number, batches: number][] = [
    ["100 batches of an 8 KiB value", 4000, 1, 100],
    ["a value of 200 KB", 100_000, 1, 1],
    ["a batch of 60,000 values", 0, 60_000, 1],
    ["a batch of 300,000 values", 0, 300_000, 1],
  ];
  for (const [name, itemCount, recordCount, batchCount] of cases) {
    const value = framed(id, encodeUtf8(`[${Array(itemCount).fill(0)}]`));
    await report(
      `${title}, ${name}`,
      () => produce("a-values", Array(recordCount).fill({ value }), batchCount),
    );
  }
}

/** These may end the registry's thread, which then rejects the tenant for a while. */
async function measureHeapLimit(): Promise<void> {
  const title = "schema validation, the largest JSON values";
  if (!only.test(title)) return;
  const { id } = await callRegistry(await validatedTopic("a-heap"), {
    schemaType: "JSON",
    schema: '{"uniqueItems": true}',
  });
  const items = {
    "10,000,000 objects": ["{},", 10_000_000],
    "490,000 objects in 8 MB": ['{"a":"xxxxx€"},', 490_000],
  } as const;
  for (const [name, [item, count]] of Object.entries(items)) {
    const value = framed(id, encodeUtf8(`[${item.repeat(count)}0]`));
    await report(`${title}, ${name}`, () => produce("a-heap", [{ value }]));
  }
  await report(
    `${title}, the next request`,
    async () => (await callRegistry("/subjects")).status,
  );
}

/** Runs a command that must reject its input. Bash's `times` prints the CPU time of its children last. */
async function measureCommand(
  title: string,
  expectedCode: number,
  args: string[],
): Promise<void> {
  const { code, stdout, stderr } = await new Deno.Command("bash", {
    args: ["-c", '"$@"; code=$?; times; exit $code', "bash", limited, ...args],
  }).output();
  const [output, error] = [stdout, stderr].map((bytes) =>
    new TextDecoder().decode(bytes).trim()
  );
  const cpuMs = [...output.matchAll(/(\d+)m([\d.]+)s/g)].slice(-2)
    .reduce(
      (sum, [, minutes, seconds]) => sum + 60_000 * +minutes + 1000 * +seconds,
      0,
    );
  // It accepted the input, or was killed, as at the memory limit.
  if (code !== expectedCode) Deno.exitCode = 1;
  print([
    title,
    `exit code ${code}: ${
      error.replaceAll(work, "").replaceAll("\n", " ").slice(0, 120)
    }`,
    Math.round(cpuMs),
  ]);
}

async function measureFiles(location: string): Promise<void> {
  console.log("\n| input | result | CPU ms |\n| --- | --- | ---: |");
  for (const [name, text] of Object.entries(APPLY_FILES)) {
    const [title, path] = [`apply file, ${name}`, `${work}/apply.yaml`];
    if (!only.test(title)) continue;
    await Deno.writeTextFile(path, text());
    await measureCommand(title, ExitCode.USAGE, [
      "apply",
      path,
      "--dry-run",
      "-b",
      `127.0.0.1:${port}`,
    ]);
  }
  const [{ name: backupId }] = Deno.readDirSync(`${location}/backups`);
  for (const [name, json] of Object.entries(MANIFESTS)) {
    const title = `manifest, ${name}`;
    if (!only.test(title)) continue;
    await Deno.writeFile(
      `${location}/backups/${backupId}`,
      packedManifest(json()),
    );
    await measureCommand(title, ExitCode.FAILED, [
      "backup",
      "verify",
      "--from",
      location,
    ]);
  }
}

try {
  for (const type of ["topic", "group", "transactional-id"]) {
    await admin(`acl add ANONYMOUS all --${type} a- --prefix`);
  }
  await admin("topic create a-t");
  await admin("topic create a-wide --partitions 100");
  await admin("produce a-t --transactional-id a-x", "x\n");
  await admin("offset seek a-g a-t 0 --execute");
  const [{ topicId }] = JSON.parse(await admin("topic describe a-t -o json"));
  console.log(
    "| input | result | longest hold, CPU ms | registry, CPU ms | another user's wait, CPU ms |\n| --- | --- | ---: | ---: | ---: |",
  );
  await admin(`backup create --to ${work}/backup --topic a-t --new-location`);
  await admin("config set group a-share share.auto.offset.reset=earliest");
  await measureSchemas();
  await measureReplay();
  await measureValues();
  await measureHeapLimit();
  for (const [title, send] of Object.entries(HEAVY_REQUESTS)) {
    await report(title, () => asTenant((client) => send(client, topicId)));
  }
  const wide: Row[] = [];
  for (const { title, frame } of wideRequests(topicId, only)) {
    const row = await measure(title, () => send(frame));
    if (row[2] > HOLD_MS_MAX) print(row);
    else wide.push(row);
  }
  wide.sort((a, b) => b[2] - a[2]).slice(0, WIDE_ROWS).forEach(print);
  console.log(
    `\n${wide.length} wide requests within the limit. Peak RSS ${
      memoryMb(pid, "VmHWM").toFixed(0)
    } MB, ${
      limit === null ? "without a memory limit" : `limited to ${LIMIT_MB} MB`
    }.`,
  );
  await broker.process.end("SIGKILL");
  await measureFiles(`${work}/backup`);
} finally {
  await broker.process.end("SIGKILL");
  await Deno.remove(work, { recursive: true });
}
