// Node changes in a cluster whose fourth node shares a rack with the first.

import { deepEqual, doesNotMatch, match, ok } from "node:assert/strict";
import {
  type Nodes,
  withCombinedNodes,
} from "../../core/testing/fixtures/three_nodes.ts";

const OFFSETS = "__consumer_offsets";

function withRacks(test: (nodes: Nodes) => Promise<void>): Promise<void> {
  return withCombinedNodes(4, async (nodes) => {
    await nodes.world.start([4]);
    await nodes.kq("topic create orders");
    await nodes.kq("offset reset g --topic orders --to-earliest --execute");
    await nodes.settled(OFFSETS);
    await test(nodes);
  }, (id) => ({
    "broker.rack": "abca"[id - 1],
    "offsets.topic.replication.factor": 3,
    "offsets.topic.num.partitions": 12,
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": "n1:9093,n2:9093,n3:9093",
    "controller.quorum.auto.join.enable": "true",
  }));
}

for (const verb of ["remove", "drain"]) {
  Deno.test(`broker add after ${verb} ends as its preview says, although the controller also spreads replicas`, () =>
    withRacks(async ({ kq, settled }) => {
      await kq(`broker ${verb} 2`);
      await settled(OFFSETS);
      const moves: { topic: string; partition: number; to: number[] }[] = JSON
        .parse((await kq("broker add 2 --dry-run -o json")).stdout);
      await kq("broker add 2");
      const partitions = await settled(OFFSETS);
      const planned = moves.filter(({ topic }) => topic === OFFSETS);
      ok(planned.length > 0);
      for (const { partition, to } of planned) {
        const { replicas, leader } = partitions[partition];
        deepEqual([replicas, leader], [to, to[0]]);
      }
    }));

  Deno.test(`health suggests no reassignment to a rack that broker ${verb} has emptied`, () =>
    withRacks(async ({ kq, settled }) => {
      await kq(`broker ${verb} 2`);
      await settled(OFFSETS);
      const { stdout } = await kq("cluster health");
      match(stdout, /0 rack failures/);
      doesNotMatch(stdout, /kq reassign plan/);
    }));
}

Deno.test("doctor explains a fourth voter in three racks", () =>
  withRacks(async ({ kq, settled }) => {
    const doctor = "doctor --only failure-domains";
    match(
      (await kq(doctor, { exitCode: 1 })).stdout,
      /fewer than half of the voters.*remove a voter/,
    );
    await kq("kraft remove-voter 4");
    await settled(OFFSETS);
    match((await kq("cluster health")).stdout, /1 rack failure /);
    await kq(doctor);
  }));

Deno.test("broker remove changes a manual placement only with --rebalance", () =>
  withRacks(async ({ kq, settled }) => {
    await kq("topic create pinned --replica-assignment 1:4,1:3,1:3,1:3,3:1");
    const lists = async (): Promise<string[]> =>
      (await settled("pinned")).map(({ replicas }) => replicas.join(":"));
    const before = await lists();
    const warning = /pinned-0 will still share a rack.*kq reassign plan/;
    match((await kq("broker add 4 --dry-run")).stderr, warning);
    doesNotMatch(
      (await kq("broker add 4 --dry-run --rebalance")).stderr,
      warning,
    );
    match((await kq("broker remove 2")).stderr, warning);
    deepEqual(await lists(), before);
    match((await kq("reassign plan pinned")).stdout, /"partition": ?0/);
    doesNotMatch((await kq("broker remove 2 --rebalance")).stderr, warning);
    match((await lists())[0], /3/);
  }));
