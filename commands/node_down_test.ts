// One node down is an ordinary state. On three KRaft-style nodes with three replicas, every
// client command succeeds, except those that report on that node or need it.

import { equal } from "node:assert/strict";
import { KraftWorld } from "../core/testing/fixtures/kraft_world.ts";
import { loadLazyModules } from "../core/testing/lazy_modules.ts";
import {
  CASES,
  type CommandCase,
} from "../core/testing/scenarios/commands/cases.ts";
import { SECURITY_SETTINGS } from "../core/testing/scenarios/commands/terminal.ts";
import {
  attemptCase,
  prepareCases,
  setUp,
} from "../core/testing/scenarios/commands/trial.ts";
import { CaseCluster } from "../core/testing/scenarios/commands/world.ts";

const BOTH = "broker,controller";

/** These need more brokers, a separate ensemble, an object store or injected faults. */
const OTHER_CLUSTER =
  /^(zk|fault|txn abort|cluster claim-store|broker (add|drain|promote|remove|replace)) |plan\.json|^zookeeper-/;

/** These report on all brokers or replicas, or act on the stopped node. */
const NEEDS_ALL_NODES =
  /^(doctor|wait cluster|cluster (events|health|restart-order)|log (dirs|purge)|kafka-log-dirs.sh|broker (history|reload|catch-up)|compact \$T|topic erase|election preferred|kafka-leader-election.sh) /;

class ThreeNodes extends CaseCluster {
  protected readonly bootstrap = "n1:9094,n2:9094,n3:9094";
  protected readonly zookeeper = "";
  protected readonly layout = "--partitions 3";
  readonly world = new KraftWorld(this.terminal, 10, {
    1: BOTH,
    2: BOTH,
    3: BOTH,
  });

  async start(): Promise<void> {
    this.world.settingsOf = (id) => ({
      ...SECURITY_SETTINGS,
      "authorizer.class.name":
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "listeners":
        `PLAINTEXT://n${id}:9092,CONTROLLER://n${id}:9093,SASL_PLAINTEXT://n${id}:9094`,
      "listener.security.protocol.map":
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
      "default.replication.factor": 3,
      "min.insync.replicas": 2,
      "group.initial.rebalance.delay.ms": 0,
      "share.coordinator.state.topic.num.partitions": 3,
    });
    await this.world.start();
    await this.world.untilSettled();
  }
}

/** Runs each case beside what `meanwhile` does to the nodes. */
async function expectService(
  meanwhile: (cluster: ThreeNodes, index: number) => Promise<void>,
): Promise<void> {
  await loadLazyModules();
  const cases = await prepareCases(
    CASES.filter(({ line }) =>
      !OTHER_CLUSTER.test(line) && !NEEDS_ALL_NODES.test(`${line} `)
    )
      .map((each): CommandCase =>
        JSON.parse(
          JSON.stringify(each).replaceAll(
            /--replica-assignment [\d:,]+|-p 2 -r 2/g,
            "--partitions 3",
          ),
        )
      ),
  );
  const cluster = new ThreeNodes();
  const failures: string[] = [];
  await cluster.terminal.run(async () => {
    await cluster.start();
    await setUp(cluster, cases);
    await cluster.world.stop(3);
    await cluster.world.untilSettled();
    for (const [index, each] of cases.entries()) {
      const [{ exitCode, stderr }] = await Promise.all([
        attemptCase(cluster, each),
        meanwhile(cluster, index),
      ]);
      if (exitCode !== 0) failures.push(`kq ${each.line}: ${stderr.trim()}`);
    }
  });
  equal(failures.length, 0, failures.join("\n"));
}

Deno.test("commands succeed while one of three nodes is stopped", () =>
  expectService(() => Promise.resolve()));

// Each stop and start moves group and transaction coordinators, which then load their state.
Deno.test("commands succeed during a rolling restart", {
  ignore: Deno.env.get("KQ_THOROUGH") !== "1",
}, () =>
  expectService(async (cluster, index) => {
    const { world } = cluster;
    const stopped = world.ids.filter((id) => !world.nodes.has(id));
    if (stopped.length === 0) return await world.stop(1 + index % 3);
    await world.start(stopped);
    await cluster.kq("wait cluster --brokers 3 --healthy --interval 200ms");
  }));
