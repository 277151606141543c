// A node of this version stops if it would join a live cluster of kq 0.16.0, and its data still
// opens with that release. After all nodes were killed, the cluster starts with this version, and
// has every record and committed offset.
//
// Needs the repository's history. Exits with 1 if a check fails, and keeps the files.
//
// usage: scripts/deno run -A scripts/kills/old_peers.ts

import { deepEqual, equal, fail, match } from "node:assert/strict";
import { waitUntil } from "../../core/testing/wait_until.ts";
import { BrokerCluster } from "../harness/brokers/broker_cluster.ts";
import { kqCommand } from "../harness/kq_process.ts";
import { timed } from "../harness/probe.ts";
import { releasedCommand } from "./released_command.ts";

/** 0.16.0, the last release before the oldest peer. */
const OLD_RELEASE = "f9af72da";

const work = await Deno.makeTempDir({ prefix: "kq-old-peers-" });
const released = [await releasedCommand(OLD_RELEASE, work)];
const numbers = Array.from({ length: 1000 }, (_, index) => `${index}`);
Deno.writeTextFileSync(`${work}/numbers`, `${numbers.join("\n")}\n`);

async function rejectAndUpgrade(
  cluster: BrokerCluster,
  peer: string,
): Promise<void> {
  const kq = async (line: string): Promise<string> => {
    const [program, ...args] = [
      ...kqCommand(),
      ...line.split(" "),
      "-b",
      cluster.addresses,
    ];
    return (await timed(program, args)).stdout;
  };
  const untilHealthy = () => kq("wait cluster --brokers 3 --healthy --for 3m");
  await kq("topic create orders --partitions 3 --replication-factor 3");
  await kq(`produce orders ${work}/numbers`);
  await kq("offset seek billing orders:0 0 --execute");
  const offsets = await kq("offset export billing");

  const [node] = cluster.brokers;
  await node.end("SIGTERM");
  node.kq = kqCommand();
  await node.spawn();
  await waitUntil(() => node.hasEnded, "the new node to stop", {
    timeoutMs: 120_000,
  });
  console.log(node.lastWords);
  match(
    node.lastWords,
    RegExp(
      `${peer} [23] runs a release of kq before 1.0.0.*rolling upgrade.*stop all nodes`,
    ),
  );
  node.kq = released;
  await node.start();
  await untilHealthy();

  await Promise.all(cluster.brokers.map((each) => each.end("SIGKILL")));
  if (cluster.quorum === null) {
    await cluster.killCoordinator();
    await cluster.startCoordinator(kqCommand());
  }
  for (const each of cluster.brokers) each.kq = kqCommand();
  await Promise.all(cluster.brokers.map((each) => each.start()));
  await untilHealthy();
  const records = await kq("consume orders --from-beginning --until-end");
  deepEqual(records.trim().split("\n").sort(), numbers.toSorted());
  equal(await kq("offset export billing"), offsets);
}

for (const peer of ["broker", "controller"]) {
  const cluster = await BrokerCluster.start({
    directory: `${work}/${peer}`,
    brokerCount: 3,
    isKraft: peer === "controller",
    kq: released,
    overrides: ["offsets.topic.num.partitions=1"],
    problem: fail,
  });
  await rejectAndUpgrade(cluster, peer).finally(() => cluster.end());
}
await Deno.remove(work, { recursive: true });
console.log("ok");
