// Transactions whose requests are delayed for up to 30 s: past the start of the next
// transaction, past the next producer, or past their timeout. A proxy finally delivers
// them, after their clients' retries. Some writers share a transactional id, and fence
// each other.
//
//   lost, torn, aborted   the checkers of core/testing/history/history_checks.ts find nothing
//   hanging               no last stable offset stalls for longer than the
//                         transaction timeout plus the coordinator's grace period

import { sleep } from "../../platform/host/host.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import { TestBroker } from "../fixtures/broker_fixture.ts";
import { EndWatch } from "../end_watch.ts";
import { HistoryWriter, readHistory } from "../history/history.ts";
import { judgeHistory } from "../history/history_checks.ts";
import { HoldingProxy } from "../fakes/holding_proxy.ts";
import { RecordedReader } from "../history/recorded_reader.ts";
import { type SimHost, simHost } from "../sim/host.ts";
import { SimLoop } from "../sim/loop.ts";
import { SimNet } from "../sim/net.ts";
import { SimRandom } from "../sim/random.ts";
import { check, type Scenario, type ScenarioRun } from "./scenario.ts";
import { TransactionWriter } from "../transaction_writer.ts";

const TOPIC = "t";
const PARTITION_COUNT = 3;
const WRITER_COUNT = 3;
const STORY_MS = 90_000;
const LIMIT_MS = 3_600_000;
const HOLD_MAX_MS = 30_000;
/** How long the coordinator may take beyond the transaction timeout. */
const GRACE_MS = 10_000;

/** The APIs to delay: all that change a transaction. */
export const HELD_APIS: ReadonlySet<number> = new Set([
  apiKeys.Produce,
  apiKeys.InitProducerId,
  apiKeys.AddPartitionsToTxn,
  apiKeys.AddOffsetsToTxn,
  apiKeys.TxnOffsetCommit,
  apiKeys.EndTxn,
  apiKeys.WriteTxnMarkers,
]);

/** Picks a random delay for a request. */
export function drawHold(
  random: SimRandom,
  { chance, maxMs }: { readonly chance: number; readonly maxMs: number },
): (apiKey: number) => number {
  return (apiKey) =>
    HELD_APIS.has(apiKey) && random.chance(chance)
      ? random.between(1, maxMs)
      : 0;
}

export const heldScenario: Scenario = {
  name: "held",
  shows: "requests that come too late neither tear, lose nor hang transactions",
  async run(run) {
    const { seed } = run;
    const loop = new SimLoop();
    const net = new SimNet(loop, new SimRandom(seed + 1));
    const [server, middle, client] = ["broker", "proxy", "client"].map(
      (name, index) => simHost(seed + 2 * index, { name, loop, net }),
    );
    await client.run(() => story({ ...run, server, middle, client }), {
      limitMs: LIMIT_MS,
    });
  },
};

interface Stage extends ScenarioRun {
  readonly server: SimHost;
  readonly middle: SimHost;
  readonly client: SimHost;
}

async function story(stage: Stage): Promise<void> {
  const { server, middle, random, logger } = stage;
  const broker = await TestBroker.start(server.host, {
    "listeners": "PLAINTEXT://broker:9092",
    "advertised.listeners": "PLAINTEXT://proxy:9092",
    "transaction.state.log.num.partitions": 3,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 1000,
    "log.segment.bytes": random.pick([3000, 1_000_000]),
  });
  await broker.createTopic(TOPIC, { partitionCount: PARTITION_COUNT });
  const proxy = await HoldingProxy.start(middle.host, {
    listen: { host: "proxy", port: 9092 },
    target: { host: "broker", port: 9092 },
    holdMs: drawHold(random.fork(), {
      chance: random.pick([0.02, 0.1, 0.3]),
      maxMs: random.pick([3000, HOLD_MAX_MS]),
    }),
  });
  const transactionTimeoutMs = random.pick([2000, 5000, 15_000]);
  const lines: string[] = [];
  const workload = new Workload(stage, lines, transactionTimeoutMs);
  await workload.run();
  proxy.close();
  const { heldCount, lateCount } = proxy.counts;
  logger(
    `${workload.endedCount} transactions ended, ${workload.replacedCount} producers replaced; ${heldCount} requests held, ${lateCount} of them past their client`,
  );
  for (const line of broker.lines) logger(`broker: ${line}`);
  const verdict = judgeHistory(readHistory(lines), { isComplete: true });
  check(
    verdict.counts.size === 0,
    `The history is wrong:\n${verdict.examples.join("\n")}`,
  );
  const { tally } = verdict;
  check(
    tally.committedCount > 0 && tally.abortedCount > 0 && heldCount > 0,
    "The scenario did not do what it is for",
  );
  await broker.stop();
}

/** Writers, a reader, and a monitor of the end offsets. */
class Workload {
  readonly #stage: Stage;
  readonly #transactionTimeoutMs: number;
  readonly #writers: readonly TransactionWriter[];
  readonly #reader: RecordedReader;
  readonly #watch: EndWatch;
  #isWritten = false;
  #isOver = false;

  constructor(
    stage: Stage,
    lines: string[],
    transactionTimeoutMs: number,
  ) {
    const { client, random, logger } = stage;
    const { host } = client;
    const nowMs = () => host.clock.monotonicMs();
    const historyOf = (name: string) =>
      new HistoryWriter(name, nowMs, (line) => lines.push(line));
    const config = {
      "bootstrap.servers": "proxy:9092",
      "reconnect.backoff.max.ms": "500",
    };
    const partitions = Array.from(
      { length: PARTITION_COUNT },
      (_, partition) => ({ topic: TOPIC, partition }),
    );
    this.#stage = stage;
    this.#transactionTimeoutMs = transactionTimeoutMs;
    const sharesId = random.chance(0.3);
    this.#writers = Array.from({ length: WRITER_COUNT }, (_, index) => {
      const name = `w${index}`;
      return new TransactionWriter({
        host,
        name,
        transactionalId: sharesId && index > 0 ? "shared" : name,
        history: historyOf(name),
        random: random.fork(),
        config: {
          ...config,
          "transaction.timeout.ms": String(transactionTimeoutMs),
          "request.timeout.ms": random.pick(["500", "2000"]),
          "delivery.timeout.ms": random.pick(["2500", "10000"]),
          "max.block.ms": random.pick(["5000", "60000"]),
          "linger.ms": "0",
        },
        topic: TOPIC,
        partitionCount: PARTITION_COUNT,
        isOver: () => this.#isWritten,
        logger,
      });
    });
    this.#reader = new RecordedReader({
      host,
      config,
      partitions,
      history: historyOf("reader"),
      random: random.fork(),
      logger,
      backMax: 20,
      sessionMs: 10_000,
    });
    this.#watch = new EndWatch({
      host,
      config,
      partitions,
      history: historyOf("ends"),
      intervalMs: 500,
    });
  }

  get endedCount(): number {
    return this.#writers.reduce((sum, each) => sum + each.endedCount, 0);
  }

  get replacedCount(): number {
    return this.#writers.reduce((sum, each) => sum + each.replacedCount, 0);
  }

  async run(): Promise<void> {
    const { clock } = this.#stage.client.host;
    const graceMs = this.#transactionTimeoutMs + GRACE_MS;
    const watching = Promise.all([
      this.#reader.run(() => this.#isOver),
      this.#watch.run(() => this.#isOver),
    ]);
    const writing = Promise.all(this.#writers.map((writer) => writer.run()));
    await Promise.race([writing, watching, sleep(clock, STORY_MS)]);
    this.#isWritten = true;
    await Promise.race([writing, watching]);
    // Delayed requests still arrive, and may begin a transaction that no client ends.
    await Promise.race([watching, sleep(clock, HOLD_MAX_MS + graceMs)]);
    check(this.#watch.isSettled, "A transaction hangs at the end");
    check(
      this.#watch.longestMs <= graceMs,
      `A last stable offset stood still for ${this.#watch.longestMs} ms, at ${this.#watch.longestPlace}, with transaction.timeout.ms=${this.#transactionTimeoutMs}`,
    );
    this.#isOver = true;
    await watching;
    await this.#reader.readAll();
  }
}
