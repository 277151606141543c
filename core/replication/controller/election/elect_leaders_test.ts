import { equal, rejects } from "node:assert/strict";
import { openEmbeddedCoordinator } from "../../../ensemble/embedded.ts";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import { sleep } from "../../../platform/host/host.ts";
import { settled } from "../../../testing/fixtures/cluster_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import type { ClusterMembership } from "../cluster.ts";
import { openCluster } from "../cluster_member.ts";
import { partitionOf } from "../../metadata/cluster_image.ts";
import {
  CONTROLLER,
  CONTROLLER_EPOCH,
  encodeController,
  encodeEpoch,
  encodeState,
  statePath,
} from "../../metadata/znode_layout.ts";

/** Runs a test with two brokers, and a topic whose replicas are 2 and 1. */
async function withTwoBrokers(
  test: (
    cluster: ClusterMembership,
    other: ClusterMembership,
    setState: (leader: number, isr: readonly number[]) => Promise<void>,
    znodes: ZnodeClient,
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(3);
  await sim.run(async () => {
    const { host } = sim;
    const coordinator = await openEmbeddedCoordinator(host, "/data/znodes");
    const join = async (brokerId: number) => {
      const znodes = await coordinator.connect();
      const endpoints = [{
        listener: "PLAINTEXT",
        securityProtocol: "PLAINTEXT",
        host: "127.0.0.1",
        port: 9000 + brokerId,
      }];
      const options = { host, znodes, brokerId, endpoints };
      return { cluster: await openCluster(options), znodes };
    };
    const { cluster, znodes } = await join(1);
    const { cluster: other } = await join(2);
    const path = statePath("t", 0);
    const assignments = new Map([[0, [2, 1]]]);
    await cluster.createTopic({ name: "t", assignments });
    const setState = async (leader: number, isr: readonly number[]) => {
      const leaderEpoch = partitionOf(cluster.image, "t", 0)!.leaderEpoch + 1;
      const state = { controllerEpoch: 1, leader, leaderEpoch, isr };
      await znodes.set(path, encodeState(state), -1);
      while (
        partitionOf(cluster.image, "t", 0)?.leaderEpoch !== leaderEpoch
      ) await sleep(host.clock, 10);
    };
    await test(cluster, other, setState, znodes);
    await other.close();
    await cluster.close();
    await coordinator.close();
  });
}

const PREFERRED = { topic: "t", index: 0, election: "preferred" } as const;
const UNCLEAN = { topic: "t", index: 0, election: "unclean" } as const;

Deno.test("electLeader() gives a partition back to its preferred leader", async () => {
  await withTwoBrokers(async (cluster, _other, setState) => {
    await rejects(cluster.electLeader(PREFERRED), {
      errorName: "ELECTION_NOT_NEEDED",
    });
    await setState(1, [1]);
    await rejects(cluster.electLeader(PREFERRED), {
      errorName: "PREFERRED_LEADER_NOT_AVAILABLE",
    });
    await setState(1, [1, 2]);
    const { leaderEpoch } = partitionOf(cluster.image, "t", 0)!;
    await cluster.electLeader(PREFERRED);
    const now = partitionOf(cluster.image, "t", 0)!;
    equal(now.leader, 2);
    equal(now.leaderEpoch, leaderEpoch + 1);
    equal(now.isr.join(), "1,2");
  });
});

Deno.test("electLeader() elects an out-of-sync replica only if no in-sync replica is alive", async () => {
  await withTwoBrokers(async (cluster, other, setState) => {
    await rejects(cluster.electLeader(UNCLEAN), {
      errorName: "ELECTION_NOT_NEEDED",
    });
    await setState(2, [2]);
    await other.close();
    while (partitionOf(cluster.image, "t", 0)?.leader !== -1) {
      await setState(-1, [2]);
    }
    await cluster.electLeader(UNCLEAN);
    const now = partitionOf(cluster.image, "t", 0)!;
    equal(now.leader, 1);
    equal(now.isr.join(), "1");
  });
});

Deno.test("electLeader() prefers a live in-sync replica to any other", async () => {
  await withTwoBrokers(async (cluster, _other, _setState, znodes) => {
    const elected: Promise<void>[] = [];
    // Before the controller itself does so.
    const stop = cluster.onChange((image) => {
      if (partitionOf(image, "t", 0)?.leader !== -1) return;
      elected.push(cluster.electLeader(UNCLEAN));
    });
    const state = { controllerEpoch: 1, leader: -1, leaderEpoch: 1, isr: [1] };
    await znodes.set(statePath("t", 0), encodeState(state), -1);
    await settled(cluster, (image) => partitionOf(image, "t", 0)?.leader === 1);
    stop();
    equal(elected.length, 1);
    await elected[0];
    const { leader, isr, leaderEpoch } = partitionOf(cluster.image, "t", 0)!;
    equal([leader, isr, leaderEpoch].join(), "1,1,2");
  });
});

Deno.test("electLeader() does not overwrite a concurrent change", async () => {
  await withTwoBrokers(async (cluster, _other, setState, znodes) => {
    for (
      const [leader, isr, errorName] of [
        [1, [1], "PREFERRED_LEADER_NOT_AVAILABLE"],
        [2, [1, 2], "ELECTION_NOT_NEEDED"],
      ] as const
    ) {
      await setState(1, [1, 2]);
      const changed = setState(leader, isr);
      await rejects(cluster.electLeader(PREFERRED), { errorName });
      await changed;
      equal(partitionOf(cluster.image, "t", 0)?.leader, leader);
    }
    await setState(1, [1, 2]);
    // Nor does a broker that is no longer the controller.
    const data = encodeController(2, 0);
    const replaced = znodes.multi([
      {
        kind: "set",
        path: CONTROLLER_EPOCH,
        data: encodeEpoch(2),
        version: -1,
      },
      { kind: "delete", path: CONTROLLER, version: -1 },
      { kind: "create", path: CONTROLLER, data, mode: "persistent" },
    ]);
    await rejects(cluster.electLeader(PREFERRED), {
      errorName: "NOT_CONTROLLER",
    });
    await replaced;
    equal(cluster.isController, false);
  });
});
