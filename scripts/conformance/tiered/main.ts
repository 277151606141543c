// Compares a tiered topic on kq with MinIO, and on Apache Kafka 4.4 with its local plug-in,
// through Kafka 4.4's tools and clients. Each broker is killed and restarted halfway.
//
// usage: scripts/deno run -A scripts/conformance/tiered/main.ts [garage]

import { freePorts } from "../../../core/testing/free_ports.ts";
import { waitForValue } from "../../../core/testing/wait_until.ts";
import { KraftCluster } from "../../harness/brokers/kraft_cluster.ts";
import { startKq } from "../../harness/brokers/single_broker.ts";
import {
  KAFKA_4,
  requireKafkaClassPath,
  SMALL_JVM,
  tieredPluginClassPath,
  toolArgs,
} from "../../harness/java/apache_kafka.ts";
import { compileProgram } from "../../harness/java/compile.ts";
import { JavaTools } from "../../harness/java/java_tools.ts";
import { startGarage, startMinio } from "../../harness/object_servers.ts";
import { timed } from "../../harness/probe.ts";
import { UnavailableError } from "../../harness/unavailable.ts";

const TOOLS = "org.apache.kafka.tools";
const TOPIC = "tiered";
const FAST = {
  "remote.log.manager.task.interval.ms": "500",
  "log.retention.check.interval.ms": "500",
  "log.initial.task.delay.ms": "500",
  "transaction.state.log.num.partitions": "1",
  "offsets.topic.num.partitions": "1",
};

const directory = await Deno.makeTempDir({ prefix: "kq-tiered-" });
const clientPath = await compileProgram(
  await requireKafkaClassPath(KAFKA_4),
  new URL("./TieredClient.java", import.meta.url),
);
const tools = await JavaTools.open(KAFKA_4);

/** What the tools and clients see, by name. */
async function observe(
  bootstrap: string,
  restart: () => Promise<void>,
): Promise<Map<string, string>> {
  const facts = new Map<string, string>();
  const tool = (name: string, ...args: string[]) =>
    tools.respond(name, ["--bootstrap-server", bootstrap, ...args]);
  const outcome = ({ out, err }: { out: string; err: string }) => {
    if (/InvalidConfigurationException/.test(out + err)) return "rejected";
    if (/exception/i.test(out + err)) throw new Error(out + err);
    return "ok";
  };
  const create = (topic: string, ...configs: string[]) =>
    tool(
      `${TOOLS}.TopicCommand`,
      ...["--create", "--topic", topic],
      ...["remote.storage.enable=true", ...configs]
        .flatMap((config) => ["--config", config]),
    ).then(outcome);
  const alter = async (configs: string) =>
    facts.set(
      `alter ${configs}`,
      await tool(
        `${TOOLS}.ConfigCommand`,
        ...["--alter", "--topic", TOPIC, "--add-config", configs],
      ).then(outcome),
    );
  const offsetAt = async (time: string) =>
    (await tool(`${TOOLS}.GetOffsetShell`, "--topic", TOPIC, "--time", time))
      .out.trim();
  const client = async (when: string, action: string) => {
    const args = toolArgs(clientPath, "TieredClient", [
      bootstrap,
      TOPIC,
      action,
    ]);
    const { stdout } = await timed("java", [...SMALL_JVM, ...args]);
    for (const line of stdout.trim().split("\n")) {
      const [name, value] = line.split(": ");
      facts.set(`${when}${name}`, value);
    }
  };

  for (
    const configs of [
      ["cleanup.policy=compact"],
      ["retention.ms=1000", "local.retention.ms=2000"],
      ["retention.bytes=1000", "local.retention.bytes=-1"],
      ["local.retention.ms=1000", "remote.copy.lag.ms=2000"],
    ]
  ) facts.set(`create with ${configs}`, await create("invalid", ...configs));
  facts.set(
    "create",
    await create(
      TOPIC,
      ...[
        "retention.ms=-1",
        "local.retention.ms=1000",
        "segment.bytes=1048576",
      ],
    ),
  );
  await client("", "write");
  for (
    const time of ["earliest", "latest", "earliest-local", "latest-tiered"]
      .concat("earliest-pending-upload", "1700000001100")
  ) facts.set(`kafka-get-offsets ${time}`, await offsetAt(time));

  const file = `${directory}/offsets.json`;
  const partitions = [{ topic: TOPIC, partition: 0, offset: 1000 }];
  await Deno.writeTextFile(file, JSON.stringify({ version: 1, partitions }));
  const deleted = await tool(
    `${TOOLS}.DeleteRecordsCommand`,
    ...["--offset-json-file", file],
  );
  facts.set("kafka-delete-records", deleted.out.trim().split("\n").at(-1)!);
  await client("after deletion, ", "read");
  await restart();
  const consumed = await tool(
    `${TOOLS}.consumer.ConsoleConsumer`,
    ...["--topic", TOPIC, "--partition", "0", "--offset", "2000"],
    ...["--max-messages", "1", "--timeout-ms", "120000"],
  );
  facts.set("kafka-console-consumer after a kill", consumed.out.slice(0, 9));
  // Apache Kafka's copy task reloads this offset, so copying must not be disabled earlier.
  await waitForValue(
    () => offsetAt("latest-tiered"),
    (offset) => offset === facts.get("kafka-get-offsets latest-tiered"),
    "the latest tiered offset after a kill",
  );
  await alter("remote.storage.enable=false");
  await alter("remote.log.copy.disable=true,retention.ms=1000000000000");
  await alter("remote.log.copy.disable=true,local.retention.ms=-2");
  await tools.run(
    `${TOOLS}.ConsoleProducer`,
    ["--bootstrap-server", bootstrap, "--topic", TOPIC],
    "pending\n",
  );
  facts.set("not copied yet", await offsetAt("earliest-pending-upload"));
  await alter("remote.storage.enable=false,remote.log.delete.on.disable=true");
  return facts;
}

async function onKq() {
  const start = Deno.args[0] === "garage" ? startGarage : startMinio;
  await using server = await start(directory);
  for (const [name, value] of Object.entries(server.env)) {
    Deno.env.set(name, value);
  }
  const options = {
    work: directory,
    port: freePorts(2),
    settings: { ...FAST, "remote.log.storage.url": server.url("kq") },
  };
  let broker = await startKq(options);
  try {
    return await observe(`127.0.0.1:${options.port}`, async () => {
      await broker.process.end("SIGKILL");
      broker = await startKq(options);
    });
  } finally {
    await broker.stop();
  }
}

async function onKafka() {
  const plugin = await tieredPluginClassPath();
  if (plugin === null) throw new UnavailableError("needs Java and Maven");
  await Deno.mkdir(`${directory}/remote`);
  await using cluster = await KraftCluster.start({
    directory: `${directory}/kafka`,
    settings: {
      ...FAST,
      "remote.log.storage.system.enable": "true",
      "remote.log.storage.manager.class.name":
        "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
      "remote.log.storage.manager.class.path": plugin,
      "rsm.config.dir": `${directory}/remote`,
      "remote.log.metadata.manager.listener.name": "PLAINTEXT",
      "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
      "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
      "rlmm.config.remote.log.metadata.topic.min.isr": "1",
    },
  });
  return await observe(cluster.bootstrap, async () => {
    await cluster.stop("SIGKILL");
    await cluster.startKafka();
  });
}

try {
  const [kq, kafka] = [await onKq(), await onKafka()];
  for (const [name, expected] of kafka) {
    const actual = kq.get(name);
    if (actual === expected) console.log(`same     ${name}: ${actual}`);
    else {
      console.log(`DIFFERS  ${name}: kq ${actual}, Apache Kafka ${expected}`);
      Deno.exitCode = 1;
    }
  }
  if (Deno.exitCode === 0) await Deno.remove(directory, { recursive: true });
} finally {
  await tools.close();
}
