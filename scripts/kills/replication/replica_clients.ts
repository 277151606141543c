// All producers and consumers that run while replicating brokers suffer faults, and the
// verdict on their history:
//
//   kept            an idempotent producer, two members of a group
//   plain           a non-idempotent producer: a retried batch is stored twice
//   numbers, copies exactly-once copiers, members of another group
//
// A read_committed consumer runs throughout, and reads everything at the end.

import { type Admin, createAdmin } from "../../../core/client/admin.ts";
import type { Host } from "../../../core/platform/host/host.ts";
import type { Operation } from "../../../core/testing/history/history.ts";
import { judgeHistory } from "../../../core/testing/history/history_checks.ts";
import { RecordedReader } from "../../../core/testing/history/recorded_reader.ts";
import type { SimRandom } from "../../../core/testing/sim/random.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import { KafkaError } from "../../../core/platform/wire/kafka/errors.ts";
import { askCommitted } from "../transactions/copy_input.ts";
import { judgeRun, type RunVerdict } from "../transactions/copy_verdict.ts";
import {
  historyFile,
  readHistoryFiles,
} from "../transactions/history_files.ts";
import { readAsMember } from "./recorded_member.ts";
import { writeRecorded } from "./recorded_writer.ts";
import { ReplicaCopies } from "./replica_copies.ts";

export const KEPT = "kept";
const PLAIN = "plain";
const PLAIN_PARTITIONS = 2;
const GROUP = "readers";
const MEMBERS = ["member1", "member2"];

interface ReplicaClientsOptions {
  readonly host: Host;
  readonly bootstrap: string;
  /** TLS and SASL settings. */
  readonly login?: Readonly<Record<string, string>>;
  /** The directory for histories. */
  readonly directory: string;
  readonly random: SimRandom;
  /** Of `KEPT`. */
  readonly partitionCount: number;
  /** Whether some brokers are Apache Kafka's. */
  readonly isMixed?: boolean;
  /** Called for each acknowledgement in `KEPT`. */
  readonly onAcknowledged: (partition: number) => void;
  readonly problem: (text: string) => void;
}

/**
 * The producers and consumers of a replication kill run, and the checks of their
 * history.
 */
export class ReplicaClients {
  readonly #options: ReplicaClientsOptions;
  readonly #config: { readonly [key: string]: string };
  readonly #copies: ReplicaCopies;
  readonly #reader: RecordedReader;
  readonly #admin: Admin;
  #working: Promise<unknown> = Promise.resolve();
  #isOver = false;

  constructor(options: ReplicaClientsOptions) {
    const { host, bootstrap, directory, random, problem } = options;
    this.#options = options;
    const config = this.#config = {
      ...options.login,
      "bootstrap.servers": bootstrap,
      "reconnect.backoff.max.ms": "200",
      // How long a request waits for a paused or disconnected broker.
      "request.timeout.ms": "5000",
    };
    this.#admin = createAdmin(host, config);
    this.#copies = new ReplicaCopies({
      host,
      config,
      directory,
      random: random.fork(),
      login: options.login,
      hasNewerGroups: options.isMixed !== true,
      problem,
    });
    this.#reader = new RecordedReader({
      host,
      config,
      partitions: [
        ...placesOf(KEPT, options.partitionCount),
        ...placesOf(PLAIN, PLAIN_PARTITIONS),
        ...ReplicaCopies.outputs,
      ],
      history: historyFile(directory, "reader"),
      random: random.fork(),
      logger: () => {},
      backMax: 1000,
      sessionMs: 5000,
    });
  }

  /** Creates the topics, and starts all clients. */
  async start(): Promise<void> {
    const topics = [
      { name: KEPT, partitionCount: this.#options.partitionCount },
      { name: PLAIN, partitionCount: PLAIN_PARTITIONS },
      ...ReplicaCopies.topics,
    ];
    const made = await this.#admin.createTopics(
      topics,
    );
    for (const { error } of made) if (error !== null) throw error;
    const isOver = () => this.#isOver;
    this.#working = Promise.all([
      this.#write(isOver),
      this.#writePlain(isOver),
      this.#copies.run(this.#admin, isOver),
      this.#reader.run(isOver),
      ...MEMBERS.map((name) => this.#readAsMember(name, isOver)),
      this.#watchGroup(isOver),
    ]).catch((error) => this.#options.problem(error.stack ?? error.message));
  }

  #write(isOver: () => boolean): Promise<void> {
    const { host, directory, partitionCount, onAcknowledged } = this.#options;
    return writeRecorded({
      host,
      config: this.#config,
      topic: KEPT,
      partitionCount,
      history: historyFile(directory, "writer"),
      name: "w",
      onAcknowledged,
    }, isOver);
  }

  #writePlain(isOver: () => boolean): Promise<void> {
    const { host, directory } = this.#options;
    return writeRecorded({
      host,
      config: {
        ...this.#config,
        "enable.idempotence": "false",
        "max.in.flight.requests.per.connection": "1",
      },
      topic: PLAIN,
      partitionCount: PLAIN_PARTITIONS,
      history: historyFile(directory, "plain"),
      name: "p",
      onAcknowledged: () => {},
    }, isOver);
  }

  #readAsMember(name: string, isOver: () => boolean): Promise<void> {
    const { host, directory } = this.#options;
    return readAsMember({
      host,
      config: {
        ...this.#config,
        "session.timeout.ms": "6000",
        "heartbeat.interval.ms": "500",
      },
      topic: KEPT,
      group: GROUP,
      history: historyFile(directory, name),
    }, isOver);
  }

  /** Polls the group's offsets, which must never decrease. */
  async #watchGroup(isOver: () => boolean): Promise<void> {
    const { directory, partitionCount } = this.#options;
    const history = historyFile(directory, "group");
    const asked = { topic: KEPT, group: GROUP, partitionCount, history };
    while (!isOver()) {
      await askCommitted(this.#admin, asked).catch((error) => {
        if (!(error instanceof KafkaError)) throw error;
      });
      await pause(1000);
    }
  }

  /** Kills one of the copiers; another takes its place. */
  killCopier(): Promise<void> {
    return this.#copies.killOne();
  }

  /** Lets all clients finish, and reads everything. */
  async finish(): Promise<void> {
    this.#isOver = true;
    await this.#working;
    await this.#reader.readAll();
    this.#admin.close();
  }

  /** Stops processes that may still be running. */
  end(): Promise<void> {
    return this.#copies.end();
  }

  /** Checks all histories, after `finish`. */
  judge(): RunVerdict {
    const isPlain = (each: Operation) =>
      "topic" in each && each.topic === PLAIN;
    const all = readHistoryFiles(this.#options.directory);
    const last = String(this.#reader.sessionCount - 1);
    const { lines, problems } = judgeRun(
      all.filter((each) => !isPlain(each)),
      this.#copies.judgedBy(last),
    );
    const plain = judgeHistory(all.filter(isPlain), { isComplete: true });
    const { sentCount, readCount } = plain.tally;
    const twiceCount = plain.counts.get("duplicate") ?? 0;
    return {
      lines: [
        ...lines,
        `without numbers: ${sentCount} values sent, ${readCount} read, ${twiceCount} there twice, as they may be`,
      ],
      problems: [
        ...problems,
        ...plain.examples.filter((each) => !each.startsWith("duplicate:")),
      ],
    };
  }
}

function placesOf(topic: string, count: number) {
  return Array.from({ length: count }, (_, partition) => ({
    topic,
    partition,
  }));
}
