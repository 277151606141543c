// The same stream application as a process of kq and of Kafka Streams 3.9.1, on a broker of kq.

import { fileURLToPath } from "node:url";
import { pause } from "../../../core/testing/wait_until.ts";
import { createAdmin, createConsumer } from "../../../library.ts";
import { startKq, stopCleanly } from "../../harness/brokers/single_broker.ts";
import { kafkaClassPath, toolArgs } from "../../harness/java/apache_kafka.ts";
import { compileProgram } from "../../harness/java/compile.ts";
import { signalUnlessExited } from "../../harness/process.ts";

const PORT = Number(Deno.env.get("KQ_PORTS")?.split("-")[0] ?? 29496);
const LOOK_MS = 200;
export const CONFIG = { "bootstrap.servers": `127.0.0.1:${PORT}` };
/** A free address for the metrics of an application. */
export const METRICS = `127.0.0.1:${PORT + 1}`;
export const SIDES = ["kq", "java"] as const;

export type Side = typeof SIDES[number];
/** Starts an application: `words` or `latest`, named after the files in this folder. */
export type Start = (
  side: Side,
  program: string,
  config: Record<string, string>,
  kqFlags?: readonly string[],
) => Deno.ChildProcess;

/** Compiles the Java application, and returns its class path. */
async function javaProgram(): Promise<string> {
  const classPath = await kafkaClassPath();
  if (classPath === null) {
    console.error(
      "bench: Kafka Streams cannot be had here: it takes Java, Maven",
    );
    Deno.exit(1);
  }
  return await compileProgram(
    classPath,
    new URL("./StreamsLoad.java", import.meta.url),
  );
}

/** Runs a job with a broker, and stops everything that it has started. */
export async function withPrograms(
  kq: string,
  job: (start: Start) => Promise<void>,
  { hasJava = true } = {},
): Promise<void> {
  const javaPath = hasJava ? await javaProgram() : "";
  const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
  const broker = await startKq({
    command: kq,
    port: PORT,
    directory: `${work}/kq`,
    settings: {
      "group.initial.rebalance.delay.ms": "0",
    },
  });
  const started: Deno.ChildProcess[] = [];
  try {
    await job((side, program, config, flags = []) => {
      const pairs = Object.entries({
        ...CONFIG,
        "state.dir": `${work}/state`,
        ...config,
      }).map((pair) => pair.join("="));
      const file = fileURLToPath(new URL(`${program}.ts`, import.meta.url));
      const [command, args] = side === "kq"
        ? [kq, [
          "streams",
          "run",
          file,
          ...flags,
          ...pairs.map((pair) => `--override=${pair}`),
        ]]
        : ["java", toolArgs(javaPath, "StreamsLoad", [program, ...pairs])];
      started.push(new Deno.Command(command, { args, stdout: "null" }).spawn());
      return started.at(-1)!;
    });
  } finally {
    await Promise.allSettled(started.map(kill));
    await stopCleanly(broker);
    await Deno.remove(work, { recursive: true });
  }
}

export async function kill(program: Deno.ChildProcess): Promise<void> {
  signalUnlessExited(program, "SIGKILL");
  await program.status;
}

/** Recreates topics as empty topics with one partition. */
export async function renewTopics(...names: string[]): Promise<void> {
  const admin = createAdmin(CONFIG);
  await admin.deleteTopics(names);
  await admin.createTopics(names.map((name) => ({ name, partitionCount: 1 })));
  admin.close();
}

/** Waits until an application has committed these offsets, by topic. */
export async function untilCommitted(
  group: string,
  wanted: Record<string, number>,
): Promise<void> {
  const admin = createAdmin(CONFIG);
  for (let isDone = false; !isDone;) {
    await pause(LOOK_MS);
    const [{ value }] = await admin.listGroupOffsets([{
      group,
      partitions: null,
    }]);
    isDone = Object.entries(wanted).every(([name, count]) =>
      value?.some((place) => place.topic === name && place.offset >= count)
    );
  }
  admin.close();
}

/** Seconds from the start of a program until a topic has a committed record. */
export async function secondsToOutput(
  topic: string,
  start: () => Deno.ChildProcess,
): Promise<number> {
  const consumer = createConsumer({
    ...CONFIG,
    "isolation.level": "read_committed",
  });
  consumer.assign([{ topic, partition: 0 }]);
  consumer.seekToBeginning();
  await consumer.poll(LOOK_MS);
  const startMs = performance.now();
  const program = start();
  for (let count = 0; count === 0;) count = (await consumer.poll(1000)).length;
  const seconds = (performance.now() - startMs) / 1000;
  consumer.close();
  await kill(program);
  return seconds;
}
