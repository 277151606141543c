import { deepStrictEqual } from "node:assert/strict";
import type { ZnodeClient } from "../../../platform/coordination/znode_client.ts";
import { openEmbeddedCoordinator } from "../../../ensemble/embedded.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { ZkError } from "../../../platform/wire/zookeeper/errors.ts";
import type { IsrProposal } from "./decide_isr_change.ts";
import { changeIsrs, type IsrChangesOptions } from "./isr_changes.ts";
import {
  CONTROLLER_EPOCH,
  encodeEpoch,
  encodeState,
  parseState,
  statePath,
} from "../../metadata/znode_layout.ts";

const PROPOSAL: IsrProposal = {
  topic: "t",
  index: 0,
  leaderEpoch: 4,
  partitionEpoch: 0,
  isr: [1, 2].map((brokerId) => ({ brokerId, brokerEpoch: brokerId * 10 })),
};

/**
 * Runs a test with a partition `t-0` whose leader 1 is its only ISR member, and a
 * function to propose changes.
 */
async function withState(
  test: (
    propose: (
      proposal?: Partial<IsrProposal>,
      options?: Partial<IsrChangesOptions>,
    ) => Promise<string>,
    znodes: ZnodeClient,
  ) => Promise<void>,
): Promise<void> {
  const sim = simHost(4);
  await sim.run(async () => {
    const coordinator = await openEmbeddedCoordinator(sim.host, "/data/z");
    const znodes = await coordinator.connect();
    const path = statePath("t", 0);
    const parents = path.split("/").slice(1, -1);
    for (const count of parents.keys()) {
      const parent = `/${parents.slice(0, count + 1).join("/")}`;
      await znodes.create(parent, null, "persistent");
    }
    const state = { controllerEpoch: 1, leader: 1, leaderEpoch: 4, isr: [1] };
    await znodes.create(path, encodeState(state), "persistent");
    await znodes.create(CONTROLLER_EPOCH, encodeEpoch(3), "persistent");
    await test(async (proposal = {}, options = {}) => {
      const [{ errorCode, stored }] = await changeIsrs(
        {
          znodes,
          controllerEpoch: () => ({ epoch: 3, epochVersion: 0 }),
          isDeleted: () => false,
          isEligible: () => true,
          ...options,
        },
        1,
        [{ ...PROPOSAL, ...proposal }],
      );
      return stored === null
        ? `error ${errorCode}`
        : `${stored.state.isr} @${stored.partitionEpoch} in ${stored.state.controllerEpoch}`;
    }, znodes);
    await coordinator.close();
  });
}

Deno.test("changeIsrs() writes what a leader proposes, in the controller's epoch", () =>
  withState(async (propose, znodes) => {
    deepStrictEqual(await propose(), "1,2 @1 in 3");
    // The response was lost.
    deepStrictEqual(await propose(), "1,2 @1 in 3");
    const path = statePath("t", 0);
    const { data, stat } = await znodes.get(path);
    const { isr, isrEpochs, controllerEpoch } = parseState(path, data);
    deepStrictEqual([isr, controllerEpoch, stat.version], [[1, 2], 3, 1]);
    deepStrictEqual(isrEpochs?.[1], 20);
  }));

Deno.test("changeIsrs() reports why it changes nothing", () =>
  withState(async (propose, znodes) => {
    const rejected = (code: number) => `error ${code}`;
    const unknown = rejected(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    deepStrictEqual(await propose({ topic: "gone" }), unknown);
    deepStrictEqual(await propose({}, { isDeleted: () => true }), unknown);
    deepStrictEqual(
      await propose({ leaderEpoch: 3 }),
      rejected(ErrorCode.FENCED_LEADER_EPOCH),
    );
    const deposed = rejected(ErrorCode.NOT_CONTROLLER);
    deepStrictEqual(
      await propose({}, { controllerEpoch: () => null }),
      deposed,
    );
    // Another controller was elected, and this one does not know it.
    const controllerEpoch = () => ({ epoch: 3, epochVersion: 5 });
    deepStrictEqual(await propose({}, { controllerEpoch }), deposed);
    deepStrictEqual((await znodes.get(statePath("t", 0))).stat.version, 0);
    const lost = {
      ...znodes,
      get: () => Promise.reject(new ZkError("CONNECTION_LOSS", "/")),
    } as unknown as ZnodeClient;
    deepStrictEqual(await propose({}, { znodes: lost }), deposed);
  }));
