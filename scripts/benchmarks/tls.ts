// kq and Apache Kafka over TLS in one run: producing, consuming, new connections. See
// scripts/bench. Both start fresh in each round, and take turns. Keys are of the curve P-256.
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench tls

import {
  identity,
  testAuthority,
} from "../../core/testing/fixtures/certificates.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import {
  type Broker,
  startKafka,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import { kafkaClassPath, toolArgs } from "../harness/java/apache_kafka.ts";
import { cpuSeconds, timed, timedSilently } from "../harness/probe.ts";
import { middle, printTable, ROUNDS, type Row } from "./report/table.ts";

/** The offset from a broker's port to its TLS listener's port. */
const TLS_STEP = 2;
const KQ_PORT = freePorts(TLS_STEP + 1);
const KAFKA_PORT = freePorts(TLS_STEP + 1);
const TOPIC = "bench";
const CONNECTIONS = 1000;
const CONNECTIONS_AT_ONCE = 20;

const kq = Deno.args[0] ?? "dist/kq";
const found = await kafkaClassPath();
if (found === null) {
  console.error("bench: Apache Kafka cannot be had here: it takes Java, Maven");
  Deno.exit(1);
}
const classPath = found;
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });

const authority = testAuthority();
const { chain, privateKey } = identity(authority, "server", {
  hosts: ["localhost", "127.0.0.1"],
});
await Deno.writeTextFile(`${work}/server.pem`, privateKey + chain);
await Deno.writeTextFile(`${work}/ca.crt`, authority.certificate);
const client = [
  "security.protocol=SSL",
  "ssl.truststore.type=PEM",
  `ssl.truststore.location=${work}/ca.crt`,
];

/** The settings of both brokers; Apache Kafka also has a controller listener. */
function properties(port: number, ...others: string[]) {
  return {
    "listeners": [
      `PLAINTEXT://127.0.0.1:${port}`,
      `SSL://127.0.0.1:${port + TLS_STEP}`,
      ...others,
    ].join(","),
    "advertised.listeners": `PLAINTEXT://127.0.0.1:${port},SSL://127.0.0.1:${
      port + TLS_STEP
    }`,
    "listener.security.protocol.map":
      "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": `${work}/server.pem`,
  };
}

const tlsAddress = ({ port }: Broker) => `127.0.0.1:${port + TLS_STEP}`;

interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

async function measured(
  broker: Broker,
  run: () => Promise<number>,
): Promise<Cost> {
  const before = cpuSeconds(broker.process.pid);
  const seconds = await run();
  return { seconds, cpuSeconds: cpuSeconds(broker.process.pid) - before };
}

/** ProducerPerformance at full speed, with acks=1. */
function produce(broker: Broker, records: number): Promise<Cost> {
  return measured(broker, async () => {
    const { stdout } = await timed(
      "java",
      toolArgs(classPath, "org.apache.kafka.tools.ProducerPerformance", [
        ...["--topic", TOPIC, "--num-records", String(records)],
        ...["--record-size", "1000", "--throughput", "-1"],
        "--producer-props",
        `bootstrap.servers=${tlsAddress(broker)}`,
        ...["acks=1", "batch.size=131072", "linger.ms=5", ...client],
      ]),
    );
    const rate = /([\d.]+) records\/sec/.exec(
      stdout.trim().split("\n").at(-1)!,
    );
    if (rate === null) throw new Error(`No figures in: ${stdout}`);
    return records / Number(rate[1]);
  });
}

function consume(broker: Broker, records: number): Promise<Cost> {
  return measured(broker, async () =>
    await timedSilently("kcat", [
      ...["-C", "-q", "-b", tlsAddress(broker), "-t", TOPIC],
      ...["-X", "security.protocol=ssl"],
      ...["-X", `ssl.ca.location=${work}/ca.crt`],
      ...["-p", "0", "-o", "0", "-c", String(records)],
    ]) / 1000);
}

/** New connections, each until its handshake is done. */
function connect(broker: Broker): Promise<Cost> {
  return measured(broker, async () => {
    const startedMs = performance.now();
    let left = CONNECTIONS;
    await Promise.all(
      Array.from({ length: CONNECTIONS_AT_ONCE }, async () => {
        while (left-- > 0) {
          const connection = await Deno.connectTls({
            hostname: "127.0.0.1",
            port: broker.port + TLS_STEP,
            caCerts: [authority.certificate],
          });
          await connection.handshake();
          connection.close();
        }
      }),
    );
    return (performance.now() - startedMs) / 1000;
  });
}

interface Round {
  readonly produced: Cost;
  readonly consumed: Cost;
  readonly connected: Cost;
}

const RECORDS = 600_000;

/** One round: kq's figures, then Apache Kafka's. */
async function round(brokers: readonly Broker[]): Promise<Round[]> {
  const each = async (run: (broker: Broker) => Promise<Cost>) => {
    const costs: Cost[] = [];
    for (const broker of brokers) costs.push(await run(broker));
    return costs;
  };
  for (const { port } of brokers) {
    const create = ["topic", "create", TOPIC, "--partitions", "1"];
    await timed(kq, [...create, "-b", `127.0.0.1:${port}`]);
  }
  await each((broker) => produce(broker, RECORDS / 2));
  await each(connect);
  const produced = await each((broker) => produce(broker, RECORDS));
  const consumed = await each((broker) => consume(broker, RECORDS));
  const connected = await each(connect);
  return brokers.map((_, index) => ({
    produced: produced[index],
    consumed: consumed[index],
    connected: connected[index],
  }));
}

function rowsOf(rounds: readonly Round[][]): Row[] {
  const row = (
    figure: string,
    pick: (round: Round) => number,
    bound: Row["bound"],
  ): Row => {
    const [kq, kafka] = [0, 1].map((index) =>
      middle(rounds.map((both) => pick(both[index])))
    );
    return { figure, kq, kafka, bound };
  };
  return [
    row(
      "1 kB records produced, MB/s",
      ({ produced }) => RECORDS / 1000 / produced.seconds,
      [">=", 1.2],
    ),
    row("the same, broker cpu s", ({ produced }) => produced.cpuSeconds, [
      "<=",
      0.5,
    ]),
    row(
      "1 kB records consumed, MB/s",
      ({ consumed }) => RECORDS / 1000 / consumed.seconds,
      [">=", 1.2],
    ),
    row("the same, broker cpu s", ({ consumed }) => consumed.cpuSeconds, [
      "<=",
      0.5,
    ]),
    row(
      `${CONNECTIONS} new connections, s`,
      ({ connected }) => connected.seconds,
      ["<=", 1],
    ),
    row("the same, broker cpu s", ({ connected }) => connected.cpuSeconds, [
      "<=",
      1,
    ]),
  ];
}

const brokers: Broker[] = [];
try {
  await timed(kq, ["version"]);
  const rounds: Round[][] = [];
  for (let i = 0; i < ROUNDS; i++) {
    brokers.push(
      await startKq({
        command: kq,
        port: KQ_PORT,
        directory: `${work}/kq-${i}`,
        settings: properties(KQ_PORT),
      }),
      await startKafka({
        classPath,
        port: KAFKA_PORT,
        directory: `${work}/kafka-${i}`,
        settings: properties(
          KAFKA_PORT,
          `CONTROLLER://127.0.0.1:${KAFKA_PORT + 1}`,
        ),
      }),
    );
    rounds.push(await round(brokers));
    console.error(`bench: round ${i + 1} of ${ROUNDS} is done`);
    for (const broker of brokers.splice(0)) await stopCleanly(broker);
    for (const name of ["kq", "kafka"]) {
      await Deno.remove(`${work}/${name}-${i}`, { recursive: true });
    }
  }
  console.log(`\n${new Date().toISOString().slice(0, 10)}, ${kq}\n`);
  printTable(rowsOf(rounds));
} finally {
  for (const broker of brokers) await stopCleanly(broker);
  await Deno.remove(work, { recursive: true });
}
