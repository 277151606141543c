// Ends a node at the disk calls of its adoption and its export. The same command must then
// complete, and Kafka must never be able to start on metadata that is out of date.

import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import { sleep } from "../../platform/host/host.ts";
import { readMarker } from "../../log/directories/adoption_marker.ts";
import { isWrittenByKq } from "../../log/directories/kraft_directory.ts";
import { readMetadataLog } from "../../log/metadata_log/read_log.ts";
import { DATA, SimNode } from "../../testing/fixtures/adopting_node.ts";
import {
  listFiles,
  ORDERS_EPOCH,
  ORDERS_ID,
  ordersCluster,
  writeKafkaNode,
} from "../../testing/fixtures/kraft_data.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { caseStride } from "../../testing/thoroughness.ts";

const ENDINGS = ["kill", "lost", "random"] as const;
type Ending = typeof ENDINGS[number];

/** Ends the machine's process at its Nth disk call from now. */
function crashAt(sim: SimHost, callNumber: number, ending: Ending): void {
  let left = callNumber;
  sim.disk.crashAtCall(1, () => {
    if (--left !== 0) return false;
    if (ending === "kill") sim.crash("kill");
    else sim.crash("power", ending);
    return true;
  });
}

/**
 * Runs a step on all nodes, and once more on the victim if that has crashed.
 *
 * @returns Whether it crashed.
 */
async function withCrash(
  nodes: readonly SimNode[],
  victim: SimNode,
  step: (node: SimNode) => Promise<unknown>,
  afterCrash: () => void,
): Promise<boolean> {
  const { sim } = victim;
  const others = nodes.filter((node) => node !== victim).map(step);
  const first = step(victim).catch((error) => {
    if (!sim.isCrashed) throw error;
  });
  await Promise.race([first, sim.crashed]);
  const hasCrashed = sim.isCrashed;
  sim.disk.clearFaults();
  if (hasCrashed) {
    sim.restart();
    afterCrash();
    await step(victim);
  }
  await Promise.all(others);
  return hasCrashed;
}

async function expectOrders(nodes: readonly SimNode[]): Promise<void> {
  for (const node of nodes) {
    await node.untilInSync("orders");
    const { cluster, logDirs } = node.broker;
    const { topicId, config, partitions } = cluster.image.topics.get("orders")!;
    deepStrictEqual([topicId, config.get("retention.ms")], [ORDERS_ID, "-1"]);
    ok(partitions[0].leaderEpoch > ORDERS_EPOCH);
    strictEqual(logDirs.log("orders", 0)!.logEndOffset, 2);
    strictEqual((await cluster.clientEntity({ user: "alice" })).size, 1);
    ok((await cluster.allocateProducerIds()).firstId >= 3000);
  }
}

/** @returns Whether the step has that many disk calls. */
function runOnce(
  { count, step, ending, callNumber }: {
    count: number;
    step: "adoption" | "export";
    ending: Ending;
    callNumber: number;
  },
): Promise<boolean> {
  const outside = simHost(callNumber, { name: "outside" });
  const { loop, net } = outside;
  const ids = Array.from({ length: count }, (_, index) => index + 1);
  const nodes = ids.map((id) => {
    const disk = { syncDelayMs: [0, 5] as const };
    const sim = simHost(callNumber + id, { name: `n${id}`, loop, net, disk });
    return new SimNode(sim, id, ids);
  });
  // Node 1 has the newest log, and so writes the metadata.
  const [victim] = nodes;
  const all = (run: (node: SimNode) => Promise<unknown>) =>
    Promise.all(nodes.map(run));
  const kafkaSees = () => {
    const { disk } = victim.sim.host;
    if (readMarker(disk, DATA) !== null) return null;
    ok(!isWrittenByKq(disk, [DATA]), "Kafka is blocked while kq has files");
    return [...readMetadataLog(disk, DATA).image.topics.values()].map((
      { name },
    ) => name);
  };
  return outside.run(async () => {
    await all(({ sim, id }) =>
      writeKafkaNode(sim.host.disk, DATA, {
        nodeId: id,
        records: ordersCluster(ids),
        orders: ["a", "b"],
      })
    );
    if (step === "adoption") {
      crashAt(victim.sim, callNumber, ending);
      const hasCrashed = await withCrash(
        nodes,
        victim,
        (node) => node.start(),
        () => {
          deepStrictEqual(kafkaSees() ?? ["orders"], ["orders"]);
        },
      );
      await expectOrders(nodes);
      return hasCrashed;
    }
    await all((node) => node.start());
    await victim.broker.cluster.createTopic({
      name: "t",
      assignments: new Map([[0, ids]]),
    });
    await all((node) => node.untilInSync("t"));
    await all((node) => node.stop());
    await sleep(outside.host.clock, 1000);
    crashAt(victim.sim, callNumber, ending);
    const hasCrashed = await withCrash(
      nodes,
      victim,
      (node) => node.export(),
      () => {
        deepStrictEqual(kafkaSees() ?? ["orders", "t"], ["orders", "t"]);
      },
    );
    // What the command has reported as done survives a power cut.
    victim.sim.crash("power", "lost");
    victim.sim.restart();
    deepStrictEqual(kafkaSees(), ["orders", "t"]);
    const [first, ...others] = nodes.map(({ sim }) =>
      listFiles(sim.host.disk, `${DATA}/__cluster_metadata-0`)
    );
    for (const files of others) deepStrictEqual(files, first);
    await all((node) => node.start());
    await expectOrders(nodes);
    return hasCrashed;
  });
}

for (const count of [1, 3]) {
  for (const step of ["adoption", "export"] as const) {
    Deno.test(`the ${step} of ${count} node(s) resumes after a crash at any disk call`, async () => {
      const stride = caseStride(count === 1 ? 37 : 131);
      let tried = 0;
      for (const [index, ending] of ENDINGS.entries()) {
        let callNumber = 1 + Math.floor(index * stride / ENDINGS.length);
        for (;; callNumber += stride) {
          const hasCrashed = await runOnce({ count, step, ending, callNumber })
            .catch((cause) => {
              throw new Error(`At call ${callNumber}, ${ending}: ${cause}`, {
                cause,
              });
            });
          if (!hasCrashed) break;
          tried++;
        }
      }
      console.log(`${tried} crashes`);
      ok(tried >= ENDINGS.length);
    });
  }
}
