// Consumer groups on kq and on Apache Kafka in one run: see scripts/bench.
//
//   rebalance   100 members join one by one, then half of them are disconnected
//   commits     10,000 groups commit 10 partitions each
//   start       a broker with a million committed offsets restarts
//   reset       a command resets the offsets of 1,000 partitions
//
// The load comes from this process, with the same code for both brokers. The figures
// include waits that are the same for both (heartbeats, sessions).
//
// short: KQ_BENCH_ROUNDS=1 scripts/bench groups

import {
  type Broker,
  startKafka,
  startKq,
  stopCleanly,
} from "../harness/brokers/single_broker.ts";
import { kafkaClassPath, toolArgs } from "../harness/java/apache_kafka.ts";
import { cpuSeconds, timed } from "../harness/probe.ts";
import { CommitterPool } from "./loads/commits.ts";
import { MemberPool } from "./loads/members.ts";
import {
  commitAll,
  offsetGroup,
  untilCoordinating,
  untilLoaded,
} from "./loads/offsets.ts";
import { middle, printTable, ROUNDS, type Row } from "./report/table.ts";

const KQ_PORT = 29293;
const KAFKA_PORT = 29393;
const EVERY_ROUND = { kq: ROUNDS, kafka: ROUNDS };
/** Apache Kafka loads slowly, so it is measured only once. */
const LOADING_ROUNDS = { kq: ROUNDS, kafka: 1 };
const MEMBERS = 100;
const HEARTBEAT_MS = 50;
const SESSION_TIMEOUT_MS = 2000;
const GROUPS = 10_000;
const COMMITTED_PARTITIONS = 10;
/** The rate that two cores allow for both brokers and this process: each group every 2 s. */
const COMMITS_PER_SECOND = 5000;
/** The warm-up is a count, not a time, because a cold broker is also slow. */
const WARM_UP_COMMITS = 60_000;
const COMMITS = 50_000;
const OFFSET_GROUPS = 1000;
const WIDE_PARTITIONS = 1000;
const TOPICS: Readonly<Record<string, number>> = {
  shared: MEMBERS,
  committed: COMMITTED_PARTITIONS,
  wide: WIDE_PARTITIONS,
};
const PROPERTIES = {
  "group.initial.rebalance.delay.ms": "0",
  "group.min.session.timeout.ms": String(SESSION_TIMEOUT_MS),
};

// A second argument names one part: rebalance, commits, or offsets.
const [kq = "dist/kq", only = ""] = Deno.args;
const found = await kafkaClassPath();
if (found === null) {
  console.error("bench: Apache Kafka cannot be had here: it takes Java, Maven");
  Deno.exit(1);
}
const classPath = found;
const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
const brokers: Broker[] = [];

function start(name: Broker["name"], data: string): Promise<Broker> {
  const directory = `${work}/${name}-${data}`;
  return name === "kq"
    ? startKq({ command: kq, port: KQ_PORT, directory, settings: PROPERTIES })
    : startKafka({
      classPath,
      port: KAFKA_PORT,
      directory,
      settings: PROPERTIES,
    });
}

/** Starts both brokers fresh, and creates the topics. */
async function startBoth(data: string): Promise<void> {
  for (const name of ["kq", "kafka"] as const) {
    brokers.push(await start(name, data));
  }
  for (const { port } of brokers) {
    for (const [topic, partitions] of Object.entries(TOPICS)) {
      await timed(kq, [
        ...["topic", "create", topic, "--partitions", String(partitions)],
        ...["-b", `127.0.0.1:${port}`],
      ]);
    }
    await untilCoordinating(port);
  }
}

async function stopBoth(): Promise<void> {
  for (const broker of brokers.splice(0)) await stopCleanly(broker);
}

/** Measures each broker in turn in each round; returns the medians. */
async function inRounds<F extends Record<string, number>>(
  rounds: Readonly<Record<Broker["name"], number>>,
  measure: (broker: Broker, index: number, round: number) => Promise<F>,
): Promise<(figure: keyof F) => { kq: number; kafka: number }> {
  const figures: Record<Broker["name"], F[]> = { kq: [], kafka: [] };
  for (let round = 0; round < Math.max(rounds.kq, rounds.kafka); round++) {
    for (const index of brokers.keys()) {
      const { name } = brokers[index];
      if (round >= rounds[name]) continue;
      const taken = await measure(brokers[index], index, round);
      console.error(`bench: ${name} ${JSON.stringify(taken)}`);
      figures[name].push(taken);
    }
  }
  return (figure) => ({
    kq: middle(figures.kq.map((each) => each[figure])),
    kafka: middle(figures.kafka.map((each) => each[figure])),
  });
}

/** The seconds that each rebalance took as members joined, by member count. */
type Steps = number[];

async function rebalance(broker: Broker, round: number, steps: Steps[]) {
  const pool = new MemberPool({
    port: broker.port,
    groupId: `members-${round}`,
    topic: "shared",
    partitionCount: TOPICS.shared,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    heartbeatMs: HEARTBEAT_MS,
  });
  const seconds: Steps = [];
  for (let i = 0; i < MEMBERS; i++) {
    const startMs = performance.now();
    await pool.add();
    await pool.settled();
    seconds.push((performance.now() - startMs) / 1000);
  }
  steps.push(seconds);
  const startMs = performance.now();
  pool.cut(MEMBERS / 2);
  await pool.settled();
  const losing = (performance.now() - startMs) / 1000;
  pool.close();
  return { adding: seconds.reduce((sum, each) => sum + each), losing };
}

/** The sum of each step's median time, which filters out short disturbances. */
function together(rounds: readonly Steps[]): number {
  let sum = 0;
  for (let i = 0; i < MEMBERS; i++) sum += middle(rounds.map((all) => all[i]));
  return sum;
}

async function rebalances(): Promise<Row[]> {
  const steps: Record<Broker["name"], Steps[]> = { kq: [], kafka: [] };
  const of = await inRounds(
    EVERY_ROUND,
    (broker, _, round) => rebalance(broker, round, steps[broker.name]),
  );
  const bound = ["<=", 1] as const;
  return [
    {
      figure: `${MEMBERS} members added one by one, s`,
      kq: together(steps.kq),
      kafka: together(steps.kafka),
      bound,
    },
    {
      figure: `${MEMBERS / 2} of them killed, until settled, s`,
      ...of("losing"),
      bound,
    },
  ];
}

async function commits(broker: Broker) {
  const pool = new CommitterPool();
  await pool.open({
    port: broker.port,
    topic: "committed",
    groupCount: GROUPS,
    partitionCount: COMMITTED_PARTITIONS,
  });
  await pool.run(WARM_UP_COMMITS, COMMITS_PER_SECOND);
  const before = cpuSeconds(broker.process.pid);
  const seconds = await pool.run(COMMITS, COMMITS_PER_SECOND);
  const spent = cpuSeconds(broker.process.pid) - before;
  pool.close();
  return { cpu: spent / COMMITS * 10_000, rate: COMMITS / seconds };
}

async function commitRows(): Promise<Row[]> {
  const of = await inRounds({ kq: 1, kafka: 1 }, commits);
  const rate = of("rate");
  return [
    {
      figure:
        `${GROUPS.toLocaleString("en")} groups, each on its own connection, ` +
        `commit ${COMMITTED_PARTITIONS} partitions every ` +
        `${GROUPS / COMMITS_PER_SECOND} s: broker cpu s for 10,000 commits`,
      ...of("cpu"),
      bound: ["<=", 0.5],
    },
    {
      figure: `commits answered a second, of ${COMMITS_PER_SECOND} wanted`,
      ...rate,
    },
  ];
}

/** Times a command that resets the 1,000 offsets of one group, in seconds. */
async function reset({ name, port }: Broker, round: number) {
  const server = `127.0.0.1:${port}`;
  const group = offsetGroup(round);
  const { ms } = name === "kq"
    ? await timed(kq, [
      ...["offset", "reset", group, "--topic", "wide", "--to-earliest"],
      ...["--execute", "-b", server],
    ])
    : await timed(
      "java",
      toolArgs(
        classPath,
        "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
        [
          ...["--bootstrap-server", server, "--group", group],
          ...["--topic", "wide", "--reset-offsets", "--to-earliest"],
          "--execute",
        ],
      ),
    );
  return { seconds: ms / 1000 };
}

/** Restarts a broker; returns the seconds until it has loaded every group. */
async function restart(broker: Broker, index: number) {
  await stopCleanly(broker);
  const again = await start(broker.name, "offsets");
  brokers[index] = again;
  await untilLoaded(offsetLoad(again));
  return { seconds: (performance.now() - again.startedAtMs) / 1000 };
}

function offsetLoad({ port }: Broker) {
  return {
    port,
    topic: "wide",
    groupCount: OFFSET_GROUPS,
    partitionCount: WIDE_PARTITIONS,
  };
}

async function offsetRows(): Promise<Row[]> {
  for (const broker of brokers) await commitAll(offsetLoad(broker));
  const started = await inRounds(LOADING_ROUNDS, restart);
  const moved = await inRounds(
    EVERY_ROUND,
    (broker, _, round) => reset(broker, round),
  );
  return [
    {
      figure: "start until 1,000,000 committed offsets are known, s",
      ...started("seconds"),
      most: 3,
    },
    {
      figure: "offset reset of 1,000 partitions, whole command, s",
      ...moved("seconds"),
      most: 0.5,
    },
  ];
}

for (const signal of ["SIGINT", "SIGTERM"] as const) {
  // No broker outlives the run.
  Deno.addSignalListener(signal, async () => {
    await stopBoth();
    await Deno.remove(work, { recursive: true });
    Deno.exit(1);
  });
}
try {
  await timed(kq, ["version"]);
  const rows: Row[] = [];
  if (only !== "offsets") {
    await startBoth("groups");
    if (only !== "commits") rows.push(...await rebalances());
    if (only !== "rebalance") rows.push(...await commitRows());
    await stopBoth();
  }
  if (only === "" || only === "offsets") {
    await startBoth("offsets");
    rows.push(...await offsetRows());
  }
  console.log(`\n${new Date().toISOString().slice(0, 10)}, ${kq}\n`);
  printTable(rows);
} finally {
  await stopBoth();
  await Deno.remove(work, { recursive: true });
}
