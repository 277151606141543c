// The client of the bad-nodes scenario: it makes real writes, and asks for the cluster's health.

import { createAdmin } from "../../../client/admin.ts";
import { type Host, HostError } from "../../../platform/host/host.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../platform/wire/kafka/messages/offset_commit.ts";
import { OFFSETS_TOPIC } from "../../../coordinators/groups/group_coordinator.ts";
import type { PartitionImage } from "../../../replication/metadata/cluster_image.ts";
import {
  type ClusterHealth,
  clusterHealth,
} from "../../../tools/health/cluster_health.ts";
import {
  batchOf,
  produceOne,
  type TestClient,
} from "../../fixtures/broker_fixture.ts";
import type { KraftWorld } from "../../fixtures/kraft_world.ts";
import {
  acknowledgeLosses,
  type ListedLosses,
  listLosses,
} from "../../../tools/health/data_losses.ts";
import { check } from "../scenario.ts";

export const TOPIC = "kept";
const TIMEOUT_MS = 3000;

export class NodeProbe {
  /** The values of all records that were acknowledged with acks=all. */
  readonly acknowledged: string[] = [];
  readonly #world: KraftWorld;
  #count = 0;

  constructor(world: KraftWorld) {
    this.#world = world;
  }

  /** A topic's partitions, as one node knows them. */
  partitionsOn(id: number, topic = TOPIC): readonly PartitionImage[] {
    return this.#world.nodes.get(id)?.running?.broker.cluster.image.topics.get(
      topic,
    )?.partitions ?? [];
  }

  /** The controller, leaders and ISRs as one node knows them, for a failure's message. */
  describe(id: number): string {
    const { controllerId } = this.#world.broker(id).cluster.image;
    const partitions = [TOPIC, OFFSETS_TOPIC].flatMap((topic) =>
      this.partitionsOn(id, topic).map(({ index, leader, isr, replicas }) =>
        `${topic}-${index} leader ${leader} ISR ${isr} of ${replicas}`
      )
    );
    return [`controller ${controllerId}`, ...partitions].join("; ");
  }

  /** Writes one record to each partition's leader, as node `id` knows it. */
  async write(id: number, sizeBytes = 0): Promise<boolean> {
    const results = await Promise.all(
      this.partitionsOn(id).map(({ index, leader }) =>
        this.#call(leader, async (client) => {
          const value = `v${++this.#count}`.padEnd(sizeBytes, ".");
          const { errorCode } = await produceOne(
            client,
            TOPIC,
            batchOf([value]),
            { partition: index },
          );
          if (errorCode === ErrorCode.NONE) this.acknowledged.push(value);
          return errorCode;
        })
      ),
    );
    return results.length > 0 && results.every(Boolean);
  }

  commitOffset(id: number, groupId = "g"): Promise<boolean> {
    const leader = this.partitionsOn(id, OFFSETS_TOPIC)[0]?.leader ?? -1;
    return this.#call(leader, async (client) => {
      const { topics } = await client.call(
        [offsetCommitRequest, offsetCommitResponse],
        7,
        {
          groupId,
          generationIdOrMemberEpoch: -1,
          memberId: "",
          topics: [{
            name: TOPIC,
            partitions: [{
              partitionIndex: 0,
              committedOffset: 1,
              committedMetadata: "",
            }],
          }],
        },
      );
      return topics[0].partitions[0].errorCode;
    });
  }

  /** Tries a write, an offset commit and a metadata change; returns those that fail. */
  async failingRequests(id: number): Promise<string[]> {
    const results = await Promise.all([
      this.write(id),
      this.commitOffset(id),
      this.#changeMetadata(id),
    ]);
    return ["write", "offset commit", "metadata change"].filter((_, index) =>
      !results[index]
    );
  }

  #changeMetadata(id: number): Promise<boolean> {
    const { host } = this.#world;
    const config = new Map([["retention.ms", "-1"], [
      "max.message.bytes",
      String(1_000_000 + ++this.#count),
    ]]);
    return succeedsInTime(host, async () => {
      await this.#world.broker(id).cluster.setTopicConfig(TOPIC, config);
      return true;
    });
  }

  /** What `kq cluster health` prints as problems, apart from lost data. */
  async problems(
    id: number,
    kind: "problems" | "dataProblems" = "problems",
  ): Promise<readonly string[]> {
    const health = await this.#health(id);
    return health instanceof Error ? [health.message] : health[kind];
  }

  /** How many more node failures health promises that the cluster survives. */
  async promisedFailures(id: number): Promise<number> {
    const health = await this.#health(id);
    return health instanceof Error
      ? 0
      : health.tolerance.nodes?.failureCount ?? 0;
  }

  async #health(id: number): Promise<ClusterHealth | Error> {
    const admin = createAdmin(this.#world.host, {
      "bootstrap.servers": `n${id}:9092`,
      "default.api.timeout.ms": "10000",
    });
    try {
      return await clusterHealth(admin);
    } catch (error) {
      if (error instanceof KafkaError || error instanceof HostError) {
        return error;
      }
      throw error;
    } finally {
      admin.close();
    }
  }

  /** Returns the recorded losses, and acknowledges them. Health must have named each one's topic. */
  async takeLosses(): Promise<ListedLosses> {
    const admin = createAdmin(this.#world.host, {
      "bootstrap.servers": "n1:9092",
    });
    try {
      const losses = await listLosses(admin);
      if (losses.length === 0) return losses;
      const report = (await clusterHealth(admin)).dataProblems.join("\n");
      for (const { topic, message } of losses) {
        check(report.includes(`losses ${topic} `), `Health omits: ${message}`);
      }
      await acknowledgeLosses(admin, losses);
      return losses;
    } finally {
      admin.close();
    }
  }

  async #call(
    id: number,
    call: (client: TestClient) => Promise<number>,
  ): Promise<boolean> {
    if (!this.#world.nodes.has(id)) return false;
    return await succeedsInTime(this.#world.host, async () => {
      const client = await this.#world.connect(id);
      return await call(client).finally(() => client.io.close()) ===
        ErrorCode.NONE;
    });
  }
}

function succeedsInTime(
  { clock }: Host,
  attempt: () => Promise<boolean>,
): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = clock.after(TIMEOUT_MS, () => resolve(false));
    attempt().then(resolve, () => resolve(false)).finally(cancel);
  });
}
