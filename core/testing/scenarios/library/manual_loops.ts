// The programs of docs/develop/client-library.md and docs/develop/queues.md, with default settings, against handlers
// that are slow, throw or hang, with signals, kills, rebalances, broker failures, added
// partitions and an outage of the handlers' target. A new group starts at the end, so the
// records are written once it has a start offset.
//
//   producer        a record is stored, or `flush` throws
//   consumer loop   every stored record is handled
//   queue loop      every stored record is handled, or has used up its attempts and is
//                   reported; without kills, a delivery count is the number of times seen

import { createAdmin } from "../../../client/admin.ts";
import { createProducer } from "../../../client/producer.ts";
import { sleep } from "../../../platform/host/host.ts";
import { type BrokerWorld, withBrokers } from "../../fixtures/broker_world.ts";
import { loadLazyModules } from "../../lazy_modules.ts";
import { check, type Scenario, type ScenarioRun } from "../scenario.ts";
import { Jobs, type LoopKind, Program, TOPIC } from "./program.ts";

const KINDS: readonly LoopKind[] = [
  "classic",
  "queue",
  "KIP-848",
  "queue",
  "poll",
];
const RECORD_COUNT = 240;
const PARTITION_COUNT = 3;
const FAULT_COUNT = 6;
const TARGET_OUTAGE_MS = 120_000;
/** Longer than `default.api.timeout.ms`. */
const CLUSTER_OUTAGE_MS = 70_000;
const HEALING_MS = 1_800_000;

export const libraryScenario: Scenario = {
  name: "library",
  shows: "the manual's loops handle every record, or report that they did not",
  run: async (run) => {
    await loadLazyModules();
    await withBrokers(3, (world) => story(world, run), {
      seed: run.seed,
      overridesOf: () => ({
        "min.insync.replicas": 2,
        // Most of the simulated time is idle.
        "replica.fetch.wait.max.ms": 10_000,
        "offsets.topic.num.partitions": 1,
        "offsets.topic.replication.factor": 3,
        "share.coordinator.state.topic.num.partitions": 1,
        "share.coordinator.state.topic.replication.factor": 3,
      }),
    });
  },
};

async function story(world: BrokerWorld, run: ScenarioRun): Promise<void> {
  const { random, logger, seed } = run;
  const { host } = world.zk;
  const wait = (delayMs: number) => sleep(host.clock, delayMs);
  const kind = KINDS[seed % KINDS.length];
  const hasKills = random.chance(0.6);
  const admin = createAdmin(host, { "bootstrap.servers": world.bootstrap });
  await admin.createTopics([
    { name: TOPIC, partitionCount: PARTITION_COUNT, replicationFactor: 3 },
  ]);
  let partitionCount = PARTITION_COUNT;
  const jobs = new Jobs(random.fork(), RECORD_COUNT, kind);
  let lifeCount = 0;
  const start = () => new Program(world, `p${lifeCount++}`, kind, jobs, logger);
  const programs = [start(), start()];
  const offsets = async () =>
    (await admin.listShareGroupOffsets(["queue"]))[0].value ?? [];
  const startedCount = async () => {
    const all = kind === "queue"
      ? (await offsets()).map(({ startOffset }) => ({ offset: startOffset }))
      : (await admin.listGroupOffsets([{ group: kind, partitions: null }]))[0]
        .value ?? [];
    return all.filter(({ offset }) => offset >= 0).length;
  };
  // A consumer group gets all start offsets at once, a share group one by one.
  const wantedCount = kind === "queue" ? PARTITION_COUNT : 1;
  for (let count = 0; await startedCount() < wantedCount; count++) {
    check(count < 600, "The group has no start offsets");
    await wait(100);
  }

  const replace = async (end: (program: Program) => Promise<void> | void) => {
    await end(programs.splice(random.below(programs.length), 1)[0]);
    programs.push(start());
  };
  const crashBrokers = async (ids: readonly number[], downMs: number) => {
    for (const id of ids) world.kill(id);
    await wait(downMs);
    await Promise.all(ids.map((id) => world.start(id)));
  };
  const faults: Record<string, () => Promise<unknown> | unknown> = {
    "signal": () => replace((program) => program.signal()),
    "another member": () => programs.push(start()),
    "added partition": async () => {
      delete faults["added partition"];
      const [{ error }] = await admin.createPartitions([
        { name: TOPIC, partitionCount: ++partitionCount },
      ]);
      check(error === null, `Cannot add a partition: ${error}`);
    },
    "target outage": async () => {
      delete faults["target outage"];
      jobs.isTargetDown = true;
      await wait(TARGET_OUTAGE_MS);
      jobs.isTargetDown = false;
    },
    ...hasKills && {
      "kill": () => {
        jobs.countKill();
        return replace((program) => program.kill());
      },
      "broker crash": () => crashBrokers([1 + random.below(3)], 10_000),
      "cluster outage": () => crashBrokers([1, 2, 3], CLUSTER_OUTAGE_MS),
    },
  };
  const partSize = RECORD_COUNT / FAULT_COUNT;
  for (let round = 0; round < FAULT_COUNT; round++) {
    await produce(world, run, round * partSize, partSize, partitionCount);
    await wait(random.pick([0, 50, 3000]));
    const name = random.pick(Object.keys(faults));
    logger(`${Math.round(host.clock.monotonicMs())} ${name}`);
    await faults[name]();
  }

  const unhandled = () => jobs.all.filter((job) => !job.isHandled);
  const isFinished = async () => {
    if (kind !== "queue") return unhandled().length === 0;
    const all = await offsets();
    return all.length === partitionCount && all.every(({ lag }) => lag === 0);
  };
  const limitMs = host.clock.monotonicMs() + HEALING_MS;
  while (!await isFinished()) {
    for (const program of programs) program.checkAlive();
    check(
      host.clock.monotonicMs() < limitMs,
      `Records ${unhandled().map(({ id }) => id)} are lost or stuck`,
    );
    await wait(2000);
  }
  await Promise.all(programs.map((program) => program.signal()));
  if (kind === "queue") {
    const discarded = (await offsets()).reduce(
      (sum, { counts }) => sum + counts!.discarded,
      0,
    );
    check(
      discarded >= unhandled().length,
      `${unhandled().length} records are not handled, but the group reports ${discarded}`,
    );
    jobs.checkQueue(hasKills);
  }
  logger(`${unhandled().length} records are reported as not handled`);
  admin.close();
}

/** Sends records with `sendNoWait`, and sometimes one more that is too large. */
async function produce(
  world: BrokerWorld,
  { random }: ScenarioRun,
  firstId: number,
  count: number,
  partitionCount: number,
): Promise<void> {
  const producer = createProducer(world.zk.host, {
    "bootstrap.servers": world.bootstrap,
  });
  for (let id = firstId; id < firstId + count; id++) {
    await producer.sendNoWait({
      topic: TOPIC,
      partition: id % partitionCount,
      value: `${id}`,
    });
  }
  const isRejected = random.chance(0.3);
  if (isRejected) {
    await producer.sendNoWait({ topic: TOPIC, partition: 99, value: "" });
  }
  const error = await producer.flush().catch((error) => error);
  check(
    (error !== undefined) === isRejected,
    `flush: ${error ?? "hides a rejected record"}`,
  );
  await producer.close();
}
