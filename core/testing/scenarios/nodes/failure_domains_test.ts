// New topics, plans, self-repair and health agree on what one failure is, for every mix of racks,
// machines, and brokers that lack them. Each test draws machines, and what their nodes' files say.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { decideRepair } from "../../../broker/features/self_repair/decide_repair.ts";
import type { DescribedPartition } from "../../../client/admin/types.ts";
import { decideReplicationFactor } from "../../../replication/controller/reassignment/decide_replication_factor.ts";
import { assignNewTopic } from "../../../replication/controller/topics/topic_checks.ts";
import { placesOf } from "../../../replication/metadata/failure_domains.ts";
import { planReassignment } from "../../../replication/planner/plan_reassignment.ts";
import {
  describeTolerance,
  type FaultTolerance,
  faultTolerance,
} from "../../../tools/health/fault_tolerance.ts";
import {
  testBroker,
  testImage,
  testPartition,
  testTopic,
} from "../../fixtures/image_fixture.ts";

type Rows = readonly (readonly number[])[];

const STEP = 10_000;
const PARTITION_COUNT = 8;

const sites = fc.record({
  machines: fc.array(
    fc.record({
      zone: fc.constantFrom("a", "b", "c", "d"),
      /** The nodes of a named machine are virtual machines, with host names of their own. */
      isNamed: fc.boolean(),
      nodes: fc.array(
        fc.record({
          brokerCount: fc.integer({ min: 1, max: 2 }),
          rack: fc.constantFrom("zone", "zone", "host", "none"),
        }),
        { minLength: 1, maxLength: 2 },
      ),
    }),
    { minLength: 2, maxLength: 6 },
  ),
  factor: fc.integer({ min: 2, max: 3 }),
  start: fc.nat(20),
});

type Drawn = typeof sites extends fc.Arbitrary<infer T> ? T : never;

interface SiteBroker {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly machine?: string;
}

function brokersOf({ machines }: Drawn): SiteBroker[] {
  return machines.flatMap(({ zone, isNamed, nodes }, machine) =>
    // Two nodes that share only a host name may be behind a load balancer, so none is drawn.
    nodes.slice(0, isNamed ? 2 : 1).flatMap(({ brokerCount, rack }, place) => {
      const id = 2 * machine + place + 1;
      const host = `kq${id}`;
      return Array.from({ length: brokerCount }, (_, index) => ({
        id: id + index * STEP,
        host,
        port: 9092 + 100 * index,
        rack: { zone, host, none: null }[rack],
        ...isNamed && { machine: `m${machine}` },
      }));
    })
  );
}

/** The test's own model: the sets of brokers that the settings show to fail together. */
function failuresOf(brokers: readonly SiteBroker[]): number[][] {
  const hasRacks = new Set(brokers.flatMap(({ rack }) => rack ?? [])).size > 1;
  let sets = brokers.map((broker) => [broker]);
  for (const a of brokers) {
    const together = brokers.filter((b) =>
      (a.machine ?? a.host) === (b.machine ?? b.host) ||
      (hasRacks && a.rack !== null && a.rack === b.rack)
    );
    const joined = sets.filter((set) => set.some((b) => together.includes(b)));
    sets = [...sets.filter((set) => !joined.includes(set)), joined.flat()];
  }
  return sets.map((set) => set.map(({ id }) => id));
}

function imageOf(brokers: readonly SiteBroker[]): ReturnType<typeof testImage> {
  return testImage(
    brokers.map(({ id, host, port, ...place }) =>
      testBroker(id, {
        ...place,
        endpoints: [{
          listener: "IN",
          securityProtocol: "PLAINTEXT",
          host,
          port,
        }],
      })
    ),
    [],
  );
}

function newTopic(brokers: readonly SiteBroker[], drawn: Drawn): Rows {
  return assignNewTopic(
    {
      name: "t",
      partitionCount: PARTITION_COUNT,
      replicationFactor: drawn.factor,
    },
    imageOf(brokers),
    { brokerIndex: drawn.start, shift: drawn.start, partitionIndex: 0 },
  );
}

/** Replicas on neighboring brokers, which often fail together. */
function crowdedTopic(brokers: readonly SiteBroker[], factor: number): Rows {
  return Array.from(
    { length: PARTITION_COUNT },
    (_, partition) =>
      brokers.slice(0, factor).map((_, replica) =>
        brokers[(partition + replica) % brokers.length].id
      ),
  );
}

function partitionsOf(rows: Rows) {
  return rows.map((replicas, partition) => ({
    topic: "t",
    partition,
    replicas,
    isr: replicas,
    leader: replicas[0],
    sizeBytes: 1,
    adding: [],
    target: replicas,
    isReassigning: false,
  }));
}

function applied(
  rows: Rows,
  moves: readonly { partition: number; to: readonly number[] | null }[],
): Rows {
  return rows.map((row, index) =>
    moves.find(({ partition }) => partition === index)?.to ?? row
  );
}

function planned(brokers: readonly SiteBroker[], rows: Rows): Rows {
  const { of, nodeOf } = placesOf(brokers);
  const { moves } = planReassignment(
    partitionsOf(rows),
    brokers.map(({ id }) => ({
      id,
      place: of.get(id)!,
      node: nodeOf.get(id),
      isLive: true,
      spaceBytes: Infinity,
    })),
    { holders: [...of.keys()], replicationFactor: null, even: "all" },
  );
  return applied(rows, moves);
}

function repaired(brokers: readonly SiteBroker[], rows: Rows): Rows {
  const { of, nodeOf } = placesOf(brokers);
  const decision = decideRepair({
    live: brokers.map(({ id }) => ({
      id,
      domain: of.get(id)!,
      node: nodeOf.get(id),
      isCordoned: false,
      totalBytes: 1000,
      freeBytes: 900,
    })),
    offline: [],
    partitions: partitionsOf(rows),
    stableMs: 1,
    graceMs: 0,
    quorumProblem: null,
    offlineVoters: [],
    filling: [],
    balancesLeaders: false,
  });
  return decision.kind === "step"
    ? repaired(brokers, applied(rows, decision.moves))
    : rows;
}

/** A topic with one replica, after the controller has raised its replication factor. */
function raised(brokers: readonly SiteBroker[], factor: number): Rows {
  const partitions = crowdedTopic(brokers, 1).map((row, index) =>
    testPartition(index, row)
  );
  return decideReplicationFactor(testTopic("t", partitions), factor, {
    brokers: [...imageOf(brokers).brokers.values()],
    countMax: Infinity,
  }).map(({ target }) => target);
}

function healthOf(brokers: readonly SiteBroker[], rows: Rows): FaultTolerance {
  return faultTolerance({
    brokers,
    voters: [],
    partitions: partitionsOf(rows) as unknown as DescribedPartition[],
    minInSync: new Map([["t", 2]]),
  });
}

/** Whether replicas are in as many failure domains, on as many machines and on as many nodes as possible. */
function isApart(
  brokers: readonly SiteBroker[],
  row: readonly number[],
): boolean {
  const groupedBy = (keyOf: (broker: SiteBroker) => string): number[][] =>
    Array.from(
      Map.groupBy(brokers, keyOf).values(),
      (set) => set.map(({ id }) => id),
    );
  return [
    failuresOf(brokers),
    groupedBy(({ machine, host }) => machine ?? host),
    groupedBy(({ host }) => host),
  ].every((sets) =>
    sets.filter((set) => row.some((id) => set.includes(id))).length ===
      Math.min(row.length, sets.length)
  );
}

async function forAllSites(
  check: (brokers: readonly SiteBroker[], drawn: Drawn) => void,
): Promise<void> {
  await fc.assert(
    fc.property(sites, (drawn) => {
      const brokers = brokersOf(drawn);
      fc.pre(brokers.length >= drawn.factor);
      check(brokers, drawn);
    }),
    { numRuns: 300 },
  );
}

const PLACEMENTS: Record<
  string,
  (brokers: readonly SiteBroker[], drawn: Drawn) => Rows
> = {
  "a new topic": newTopic,
  "a plan": (brokers, { factor }) =>
    planned(brokers, crowdedTopic(brokers, factor)),
  "self-repair": (brokers, { factor }) =>
    repaired(brokers, crowdedTopic(brokers, factor)),
  "a higher replication factor": (brokers, { factor }) =>
    raised(brokers, factor),
};

for (const [name, place] of Object.entries(PLACEMENTS)) {
  Deno.test(`${name} keeps racks, machines and nodes apart, and health agrees`, () =>
    forAllSites((brokers, drawn) => {
      const rows = place(brokers, drawn);
      for (const row of rows) ok(isApart(brokers, row), `${row}`);
      deepEqual(healthOf(brokers, rows).sharingDomain, []);
    }));
}

Deno.test("health promises a failure only if no rack or machine has two of three replicas", () =>
  forAllSites((brokers) => {
    // Health may count the machines of a site that is all in one rack.
    fc.pre(brokers.length >= 3 && failuresOf(brokers).length > 1);
    fc.pre(brokers.some(({ rack }) => !rack || rack !== brokers[0].rack));
    for (const row of crowdedTopic(brokers, 3)) {
      const isSafe = failuresOf(brokers).every((set) =>
        row.filter((id) => set.includes(id)).length < 2
      );
      equal(healthOf(brokers, [row]).domains?.failureCount, Number(isSafe));
    }
  }));

/** A letter for each broker's machine and rack; `-` for none. All have the same host name. */
function lettered(machines: string, racks: string): SiteBroker[] {
  return Array.from(racks, (rack, id) => ({
    id,
    host: "localhost",
    port: 9092 + id,
    rack: rack === "-" ? null : rack,
    ...machines[id] !== "-" && { machine: machines[id] },
  }));
}

Deno.test("a wrong rack on a shared machine leaves the other racks apart", () => {
  const { of } = placesOf(lettered("pqqrst", "aabbcc"));
  equal([...of.values()].join(""), "aaabcc");
});

Deno.test("brokers that may get replicas keep the rack of a drained broker on their machine", () => {
  const [drained, ...open] = lettered("ppqr", "a-ab");
  equal([...placesOf(open, [drained]).of.values()].join(""), "aab");
});

Deno.test("health says what it assumes of a broker without a rack", () => {
  match(
    describeTolerance(healthOf(lettered("-----", "aabc-"), [[0, 2, 4]]))!,
    /1 rack failure .*, if the brokers without broker.rack are in separate racks$/,
  );
});
