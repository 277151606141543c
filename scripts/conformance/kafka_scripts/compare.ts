// Runs the same command lines with Apache Kafka 4.4's tools and with kq's scripts, against one
// cluster, and compares their standard output and exit codes, and the words of their errors.
//
//   --broker kafka   the cluster is Apache Kafka instead of kq
//   --show           prints what Kafka's tools wrote
//
// usage: scripts/deno run -A scripts/conformance/kafka_scripts/compare.ts

import { type Admin, createAdmin } from "../../../core/client/admin.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { ConfigResourceType } from "../../../core/client/admin/types.ts";
import { waitUntil } from "../../../core/testing/wait_until.ts";
import {
  KraftCluster,
  type KraftNode,
} from "../../harness/brokers/kraft_cluster.ts";
import { KAFKA_4 } from "../../harness/java/apache_kafka.ts";
import { JavaTools, type ToolResult } from "../../harness/java/java_tools.ts";
import { UnavailableError } from "../../harness/unavailable.ts";
import { CASES, classOf, type ScriptCase } from "./cases.ts";
import {
  type Client,
  differences,
  FAILURES,
  FILES,
  SETUP,
  STDIN,
} from "./failures.ts";
import { freePorts } from "../../../core/testing/free_ports.ts";
import { type Properties, writeProperties } from "../../harness/properties.ts";

const CASE_COUNT = CASES.length + Object.values(FAILURES).flat().length;
const PLAIN =
  "org.apache.kafka.common.security.plain.PlainLoginModule required";
const [KAFKA_PREFIX, KQ_PREFIX] = ["x1-", "x2-"];

type Runner = (
  script: string,
  args: string[],
  stdin: string,
) => Promise<ToolResult>;

const runKq: Runner = async (script, args, stdin) => {
  const child = new Deno.Command(Deno.env.get("KQ") ?? "scripts/kq", {
    args: [`kafka-${script}.sh`, ...args],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
    signal: AbortSignal.timeout(60_000),
  }).spawn();
  await new Blob([stdin]).stream().pipeTo(child.stdin).catch(() => {});
  const { code, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  return { code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
};

/** The exit code and the output, without what may differ. */
async function resultOf(
  run: Runner,
  prefix: string,
  { line, stdin = "", files = {}, isUnordered, varies, codeOnly }: ScriptCase,
  { bootstrap, directory }: { bootstrap: string; directory: string },
): Promise<{ text: string; err: string }> {
  const fill = (text: string) =>
    text.replaceAll("@", prefix).replaceAll("%", KAFKA_PREFIX).replaceAll(
      "DIR",
      directory,
    );
  for (const [name, text] of Object.entries(files)) {
    Deno.writeTextFileSync(`${directory}/${name}`, fill(text));
  }
  const [script, ...words] = fill(line).split(" ");
  const server = script === "storage" ? [] : ["--bootstrap-server", bootstrap];
  const args = script === "cluster"
    ? [...words, ...server]
    : [...server, ...words];
  const { code, out, err } = await run(script, args, stdin);
  const own = line.includes("@") || Object.keys(files).length > 0
    ? out.replaceAll(KQ_PREFIX, KAFKA_PREFIX)
    : out;
  const lines = (varies ? own.replace(varies, "") : own).split("\n");
  if (isUnordered) lines.sort();
  return {
    text: `exit code ${code}\n${codeOnly ? "" : lines.join("\n")}`,
    err,
  };
}

/** Joins the group `%live`, and waits until it has committed. */
async function startMember(tools: JavaTools, bootstrap: string): Promise<void> {
  const server = [
    "--bootstrap-server",
    bootstrap,
    "--group",
    `${KAFKA_PREFIX}live`,
  ];
  const reading = [
    "--topic",
    `${KAFKA_PREFIX}a`,
    "--from-beginning",
    "--command-property",
    "auto.commit.interval.ms=100",
  ];
  await tools.start("member", classOf("console-consumer"), [
    ...server,
    ...reading,
  ]);
  await waitUntil(
    async () =>
      / 5 +5 +0 /.test(
        (await tools.respond(classOf("consumer-groups"), [
          ...server,
          "--describe",
        ])).out,
      ),
    "the member's commit",
    { timeoutMs: 120_000, intervalMs: 500 },
  );
}

/** Changes a setting and waits until both brokers have it, and with it all earlier metadata changes. */
async function waitForPropagation(
  admin: Admin,
  sequence: number,
): Promise<void> {
  const type = ConfigResourceType.broker;
  const name = "log.cleaner.backoff.ms";
  const value = String(20_000 + sequence);
  const [{ error }] = await admin.incrementalAlterConfigs([
    {
      resource: { type, name: "" },
      changes: [{ name, operation: "set", value }],
    },
  ]);
  if (error !== null) throw error;
  const brokers = [{ type, name: "1" }, { type, name: "2" }];
  await waitUntil(
    async () =>
      (await admin.describeConfigs(brokers, { keys: [name] }))
        .every(({ entries }) => entries[0]?.value === value),
    "the metadata on both brokers",
    { timeoutMs: 60_000, intervalMs: 10 },
  );
}

async function compare(tools: JavaTools, directory: string): Promise<number> {
  await using cluster = new KraftCluster({
    directory,
    nodes: ["broker,controller", "broker"],
    settings: (node) => ({
      ...saslSettings(node),
      "default.replication.factor": "1",
      "auto.create.topics.enable": "false",
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS",
      "offsets.topic.num.partitions": "1",
      "share.coordinator.state.topic.num.partitions": "1",
      "auto.leader.rebalance.enable": "false",
      "group.initial.rebalance.delay.ms": "0",
    }),
  });
  await cluster.format();
  await (Deno.args.includes("kafka")
    ? cluster.startKafka()
    : cluster.startKq());
  const runKafka: Runner = (script, args, stdin) =>
    tools.respond(classOf(script), args, stdin, { withHooks: true });
  const place = { bootstrap: cluster.bootstrap, directory };
  let failedCount = 0;
  using cleanup = new DisposableStack();
  const admin = createAdmin(denoHost(), {
    "bootstrap.servers": cluster.bootstrap,
  });
  cleanup.defer(() => admin.close());
  for (const [index, each] of CASES.entries()) {
    // The two tools may read from different brokers.
    await waitForPropagation(admin, index);
    if (each.line === "consumer-groups --describe --group %live") {
      await startMember(tools, cluster.bootstrap);
    }
    const kafka = await resultOf(runKafka, KAFKA_PREFIX, each, place);
    const kq = await resultOf(runKq, KQ_PREFIX, each, place);
    if (Deno.args.includes("--show")) {
      console.log(`$ ${each.line}\n${kafka.text}${kafka.err.slice(0, 300)}`);
    }
    if (kafka.text === kq.text) continue;
    failedCount++;
    console.log(
      `FAIL ${each.line}\n-- Kafka: ${kafka.text}\n-- kq: ${kq.text}\n${kq.err}`,
    );
  }
  for (const line of SETUP) {
    const [script, ...words] = line.split(" ");
    await tools.run(classOf(script), [
      "--bootstrap-server",
      cluster.bootstrap,
      ...words,
    ]);
  }
  await waitForPropagation(admin, CASES.length);
  return failedCount + await compareFailures(runKafka, cluster, directory);
}

/** A second listener, for a user who is not a super user. */
function saslSettings({ port, controllerPort, roles }: KraftNode): Properties {
  const listeners = `PLAINTEXT://127.0.0.1:${port},USERS://127.0.0.1:${
    port + 1
  }`;
  return {
    "listeners": roles === "broker"
      ? listeners
      : `${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
    "advertised.listeners": listeners,
    "listener.security.protocol.map":
      "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.users.plain.sasl.jaas.config": `${PLAIN} user_app="secret";`,
  };
}

/** @returns The number of cases that differ. */
async function compareFailures(
  runKafka: Runner,
  { nodes: [{ port }] }: KraftCluster,
  directory: string,
): Promise<number> {
  const login = (password: string) => ({
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.jaas.config": `${PLAIN} username="app" password="${password}";`,
  });
  const clients: [Client, number, Properties][] = [
    ["admin", port, {}],
    ["app", port + 1, login("secret")],
    ["wrongPassword", port + 1, login("wrong")],
    ["noBroker", freePorts(1), {
      "request.timeout.ms": "1000",
      "default.api.timeout.ms": "1500",
    }],
  ];
  for (const [name, text] of Object.entries(FILES)) {
    Deno.writeTextFileSync(`${directory}/${name}`, text);
  }
  let failedCount = 0;
  for (const [client, port, settings] of clients) {
    const file = `${directory}/${client}.properties`;
    writeProperties(file, settings);
    for (const [line, ...words] of FAILURES[client]) {
      const [script, ...rest] = line.replaceAll("%", KAFKA_PREFIX).replace(
        "DIR",
        directory,
      ).split(" ");
      const args = [
        "--bootstrap-server",
        `127.0.0.1:${port}`,
        "--command-config",
        file,
        ...rest,
      ];
      const [kafka, kq] = await Promise.all(
        [runKafka, runKq].map((run) => run(script, args, STDIN)),
      );
      const found = differences(words, kafka, kq);
      if (found.length === 0) continue;
      failedCount++;
      console.log(
        `FAIL ${client}: ${line}\n${found.join("\n")}\n-- Kafka: ${
          (kafka.out + kafka.err).slice(0, 600)
        }\n-- kq: ${kq.out}${kq.err}`,
      );
    }
  }
  return failedCount;
}

const directory = Deno.makeTempDirSync({ prefix: "kq-kafka-scripts-" });
try {
  const tools = await JavaTools.open(KAFKA_4, "warn");
  const failedCount = await compare(tools, directory).finally(() =>
    tools.close()
  );
  console.log(
    `${CASE_COUNT - failedCount} passed, ${failedCount} failed, 0 skipped`,
  );
  Deno.exitCode = failedCount === 0 ? 0 : 1;
} catch (error) {
  if (!(error instanceof UnavailableError)) throw error;
  console.log(`${error.message}\n0 passed, 0 failed, ${CASE_COUNT} skipped`);
} finally {
  Deno.removeSync(directory, { recursive: true });
}
