// One well-behaved client on a small broker, among clients that wait or are slow: a large
// rebalance, piles of long polls, slow senders, slow readers, and sudden disconnects.

import { HOUR_MS, KIB, MIB, SECOND_MS } from "../../platform/base/units.ts";
import { type Clock, HostError, sleep } from "../../platform/host/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../platform/wire/kafka/messages/join_group.ts";
import {
  METADATA,
  PRODUCE,
  type TestClient,
} from "../fixtures/broker_fixture.ts";
import { type BrokerWorld, withBrokers } from "../fixtures/broker_world.ts";
import type { SimRandom } from "../sim/random.ts";
import { checkMemoryIsReturned, fetchOf, produceFrame } from "./memory.ts";
import { check, type Scenario } from "./scenario.ts";

const BUDGET_BYTES = 2 * MIB;
const BATCH_BYTES = 250 * KIB;
/** What a slow link carries in a step: a batch takes 10 s. */
const STEP_BYTES = 5 * KIB;
const STEP_MS = 200;
const ROUND_COUNT = 20;
const ROUND_MAX_MS = 2 * SECOND_MS;
const JOIN = {
  memberId: "",
  sessionTimeoutMs: 300_000,
  rebalanceTimeoutMs: 300_000,
  protocolType: "test",
  protocols: [
    { name: "chosen", metadata: new Uint8Array(100) },
    { name: "other", metadata: new Uint8Array(33 * KIB) },
  ],
};

export const requestsScenario: Scenario = {
  name: "requests",
  shows:
    "waiting and slow clients do not hold up another client, and leave no memory behind",
  run: ({ seed, random }) =>
    withBrokers(2, (world) => new Crowd(world, random).run(), {
      seed,
      overridesOf: () => ({
        "memory.limit.bytes": 200 * MIB,
        "queued.max.request.bytes": BUDGET_BYTES,
        "group.initial.rebalance.delay.ms": 5000,
        "log.retention.ms": -1,
      }),
    }),
};

class Crowd {
  readonly #world: BrokerWorld;
  readonly #random: SimRandom;
  readonly #clock: Clock;
  readonly #clients: TestClient[] = [];

  constructor(world: BrokerWorld, random: SimRandom) {
    this.#world = world;
    this.#random = random;
    this.#clock = world.zk.host.clock;
  }

  async run(): Promise<void> {
    const random = this.#random;
    const { broker } = this.#world.broker(1);
    for (const name of ["own", "t", "empty"]) {
      await broker.cluster.createTopic({
        name,
        assignments: new Map([[0, [1, 2]]]),
      });
      await this.#world.untilAll(({ broker }) =>
        Boolean(broker.logDirs.log(name, 0))
      );
    }
    const client = await this.#connect();
    const groupId = await this.#groupOfFirstBroker(client, "g");
    // Its first member joins again only at the end, so the next rebalance outlasts the connections.
    const stuckId = await this.#groupOfFirstBroker(client, "stuck");
    const { memberId } = await this.#join(stuckId);
    await roundTrip(client, 0);
    const times = <T>(counts: number[], run: () => Promise<T>) =>
      Promise.all(Array.from({ length: random.pick(counts) }, run));
    const others = Promise.all([
      times(
        [0, 12, 40],
        () => this.#untilClosed((each) => this.#sendSlowly(each)),
      ),
      times(
        [0, 5],
        () => this.#untilClosed((each) => this.#joinStuck(each, stuckId)),
      ),
      times([0, 3], () => this.#untilClosed((each) => this.#readSlowly(each))),
      times(
        [2, 30],
        () => this.#untilClosed((each) => this.#pileUpPolls(each)),
      ),
    ]);
    const [members] = await Promise.all([
      times([3, 80], () => this.#join(groupId)),
      this.#keepUp(client),
    ]);
    const generations = members.map(({ generationId }) => generationId);
    check(new Set(generations).size === 1, "The members did not join together");
    for (const { io } of this.#clients) io.close();
    await others;
    await this.#join(stuckId, memberId);
    this.#clients.at(-1)!.io.close();
    await checkMemoryIsReturned(this.#world);
  }

  async #keepUp(client: TestClient): Promise<void> {
    const { budgets, monitoring } = this.#world.broker(1).broker;
    for (let offset = 1; offset <= ROUND_COUNT; offset++) {
      await sleep(this.#clock, this.#random.between(0, SECOND_MS));
      const beganMs = this.#clock.monotonicMs();
      await roundTrip(client, offset);
      const tookMs = Math.round(this.#clock.monotonicMs() - beganMs);
      check(tookMs < ROUND_MAX_MS, `Round trip ${offset} took ${tookMs} ms`);
      // Long polls keep their half during the rebalance.
      const { sizeBytes } = monitoring.parts.memory().waiting;
      check(sizeBytes <= 1.5 * budgets.waitingBytes, `${sizeBytes} bytes wait`);
    }
  }

  async #connect(): Promise<TestClient> {
    const client = await this.#world.broker(1).connect();
    this.#clients.push(client);
    return client;
  }

  /** Runs a client of another application, which may disconnect at any moment. */
  async #untilClosed(
    run: (client: TestClient) => Promise<void>,
  ): Promise<void> {
    const client = await this.#connect();
    client.clientId = "other";
    await client.call(METADATA, 9, { topics: [] });
    if (this.#random.chance(0.3)) {
      this.#clock.after(this.#random.between(0, 8000), () => client.io.close());
    }
    await run(client).catch((error) => {
      if (!(error instanceof HostError)) throw error;
    });
  }

  async #sendSlowly({ io }: TestClient): Promise<void> {
    const frame = produceFrame(-1, BATCH_BYTES);
    for (;;) {
      for (let at = 0; at < frame.length; at += STEP_BYTES) {
        await io.write(frame.subarray(at, at + STEP_BYTES));
        await sleep(this.#clock, STEP_MS);
      }
    }
  }

  async #readSlowly(client: TestClient): Promise<void> {
    for (let i = 0; i < 3; i++) {
      await client.send(fetchRequest, 11, fetchOf("own", 0));
    }
    while (await client.io.read(new Uint8Array(STEP_BYTES)) !== null) {
      await sleep(this.#clock, STEP_MS);
    }
  }

  async #pileUpPolls(client: TestClient): Promise<void> {
    const poll = { ...fetchOf("empty", 0), maxWaitMs: HOUR_MS };
    for (let left = this.#random.pick([1, 90, 105]); left > 0; left--) {
      await client.send(fetchRequest, 11, poll);
    }
  }

  async #groupOfFirstBroker(
    client: TestClient,
    prefix: string,
  ): Promise<string> {
    for (let number = 0;; number++) {
      const key = `${prefix}${number}`;
      const { nodeId } = await client.call(
        [findCoordinatorRequest, findCoordinatorResponse],
        0,
        { key },
      );
      await sleep(this.#clock, STEP_MS);
      if (nodeId === 1) return key;
    }
  }

  async #joinStuck(client: TestClient, groupId: string): Promise<void> {
    await client.send(joinGroupRequest, 2, { ...JOIN, groupId });
  }

  async #join(
    groupId: string,
    memberId: string = "",
  ): Promise<{ readonly memberId: string; readonly generationId: number }> {
    const client = await this.#connect();
    const { errorCode, ...member } = await client.call(
      [joinGroupRequest, joinGroupResponse],
      2,
      { ...JOIN, groupId, memberId },
    );
    check(errorCode === ErrorCode.NONE, `A member got error ${errorCode}`);
    return member;
  }
}

/** Produces a batch, and reads it back. */
async function roundTrip(client: TestClient, offset: number): Promise<void> {
  const frame = produceFrame(-1, BATCH_BYTES, "own");
  await client.io.write(frame);
  const produced = await client.respond(PRODUCE[1], 9, 0);
  const [{ baseOffset, errorCode }] = produced.responses[0].partitionResponses;
  check(baseOffset === offset, `The producer got error ${errorCode}`);
  const { responses } = await client.call(
    [fetchRequest, fetchResponse],
    11,
    fetchOf("own", offset),
  );
  const text = new TextDecoder().decode(responses[0].partitions[0].records!);
  check(text.includes("x".repeat(BATCH_BYTES)), "A fetch returned other bytes");
}
