// All nodes lose their unsynced writes just after a roll: the first one to a disk that is mounted
// again, the others to a power cut. Two topics have `write.caching`. What must hold:
//
//   records   what was flushed survives, and all that a topic with default settings has acknowledged;
//             the replicas agree, and a log that is whole on one disk stays whole
//   reports   a partition reports missing records only if it lost acknowledged ones

import { createProducer } from "../../../client/producer.ts";
import { bytesEqual } from "../../../platform/base/bytes.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { CombinedNodes } from "./combined_nodes.ts";
import { committedValues } from "./committed_values.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";

const PARTITION_COUNT = 6;
const DURABLE = "durable";
/** The cached topics are named after their cleanup policy. */
const TOPICS = ["delete", "compact", DURABLE];
const ROUND_RECORD_COUNT = 3;

export const powerCutScenario: Scenario = {
  name: "power-cut",
  shows:
    "after a power cut of all nodes default topics lose nothing, the best log of a cached topic leads, and loss reports are true",
  run: runPowerCut,
};

async function runPowerCut(run: ScenarioRun): Promise<void> {
  await loadLazyModules();
  const nodes = new CombinedNodes(run, {
    nodeCount: 3,
    isDynamic: false,
    hasFastFailover: true,
    comparesReplicas: false,
  });
  const { world, random } = nodes;
  const logsOf = (id: number) =>
    [...world.broker(id).logDirs.logs()].filter(({ topic }) =>
      TOPICS.includes(topic)
    );
  await nodes.client.run(async () => {
    for (const id of world.ids) nodes.start(id);
    await nodes.settle();
    for (const name of [...TOPICS, "transactional"]) {
      const config = new Map(
        name === DURABLE || name === "transactional"
          ? []
          : [["cleanup.policy", name], ["write.caching", "true"]],
      );
      await world.broker(1).cluster.createTopic({
        name,
        partitionCount: PARTITION_COUNT,
        replicationFactor: 3,
        config,
      });
    }
    await nodes.settle();
    const settings = { "bootstrap.servers": "n1:9092", "acks": "all" };
    const transactional = createProducer(world.host, {
      ...settings,
      "transactional.id": "writer",
    });
    await transactional.initTransactions();
    transactional.beginTransaction();
    await transactional.send({
      topic: "transactional",
      partition: 0,
      key: "k",
      value: "committed",
    });
    await transactional.commitTransaction();
    const producer = createProducer(world.host, settings);
    let count = 0;
    const write = async (): Promise<void> => {
      for (let i = 0; i < ROUND_RECORD_COUNT; i++) {
        const key = String(count++);
        await Promise.all(
          logsOf(1).map(({ topic, partition }) =>
            producer.send({ topic, partition, key, value: key })
          ),
        );
      }
    };
    await write();
    await Promise.all(world.ids.flatMap(logsOf).map((log) => log.flush()));
    await write();
    // The high watermarks are saved meanwhile.
    await nodes.wait(6000);
    const { syncDelayMs } = world.machine(1).disk;
    for (const id of world.ids) {
      world.machine(id).disk.syncDelayMs = 1000;
      for (const log of logsOf(id)) log.roll();
    }
    await write();
    await Promise.all([producer.close(), transactional.close()]);

    const whole = new Set<string>();
    for (const id of world.ids) {
      const machine = world.machine(id);
      const [logs, before] = [logsOf(id), world.snapshot(id)];
      world.nodes.delete(id);
      machine.crash(
        id === 1 ? "remount" : "power",
        random.pick(["random", "random", "kept", "lost"] as const),
      );
      machine.restart();
      machine.disk.syncDelayMs = syncDelayMs;
      const after = world.snapshot(id);
      const isKept = (path: string): boolean =>
        after.has(path) && bytesEqual(after.get(path)!, before.get(path)!);
      for (const { name, segments } of logs) {
        if (segments.all().every(({ log }) => isKept(log.path))) {
          whole.add(name);
        }
      }
    }
    for (const id of world.ids) nodes.start(id);
    await nodes.settle();
    await nodes.wait(2000);
    await nodes.settle();

    const shortened = new Set<string>();
    for (const { name, topic, partition } of logsOf(1)) {
      const [keys, ...others] = world.ids.map((
        id,
      ) => [
        ...committedValues(world.broker(id).logDirs.log(topic, partition)!)
          .keys(),
      ]);
      check(
        others.every((each) => `${each}` === `${keys}`),
        `The replicas of ${name} differ: ${[keys, ...others].join(" | ")}`,
      );
      const keptCount = topic === DURABLE || whole.has(name)
        ? count
        : ROUND_RECORD_COUNT;
      check(
        keys[keptCount - 1] === String(keptCount - 1),
        `${name} has only ${keys} of the first ${keptCount} records`,
      );
      if (keys.length < count) shortened.add(name);
    }
    check(
      committedValues(world.broker(1).logDirs.log("transactional", 0)!).has(
        "k",
      ),
      "A committed transaction is lost",
    );
    for (
      const { topic, partition, message } of await nodes.probe.takeLosses()
    ) {
      check(
        shortened.has(`${topic}-${partition}`),
        `A loss is reported, but no record is gone: ${message}`,
      );
    }
    for (const id of world.ids) world.machine(id).crash("kill");
  });
}
