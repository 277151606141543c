// Runs ReassignPartitionsCommand and LeaderElectionCommand (kafka-reassign-partitions.sh,
// kafka-leader-election.sh) on a cluster, and records their output without addresses and
// paths.

import { createAdmin } from "../../../core/client/admin.ts";
import { DESCRIBE_CONFIGS } from "../../../core/client/admin/configs.ts";
import { ConfigResourceType } from "../../../core/client/admin/types.ts";
import { METADATA } from "../../../core/client/cluster.ts";
import { createProducer } from "../../../core/client/producer.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { exchange } from "../../../core/platform/rpc/exchange.ts";
import { waitForValue } from "../../../core/testing/wait_until.ts";
import { errorByCode } from "../../../core/platform/wire/kafka/errors.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../../core/platform/wire/kafka/messages/alter_partition_reassignments.ts";
import type { BrokerCluster } from "../../harness/brokers/broker_cluster.ts";
import type { JavaTools } from "../../harness/java/java_tools.ts";

const MOVE = exchange(
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
);
const BROKER_IDS = ["1", "2", "3"];
/** Config source ids: topic config, and dynamic broker config. */
const SET_HERE: ReadonlySet<number> = new Set([1, 2]);
/** The second form is from a broker that does not have the new replicas yet. */
const UNFINISHED = /is still in progress|There is no active reassignment/;
const TOOLS = {
  reassign: "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
  elect: "org.apache.kafka.tools.LeaderElectionCommand",
} as const;

/** The lines that a tool has written, without what differs from run to run. */
function spokenLines(text: string, directory: string): string[] {
  return text.replaceAll(directory, "DIR").split("\n")
    .filter((line) => !/^\s+at |^\s+\.\.\. \d+ more|^\s*$/.test(line))
    .map((line) =>
      line.replaceAll(/127\.0\.0\.1:\d+/g, "BROKER")
        .replaceAll(/\/tmp\/\S+\.json/g, "FILE")
        // Scala collections, some of them unordered.
        .replaceAll(
          /(?<=list: )(?:\w+\()?(-?\d+(?:, ?-?\d+)*)\)?/g,
          (_, ids) => ids.split(/, ?/).toSorted().join(),
        )
        .replaceAll(/\s+/g, " ").trim()
    );
}

/** The tools on one cluster. */
export class MoveTools {
  readonly #cluster: BrokerCluster;
  readonly #tools: JavaTools;
  readonly #work: string;
  #said: string[][] = [];
  #fileCount = 0;

  constructor(cluster: BrokerCluster, tools: JavaTools, work: string) {
    this.#cluster = cluster;
    this.#tools = tools;
    this.#work = work;
  }

  get bootstrap(): string {
    return this.#cluster.addresses;
  }

  /** One of the two log directories of a broker. */
  logDirectory(id: number, place: 0 | 1): string {
    return this.#cluster.broker(id).logDirectories[place];
  }

  /** The output recorded since the last call. */
  takeSaid(): string[][] {
    const said = this.#said;
    this.#said = [];
    return said;
  }

  /** A file for the tools. */
  file(content: unknown): string {
    const path = `${this.#work}/${this.#fileCount++}.json`;
    Deno.writeTextFileSync(
      path,
      typeof content === "string" ? content : JSON.stringify(content),
    );
    return path;
  }

  /** Runs a tool, and records its output. */
  async says(tool: keyof typeof TOOLS, ...args: string[]): Promise<void> {
    await this.#untilBrokersAgree();
    const { code, lines } = await this.#call(tool, args);
    const [call] = spokenLines(args.join(" "), this.#work);
    // Proposals start at a random broker.
    const same = args.includes("--generate")
      ? lines.map((line) =>
        line.replaceAll(
          /(?<="replicas":\[)[\d,]+/g,
          (ids) => ids.split(",").toSorted().join(),
        )
      )
      : lines;
    this.#said.push([`${tool} ${call}: ${code}`, ...same]);
  }

  /** Runs a tool until its output matches and shows nothing in progress; records nothing. */
  async until(
    wanted: RegExp,
    tool: keyof typeof TOOLS,
    ...args: string[]
  ): Promise<void> {
    await waitForValue(
      async () => (await this.#call(tool, args)).lines,
      (lines) =>
        lines.some((line) => wanted.test(line)) &&
        !lines.some((line) => UNFINISHED.test(line)),
      args.join(" "),
    );
  }

  /** Records the throttle settings that the tools have left. */
  async showThrottles(topics: readonly string[]): Promise<void> {
    await this.#untilBrokersAgree();
    const admin = createAdmin(denoHost(), {
      "bootstrap.servers": this.bootstrap,
    });
    try {
      const described = await admin.describeConfigs([
        ...topics.map((name) => ({ type: ConfigResourceType.topic, name })),
        ...BROKER_IDS.map((name) => ({
          type: ConfigResourceType.broker,
          name,
        })),
      ]);
      const rows = described.map(({ resource, entries }) =>
        entries.filter(({ name, source }) =>
          SET_HERE.has(source) && /throttled|io\.max\.bytes/.test(name)
        ).map(({ name, value }) => `${resource.name}: ${name}=${value}`)
          .toSorted()
      );
      this.#said.push(["throttles", ...rows.flat()]);
    } finally {
      admin.close();
    }
  }

  /** Requests reassignments of a topic's partitions from the controller, and records its responses. */
  async askFor(
    name: string,
    wanted: readonly (readonly [index: number, replicas: number[] | null])[],
  ): Promise<void> {
    const admin = createAdmin(denoHost(), {
      "bootstrap.servers": this.bootstrap,
    });
    const { cluster } = admin;
    try {
      const response = await cluster.callController(MOVE, {
        topics: [{
          name,
          partitions: wanted.map(([partitionIndex, replicas]) => ({
            partitionIndex,
            replicas,
          })),
        }],
      }, {
        deadlineMs: cluster.deadline(),
        errorCodes: ({ errorCode }) => [errorCode],
      });
      const rows = response.responses.flatMap(({ partitions }) => partitions)
        .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
        .map(({ partitionIndex, errorCode, errorMessage }) =>
          spokenLines(
            `${partitionIndex}: ${errorByCode(errorCode).name} ${errorMessage}`,
            this.#work,
          )[0]
        );
      this.#said.push([`${name} ${JSON.stringify(wanted)}`, ...rows]);
    } finally {
      admin.close();
    }
  }

  /** Fills a partition, so that a throttled reassignment of it does not finish. */
  async fill(topic: string, partition: number): Promise<void> {
    const producer = createProducer(denoHost(), {
      "bootstrap.servers": this.bootstrap,
    });
    const value = new Uint8Array(500_000);
    for (let i = 0; i < 20; i++) {
      await producer.send({ topic, partition, value });
    }
    await producer.close();
  }

  /** The tools ask any broker, so all must have the same replicas, leaders and topic settings. */
  async #untilBrokersAgree(): Promise<void> {
    const admin = createAdmin(denoHost(), {
      "bootstrap.servers": this.bootstrap,
    });
    const { cluster } = admin;
    const viewOf = async (id: number): Promise<string> => {
      const options = { deadlineMs: cluster.deadline() };
      await cluster.ensureNodes(options.deadlineMs);
      const { topics } = await cluster.callNode(
        id,
        METADATA,
        { topics: null },
        options,
      );
      const { results } = await cluster.callNode(id, DESCRIBE_CONFIGS, {
        resources: topics.map(({ name }) => ({
          resourceType: ConfigResourceType.topic,
          resourceName: name!,
          configurationKeys: null,
        })),
      }, options);
      return [
        ...topics.flatMap(({ name, partitions }) =>
          partitions.map(({ partitionIndex, leaderId, replicaNodes }) =>
            `${name}-${partitionIndex}: ${leaderId} of ${replicaNodes}`
          )
        ),
        ...results.flatMap(({ resourceName, configs }) =>
          configs.map(({ name, value }) => `${resourceName}: ${name}=${value}`)
        ),
      ].toSorted().join();
    };
    try {
      await waitForValue(
        () => Promise.all(BROKER_IDS.map((id) => viewOf(Number(id)))),
        (views) => new Set(views).size === 1,
        "the metadata of the brokers",
      );
    } finally {
      admin.close();
    }
  }

  async #call(tool: keyof typeof TOOLS, args: readonly string[]) {
    const all = ["--bootstrap-server", this.bootstrap, ...args];
    const { code, out, err } = await this.#tools.respond(TOOLS[tool], all);
    return { code, lines: spokenLines(`${out}\n${err}`, this.#work) };
  }
}
