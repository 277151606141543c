// Spring Kafka (also with retry topics), Kafka Connect and Kafka Streams write dead letters, and
// kq queue redrive must return each original record, without the error headers.
//
// usage: deno run -A scripts/conformance/dead_letters.ts

import { deepEqual, equal, match } from "node:assert/strict";
import { startTestBroker } from "../../core/testing/fixtures/command_world.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import {
  deadLettersClassPath,
  SMALL_JVM,
} from "../harness/java/apache_kafka.ts";
import { compileProgram } from "../harness/java/compile.ts";
import { ManagedProcess } from "../harness/process.ts";
import { UnavailableError } from "../harness/unavailable.ts";

/** Each topic, with the library and the group that its dead letters name. */
const SOURCES = [
  ["spring", "Spring Kafka", "plain"],
  ["retrying", "Spring Kafka", "retrying"],
  ["connect", "Kafka Connect", "connect-sink"],
  ["streams", "Kafka Streams", null],
] as const;
const FORMAT = ["-f", "%p|%k|%v|%h{%k=%v,}\\n"];

const libraries = await deadLettersClassPath();
if (libraries === null) throw new UnavailableError("needs Java and Maven");
const classPath = await compileProgram(
  libraries,
  new URL("clients/DeadLetters.java", import.meta.url),
);
const work = await Deno.makeTempDir({ prefix: "kq-dead-letters-" });
console.log(`the log is in ${work} until the check has passed`);
const broker = await startTestBroker(`${work}/data`);

async function kq(words: string[], stdin?: string): Promise<string> {
  const { exitCode, stdout, stderr } = await broker.kq(words, { stdin });
  equal(exitCode, 0, `kq ${words.join(" ")}: ${stderr}`);
  return stdout;
}

async function writeDeadLetters(): Promise<void> {
  const topics = SOURCES.flatMap(([topic]) => [topic, `${topic}-dlt`]);
  await kq(["topic", "create", ...topics, "retrying-retry", "-p", "2"]);
  for (const [topic] of SOURCES) {
    await kq(
      ["produce", topic, "-p", "1", "-k", ":", "-H", "own=1"],
      "a:1\nb:{bad\nc:3\n",
    );
  }
  const log = `${work}/java.log`;
  const java = new ManagedProcess([
    ...["java", ...SMALL_JVM, "-cp", classPath, "DeadLetters"],
    ...[broker.address, work, `${freePorts()}`],
  ], { out: log, err: log });
  try {
    for (const [topic] of SOURCES) {
      await java.waitUntilReady(
        `the dead letter of ${topic}`,
        async () =>
          Number(await kq(["consume", `${topic}-dlt`, "--count"])) > 0,
        { timeoutMs: 300_000, intervalMs: 1000 },
      );
    }
  } finally {
    await java.end("SIGKILL");
  }
}

async function checkRedrive(
  [topic, library, group]: typeof SOURCES[number],
): Promise<void> {
  const redrive = ["queue", "redrive", `${topic}-dlt`];
  const untrusted = await broker.kq(redrive);
  equal(untrusted.exitCode, 1);
  match(untrusted.stderr, new RegExp(`"${topic}" as its source.*${library}`));

  const [row, ...others] = JSON.parse(
    await kq([...redrive, "--source", topic, "-o", "json"]),
  );
  deepEqual(
    [row.source, row.group, row.readFrom, others],
    [`${topic}:1:1`, group, "source", []],
  );
  match(row.reason, /\w/);
  equal(
    await kq(["consume", `${topic}:1`, "-s", "3", "--until-end", ...FORMAT]),
    "1|b|{bad|own=1,kq.redrive.count=1,\n",
  );

  // Only the dead letter's own copy, which has no headers in Kafka Streams.
  await kq(["topic", "create", `${topic}-other`, "-p", "1"]);
  await kq([...redrive, "--to", `${topic}-other`, "--untracked", "--yes"]);
  match(
    await kq(["consume", `${topic}-other`, "--until-end", ...FORMAT]),
    /^0\|b\|\{bad *\|(own=1,)?kq\.redrive\.count=1,\n$/,
  );
  console.log(`ok: ${topic} (${library}): ${row.reason.split("\n")[0]}`);
}

try {
  await writeDeadLetters();
  for (const source of SOURCES) await checkRedrive(source);
} finally {
  await broker.stop();
}
await Deno.remove(work, { recursive: true });
