// A combined KRaft-style node, whose metadata is in its own controller quorum. Each
// start uses other ports, so the stored address of the voter is always outdated.

import { deepStrictEqual, equal, match, ok } from "node:assert/strict";
import { freeAddress, overrides, startService } from "../servers.ts";
import { BROKER_FLAGS } from "../session.ts";
import {
  committedRecords,
  type Scenario,
  type ScenarioRun,
} from "./scenario.ts";

const CLUSTER_ID = "a3EtcmVsZWFzZWQta3JhZg";

/** A metadata recovery advances leader epochs to the number of seconds since 2020. */
const RECOVERED_EPOCH_MIN = 1_000_000;

export const kraft: Scenario = {
  name: "kraft",
  title: "a KRaft-style node keeps its cluster id, metadata and records",

  async write(run) {
    const { kq } = await startNode(run, `cluster.id=${CLUSTER_ID}`);
    await kq.ok("topic create orders --partitions 1 -c segment.ms=86400000");
    await kq.ok("produce orders --transactional-id writer", "a\nb\n");
    await kq.ok("consume orders --group billing -s earliest -n 1");
    await kq.ok("user create alice --password-file -", "alice-secret");
    await kq.ok("quota set --user alice produce=10MB/s");
  },

  async verify(run) {
    const { kq, node } = await startNode(run);
    match(await kq.ok("cluster info -o json"), new RegExp(CLUSTER_ID));
    // Without its quorum's data, the node would recover from its copy of the metadata.
    const topic = await kq.ok("topic describe orders -o json");
    const leaderEpoch = Number(/"leaderEpoch": *(\d+)/.exec(topic)?.[1]);
    ok(leaderEpoch < RECOVERED_EPOCH_MIN, `a metadata recovery ran: ${topic}`);
    await kq.values("config get topic orders");
    await kq.values("user list");
    await kq.values("quota list");
    equal(await kq.ok("consume orders --group billing -n 1"), "b\n");
    await kq.ok("produce orders --transactional-id writer", "c\n");
    await kq.ok("topic create audit --partitions 1");
    await kq.ok("produce audit", "x\n");
    equal(await node.stop(), 0);

    const restarted = (await startNode(run)).kq;
    deepStrictEqual(
      await committedRecords(restarted, "orders"),
      ["0:0:a", "0:1:b", "0:3:c"],
    );
    deepStrictEqual(await committedRecords(restarted, "audit"), ["0:0:x"]);
  },
};

async function startNode(run: ScenarioRun, ...settings: string[]) {
  const [address, controller] = [freeAddress(), freeAddress()];
  const node = await run.own(startService([
    ...["broker", "start", ...BROKER_FLAGS],
    ...overrides(
      "process.roles=broker,controller",
      "node.id=1",
      `controller.quorum.voters=1@${controller}`,
      "controller.listener.names=CONTROLLER",
      `listeners=PLAINTEXT://${address},CONTROLLER://${controller}`,
      `log.dirs=${run.folder}/node`,
      "offsets.topic.replication.factor=1",
      "transaction.state.log.replication.factor=1",
      "transaction.state.log.min.isr=1",
      ...settings,
    ),
  ]));
  return { node, kq: run.cli("-b", address) };
}
