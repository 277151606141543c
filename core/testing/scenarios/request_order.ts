// Clients pipeline random mixes of Produce, Fetch and ListOffsets for one replicated partition.
// Each response bounds the high watermark, and on one connection that must never go back.

import { sleep } from "../../platform/host/host.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../platform/wire/kafka/messages/list_offsets.ts";
import {
  batchOf,
  PRODUCE,
  type TestClient,
} from "../fixtures/broker_fixture.ts";
import { withBrokers } from "../fixtures/broker_world.ts";
import type { SimRandom } from "../sim/random.ts";
import { checkMemoryIsReturned, fetchOf } from "./memory.ts";
import { check, type Scenario } from "./scenario.ts";

const TOPIC = "t";
const CLIENT_COUNT = 3;
const ROUND_COUNT = 15;

export const requestOrderScenario: Scenario = {
  name: "request-order",
  shows: "no response is older than the response before it on its connection",
  run: ({ seed, random }) =>
    withBrokers(2, async (world) => {
      await world.broker(1).broker.cluster.createTopic({
        name: TOPIC,
        assignments: new Map([[0, [1, 2]]]),
      });
      await world.untilAll(({ broker }) =>
        Boolean(broker.logDirs.log(TOPIC, 0))
      );
      await Promise.all(Array.from({ length: CLIENT_COUNT }, async () => {
        const client = await world.broker(1).connect();
        const pipeline = new Pipeline(client, random);
        for (let round = 0; round < ROUND_COUNT; round++) {
          await sleep(world.zk.host.clock, random.pick([0, 5, 100]));
          await pipeline.runRound();
        }
        client.io.close();
      }));
      await checkMemoryIsReturned(world);
    }, { seed, overridesOf: () => ({ "log.retention.ms": -1 }) }),
};

/** Reads and checks the response to a request. */
type Receive = () => Promise<void>;

class Pipeline {
  readonly #client: TestClient;
  readonly #random: SimRandom;
  /** The highest that the responses so far have shown. */
  #highWatermark = 0;

  constructor(client: TestClient, random: SimRandom) {
    this.#client = client;
    this.#random = random;
  }

  /** Sends several requests before it reads the first response. */
  async runRound(): Promise<void> {
    const inFlight: Receive[] = [];
    for (let left = this.#random.pick([2, 3, 8]); left > 0; left--) {
      const send = this.#random.pick([
        () => this.#produce(this.#random.pick([-1, -1, 0, 1])),
        () => this.#fetch(),
        () => this.#listOffsets(),
      ]);
      inFlight.push(await send());
    }
    for (const receive of inFlight) await receive();
  }

  async #produce(acks: number): Promise<Receive> {
    const records = batchOf(["x".repeat(this.#random.pick([1, 1, 20_000]))]);
    const id = await this.#client.send(PRODUCE[0], 9, {
      acks,
      timeoutMs: 30_000,
      topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }],
    });
    return async () => {
      if (acks === 0) return;
      const { responses } = await this.#client.respond(PRODUCE[1], 9, id);
      const [{ baseOffset }] = responses[0].partitionResponses;
      this.#checkNotOlder("Produce", baseOffset);
      if (acks === -1) this.#highWatermark = baseOffset + 1;
    };
  }

  async #fetch(): Promise<Receive> {
    const id = await this.#client.send(fetchRequest, 11, {
      ...fetchOf(TOPIC, this.#highWatermark),
      maxWaitMs: this.#random.pick([0, 50, 500]),
      minBytes: this.#random.pick([1, 30_000]),
    });
    return async () => {
      const { responses } = await this.#client.respond(fetchResponse, 11, id);
      const [{ highWatermark }] = responses[0].partitions;
      this.#checkNotOlder("Fetch", highWatermark);
      this.#highWatermark = highWatermark;
    };
  }

  async #listOffsets(): Promise<Receive> {
    const id = await this.#client.send(listOffsetsRequest, 5, {
      replicaId: -1,
      topics: [{
        name: TOPIC,
        partitions: [{ partitionIndex: 0, timestamp: -1 }],
      }],
    });
    return async () => {
      const { topics } = await this.#client.respond(listOffsetsResponse, 5, id);
      const [{ offset }] = topics[0].partitions;
      this.#checkNotOlder("ListOffsets", offset);
      this.#highWatermark = offset;
    };
  }

  #checkNotOlder(api: string, offset: number): void {
    check(
      offset >= this.#highWatermark,
      `${api} returned offset ${offset} after a response with high watermark ${this.#highWatermark}`,
    );
  }
}
