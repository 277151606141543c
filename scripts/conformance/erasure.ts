// Erases records on three real nodes under load. grep must find the text in every node's folder
// before, and in none afterwards, while a group reads every other record once.
//
// usage: scripts/conformance/erasure.ts [--clients] [--kafka]      $KQ is the executable; default: from source
//
//   --clients   every client of the suite then reads across the gaps
//   --kafka     Apache Kafka then starts on the nodes' directories, and serves the same records

import { deepEqual, equal } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { createGroupConsumer } from "../../core/client/group_consumer.ts";
import { createProducer } from "../../core/client/producer.ts";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { denoHost } from "../../core/platform/host/deno_host.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { KraftCluster, runKq } from "../harness/brokers/kraft_cluster.ts";
import { mustRun } from "../harness/commands.ts";
import { findGo } from "../harness/go.ts";
import { verifySegments } from "../harness/java/dump_log_segments.ts";
import { clientKinds } from "./suite/client_kinds.ts";

const SECRET = "12-Elm-Street";
const LOAD_MS = 3000;
const SECRET_COUNT = 100;
const CATCH_UP_MS = 60_000;

const directory = await Deno.makeTempDir({ prefix: "kq-erasure-" });
await using stack = new AsyncDisposableStack();
stack.defer(() => Deno.remove(directory, { recursive: true }));
const cluster = stack.use(
  new KraftCluster({
    directory,
    nodes: 3,
    isFormattedByKq: true,
    kq: Deno.env.get("KQ"),
  }),
);
const config = { "bootstrap.servers": cluster.bootstrap };

function kq(line: string, stdin?: string): Promise<string> {
  return mustRun([...line.split(" "), "-b", cluster.bootstrap], { stdin });
}

/** For each node, whether a file has the secret. */
function grep(): boolean[] {
  return cluster.nodes.map(({ dataDirectory }) => {
    const args = ["-rqF", SECRET, dataDirectory];
    const { code, stderr } = new Deno.Command("grep", { args }).outputSync();
    // A temporary file may be gone when grep opens it.
    const errors = decodeUtf8(stderr).replaceAll(/.*No such file.*\n/g, "");
    equal(errors, "");
    return code === 0;
  });
}

async function eraseUnderLoad(): Promise<void> {
  await kq("topic create orders -p 3 -r 3 -c segment.bytes=1048576");
  const producer = createProducer(denoHost(), config);
  const consumer = createGroupConsumer(denoHost(), {
    ...config,
    "group.id": "billing",
    "auto.offset.reset": "earliest",
  });
  consumer.subscribe(["orders"]);
  const read: number[] = [];
  let sentCount = 0, secretCount = 0, longestMs = 0;
  let isWriting = true, readsUntilMs = Infinity;
  const writing = (async () => {
    while (isWriting) {
      const values = Array.from(
        { length: 50 },
        () => `${sentCount++}`.padEnd(200),
      );
      if (secretCount++ < SECRET_COUNT) {
        values.splice(secretCount % 50, 0, SECRET);
      }
      const startMs = performance.now();
      await Promise.all(
        values.map((value, key) =>
          producer.send({ topic: "orders", key: `${key}`, value })
        ),
      );
      if (secretCount > SECRET_COUNT) {
        longestMs = Math.max(longestMs, performance.now() - startMs);
      }
      await pause(5);
    }
  })();
  const reading = (async () => {
    while (
      isWriting || (read.length < sentCount && performance.now() < readsUntilMs)
    ) {
      for (const { records } of await consumer.poll(100)) {
        for (const { value } of records) {
          const text = decodeUtf8(value!);
          if (text !== SECRET) read.push(Number(text));
        }
      }
    }
  })();
  while (secretCount <= SECRET_COUNT) await Promise.race([writing, pause(100)]);
  await kq("offset seek idle orders earliest --execute");
  const idleOffsets = await kq("offset export idle");
  await pause(LOAD_MS);

  deepEqual(grep(), [true, true, true]);
  const beforeMs = longestMs, startMs = performance.now();
  longestMs = 0;
  const rows: { records: number }[] = JSON.parse(
    await kq(`topic erase orders --grep ${SECRET} --yes -o json`),
  );
  const eraseMs = performance.now() - startMs, duringMs = longestMs;
  deepEqual(grep(), [false, false, false]);
  equal(rows.reduce((sum, { records }) => sum + records, 0), SECRET_COUNT);

  await pause(LOAD_MS);
  readsUntilMs = performance.now() + CATCH_UP_MS;
  isWriting = false;
  await writing;
  await reading;
  await consumer.commitSync();
  await Promise.all([producer.close(), consumer.close()]);
  deepEqual(read.sort((a, b) => a - b), [...Array(sentCount).keys()]);
  const lagOf = async (group: string): Promise<number> =>
    JSON.parse(await kq(`group describe ${group} --sample 0s -o json`))[0].lag;
  equal(await lagOf("billing"), 0);
  equal(await kq("offset export idle"), idleOffsets);
  equal(await lagOf("idle"), sentCount + SECRET_COUNT);
  equal(await kq("consume orders --count"), `${sentCount}\n`);
  await kq("cluster verify orders");
  console.log(
    `ok   erased ${SECRET_COUNT} of ${sentCount + SECRET_COUNT} records in ${
      eraseMs.toFixed(0)
    } ms; the slowest write took ${duringMs.toFixed(0)} ms, and ${
      beforeMs.toFixed(0)
    } ms before`,
  );
}

/** Leaves gaps at the start, in the middle and at the end of batches and segments. @returns The other offsets. */
async function leaveGaps(): Promise<number[]> {
  await kq("topic create gaps -p 1 -r 3");
  const kept: number[] = [];
  let offset = 0;
  // Each erasure ends a segment. `x` is erased, and a word is a batch.
  for (
    const segment of [
      "x x xo oxo ox",
      "o xx x",
      "x",
      "oxo xo o",
      "o x x o x x x",
    ]
  ) {
    for (const [index, batch] of segment.split(" ").entries()) {
      const lines = [...batch].map((letter) => {
        if (letter === "o") kept.push(offset);
        return `${letter === "x" ? SECRET : "kept"} ${offset++}\n`;
      });
      await kq(
        `produce gaps -z ${index % 2 ? "gzip" : "none"}`,
        lines.join(""),
      );
    }
    await kq(`topic erase gaps --grep ${SECRET} --yes`);
  }
  return kept;
}

async function readWithClients(kept: readonly number[]): Promise<void> {
  for (const kind of clientKinds) {
    const client = await kind.open(cluster.bootstrap);
    try {
      const sources = [{
        topic: "gaps",
        partition: 0,
        offset: 0,
        count: kept.length,
      }];
      const [records] = await client.call("consume", { sources });
      deepEqual(
        records.map(({ offset, value }) => [offset, value]),
        kept.map((offset) => [offset, `kept ${offset}`]),
      );
      console.log(`ok   ${kind.name} reads across the gaps`);
    } catch (error) {
      console.log(`FAIL ${kind.name}: ${(error as Error).message}`);
      Deno.exitCode = 1;
    } finally {
      await client.close();
    }
  }
}

/** kafka-go is no client of the suite. At the erased end of the log, it must neither panic nor start again. */
async function readWithKafkaGo(kept: readonly number[]): Promise<void> {
  const source = fileURLToPath(new URL("clients/kafka_go", import.meta.url));
  const args = ["run", "-C", source, ".", cluster.bootstrap, "gaps"];
  const { stdout, stderr } = await new Deno.Command(await findGo(), { args })
    .output();
  equal(
    decodeUtf8(stdout),
    kept.map((offset) => `${offset} kept ${offset}\n`).join(""),
    decodeUtf8(stdout) + decodeUtf8(stderr),
  );
  console.log("ok   kafka-go reads across the gaps");
}

async function switchToKafka(records: string): Promise<void> {
  for (
    const { outcome, feature, reason } of await verifySegments(
      cluster.nodes[0].dataDirectory,
    )
  ) {
    equal(outcome, "pass", `${feature}: ${reason}`);
  }
  await Promise.all(cluster.nodes.map(async (node) => {
    const { code, output } = await runKq(node, ["kraft", "export", node.file]);
    equal(code, 0, output);
  }));
  await cluster.startKafka();
  await kq("wait cluster --for 2m");
  equal(await readAll(), records);
  console.log("ok   Apache Kafka serves the same records");
}

async function readAll(): Promise<string> {
  const lines = await kq(
    "consume orders gaps --until-end -f %t:%p:%o:%d:%k:%v\\n",
  );
  return lines.split("\n").sort().join("\n");
}

await cluster.format();
await cluster.startKq();
await kq("wait cluster --for 1m");
await eraseUnderLoad();
const kept = await leaveGaps();
if (Deno.args.includes("--clients")) {
  await readWithKafkaGo(kept);
  await readWithClients(kept);
}
const records = await readAll();
await cluster.stop();
for (const { dataDirectory } of cluster.nodes) {
  await mustRun(["log", "verify", dataDirectory]);
}
deepEqual(grep(), [false, false, false]);
console.log("ok   kq log verify finds no fault");
if (Deno.args.includes("--kafka")) await switchToKafka(records);
