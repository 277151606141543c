// A site with several brokers on a node survives as many node failures as the same site with one.
// Each test draws a site, and compares a placement with that of its twin with one broker on each node.

import { equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { decideRepair } from "../../../broker/features/self_repair/decide_repair.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  assignAddedPartitions,
  assignNewTopic,
} from "../../../replication/controller/topics/topic_checks.ts";
import type { BrokerImage } from "../../../replication/metadata/cluster_image.ts";
import { placesOf } from "../../../replication/metadata/failure_domains.ts";
import {
  type MoveGoal,
  PlanError,
  planReassignment,
} from "../../../replication/planner/plan_reassignment.ts";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../fixtures/image_fixture.ts";

type Rows = readonly (readonly number[])[];

const STEP = 10_000;
const PARTITION_COUNT = 6;

const sites = fc.record({
  nodes: fc.array(
    fc.record({
      brokerCount: fc.integer({ min: 1, max: 3 }),
      rack: fc.constantFrom("a", "b", "c"),
      state: fc.oneof(
        { arbitrary: fc.constant("online"), weight: 5 },
        { arbitrary: fc.constant("offline"), weight: 2 },
        fc.constantFrom("cordoned", "drained", "full"),
      ),
    }),
    { minLength: 2, maxLength: 6 },
  ),
  /** With `shared machines`, nodes with the same `rack` run on one host. */
  layout: fc.constantFrom("machines", "racks", "shared machines", "one host"),
  factor: fc.integer({ min: 1, max: 4 }),
  start: fc.nat(20),
});

type Drawn = typeof sites extends fc.Arbitrary<infer T> ? T : never;

class Site {
  readonly all: readonly BrokerImage[];
  readonly online: readonly BrokerImage[];
  readonly #drawn: Drawn;

  constructor(drawn: Drawn, brokersMax: number) {
    const { nodes, layout } = drawn;
    this.#drawn = drawn;
    this.all = nodes.flatMap(({ brokerCount, rack, state }, node) =>
      Array.from(
        { length: Math.min(brokerCount, brokersMax) },
        (_, index) =>
          testBroker(node + 1 + index * STEP, {
            rack: layout === "racks" ? rack : null,
            endpoints: [{
              listener: "IN",
              securityProtocol: "PLAINTEXT",
              host: layout === "one host"
                ? "localhost"
                : layout === "shared machines"
                ? rack
                : `kq${node + 1}`,
              port: 9000 + node + 100 * index,
            }],
            directories: {
              paths: ["/data"],
              cordoned: state === "cordoned" ? ["*"] : [],
            },
          }),
      )
    );
    this.online = this.all.filter(({ id }) => this.#stateOf(id) !== "offline");
  }

  /** The topic that existed before any node went offline. Its replicas are on separate nodes. */
  get existing(): Rows {
    const { nodes, factor } = this.#drawn;
    return Array.from(
      { length: PARTITION_COUNT },
      (_, partition) =>
        nodes.slice(0, factor).map((_, replica) => {
          const node = (partition + replica) % nodes.length + 1;
          const ids = this.all.map(({ id }) => id).filter((id) =>
            id % STEP === node
          );
          return ids[partition % ids.length];
        }),
    );
  }

  /** The replicas of a new topic, and of added partitions. */
  assign(keepsRegistrations: boolean): Rows {
    const { factor, start } = this.#drawn;
    const topic = testTopic(
      "old",
      this.existing.map((row, index) => testPartition(index, row)),
    );
    const image = {
      ...testImage(this.online, [topic]),
      brokerConfigs: new Map(
        this.all.filter(({ id }) => this.#stateOf(id) === "drained").map((
          { id },
        ) => [id, new Map([["new.replicas.enable", "false"]])]),
      ),
    };
    const facts = {
      isDiskFull: (id: number) => this.#stateOf(id) === "full",
      offline: keepsRegistrations
        ? this.all.filter((each) => !this.online.includes(each))
        : undefined,
    };
    const rows = [
      ...assignNewTopic(
        {
          name: "new",
          partitionCount: PARTITION_COUNT,
          replicationFactor: factor,
        },
        image,
        { brokerIndex: start, shift: start, partitionIndex: 0 },
        facts,
      ),
      ...assignAddedPartitions(
        topic,
        { name: "old", totalCount: 2 * PARTITION_COUNT },
        image,
        facts,
      ),
    ];
    for (const [leader] of rows) ok(image.brokers.has(leader));
    return rows;
  }

  /** The existing topic after a plan. */
  plan(goal: Partial<MoveGoal>, leavingNode?: number): Rows {
    const holders = this.all.map(({ id }) => id).filter((id) =>
      id % STEP !== leavingNode
    );
    return this.#after(
      planReassignment(
        this.#partitions(),
        this.#live().map(({ domain, isCordoned, freeBytes, ...broker }) => ({
          ...broker,
          place: domain,
          isLive: !isCordoned,
          spaceBytes: freeBytes,
        })),
        { holders, replicationFactor: null, even: [], ...goal },
      ).moves,
    );
  }

  /** The existing topic after a step of self-repair. */
  repair(): Rows {
    const domains = placesOf(this.all).of;
    const decision = decideRepair({
      live: this.#live(),
      offline: this.all.filter((each) => !this.online.includes(each)).map((
        { id },
      ) => ({ id, domain: domains.get(id)!, offlineMs: 1 })),
      partitions: this.#partitions(),
      stableMs: 1,
      graceMs: 0,
      quorumProblem: null,
      offlineVoters: [],
      filling: [],
      balancesLeaders: false,
    });
    return this.#after(decision.kind === "step" ? decision.moves : []);
  }

  #after(
    moves: readonly { partition: number; to: readonly number[] | null }[],
  ): Rows {
    return this.existing.map((row, index) =>
      moves.find(({ partition }) => partition === index)?.to ?? row
    );
  }

  #live() {
    const { of, nodeOf } = placesOf(this.online);
    return this.online.map(({ id }) => ({
      id,
      domain: of.get(id)!,
      node: nodeOf.get(id),
      isCordoned: ["cordoned", "drained"].includes(this.#stateOf(id)),
      totalBytes: 1000,
      freeBytes: this.#stateOf(id) === "full" ? 0 : 900,
    }));
  }

  #partitions() {
    return this.existing.map((replicas, partition) => {
      const isr = replicas.filter((id) => this.#stateOf(id) !== "offline");
      return {
        topic: "old",
        partition,
        replicas,
        isr,
        leader: isr[0] ?? -1,
        sizeBytes: 1,
        adding: [],
        target: replicas,
        isReassigning: false,
      };
    });
  }

  #stateOf(brokerId: number): string {
    return this.#drawn.nodes[brokerId % STEP - 1].state;
  }
}

/** With one broker on each node, a partition's replicas are always on separate nodes. */
function assertApart(rows: Rows): void {
  for (const row of rows) {
    equal(new Set(row.map((id) => id % STEP)).size, row.length, `${row}`);
  }
}

/** Wherever the site with one broker on each node finds a placement, its twin must find an equal one. */
async function compareSites(
  place: (site: Site, drawn: Drawn) => Rows,
): Promise<void> {
  await fc.assert(
    fc.property(sites, (drawn) => {
      try {
        place(new Site(drawn, 1), drawn);
      } catch (error) {
        fc.pre(!(error instanceof KafkaError || error instanceof PlanError));
        throw error;
      }
      assertApart(place(new Site(drawn, 3), drawn));
    }),
    { numRuns: 300 },
  );
}

Deno.test("new topics and added partitions are on separate nodes", async () => {
  await compareSites((site) => site.assign(true));
  await compareSites((site) => site.assign(false));
});

Deno.test("plans keep replicas on separate nodes", async () => {
  await compareSites((site) => site.plan({ even: "all" }));
  await compareSites((site, { factor }) =>
    site.plan({ replicationFactor: factor + 1 })
  );
  await compareSites((site) => site.plan({}, 1));
  await compareSites((site) => site.plan({ evenTopics: true, even: [2] }, 1));
});

Deno.test("self-repair keeps replicas on separate nodes", async () => {
  await compareSites((site) => site.repair());
});

const NODE_3_OFFLINE: Drawn = {
  nodes: (["online", "online", "offline"] as const).map((state) => ({
    brokerCount: 2,
    rack: "a",
    state,
  })),
  layout: "machines",
  factor: 3,
  start: 0,
};

Deno.test("an offline node's brokers share its new replicas, also in ZooKeeper mode", () => {
  for (const keepsRegistrations of [true, false]) {
    const rows = new Site(NODE_3_OFFLINE, 2).assign(keepsRegistrations);
    assertApart(rows);
    equal(new Set(rows.flat()).size, 6);
  }
});
