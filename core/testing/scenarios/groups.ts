// Groups whose members join and leave while their coordinator crashes: power failures
// during disk calls, kills, failing calls, lost responses, and appends that become
// durable too late. One group uses the classic protocol, one the KIP-848 consumer
// protocol, and one both.
//
// The invariants checked after each call are in group_world.ts.

import { HostError, sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type MemberStage,
  readOffsets,
  runClassicMember,
  runConsumerMember,
} from "./group_members.ts";
import { GroupWorld, MIXED_GROUP } from "./group_world.ts";
import { type SimHost, simHost } from "../sim/host.ts";
import { SimCrash } from "../sim/process.ts";
import { SimLoop } from "../sim/loop.ts";
import { SimNet } from "../sim/net.ts";
import { SimRandom } from "../sim/random.ts";
import {
  check,
  type Scenario,
  type ScenarioRun,
  SimFailure,
} from "./scenario.ts";

const LIFE_COUNT = 10;
const GROUPS = ["classic", "newer", MIXED_GROUP];
const LIMIT_MS = 3_600_000;
/** Members must settle within this time after the faults end. */
const HEALING_MS = 30_000;

export const groupScenario: Scenario = {
  name: "groups",
  shows: "groups keep what they have acknowledged, and one owner a partition",
  run: (run) => onTwoHosts(run, story),
};

/** Runs a story with one host for the group coordinator and one for the members. */
export async function onTwoHosts(
  run: ScenarioRun,
  story: (run: ScenarioRun, server: SimHost, client: SimHost) => Promise<void>,
): Promise<void> {
  const { seed, random } = run;
  const loop = new SimLoop();
  const net = new SimNet(loop, new SimRandom(seed + 1));
  const server = simHost(seed, {
    name: "coordinator",
    loop,
    net,
    disk: { syncDelayMs: random.pick([0.1, [0.1, 30]]) },
  });
  const client = simHost(seed + 2, { name: "members", loop, net });
  await client.run(() => story(run, server, client), { limitMs: LIMIT_MS });
}

async function story(
  run: ScenarioRun,
  server: SimHost,
  client: SimHost,
): Promise<void> {
  const { logger } = run;
  const random = run.random.fork();
  const world = new GroupWorld({ server, client, random, logger });
  const { host } = client;
  let isOver = false;
  const stage: MemberStage = {
    world,
    host,
    random,
    isOver: () => isOver,
  };
  const members = [
    ...[1, 2, 3].map(() => runClassicMember(stage, "classic")),
    ...[1, 2, 3].map((i) => runConsumerMember(stage, "newer", `n${i}`)),
    ...[1, 2].map(() => runClassicMember(stage, MIXED_GROUP)),
    ...[1, 2].map((i) => runConsumerMember(stage, MIXED_GROUP, `x${i}`)),
  ];
  const running = Promise.all(members);
  const lives = liveAll(run, { world, server, client });
  await Promise.race([lives, running]);
  // Once the faults end, all acknowledged offsets exist, and members make progress.
  await sleep(host.clock, HEALING_MS);
  await Promise.race([
    running,
    (async () => {
      const before = world.counts.commits;
      await sleep(host.clock, HEALING_MS);
      check(world.counts.commits > before, "Nobody commits any more");
    })(),
  ]);
  isOver = true;
  await running;
  await world.checkReplay();
  for (const groupId of GROUPS) {
    await untilResponse(stage, () => readOffsets(stage, groupId));
  }
  const { calls, commits, transactions, syncs, replays } = world.counts;
  logger(
    `${calls} calls, ${commits} commits, ${transactions} transactions, ${syncs} syncs, ${replays} replays`,
  );
  check(
    transactions > 0 && syncs > 0 && replays > 0,
    "The scenario did not do what it is for",
  );
  await world.stop();
}

/** Some responses are dropped on purpose. */
async function untilResponse(
  { host }: MemberStage,
  ask: () => Promise<void>,
): Promise<void> {
  for (let attempt = 1;; attempt++) {
    try {
      return await ask();
    } catch (error) {
      const isFailure = !(error instanceof Error) ||
        !(error.name === "NoResponse" || error instanceof KafkaError);
      if (isFailure || attempt === 20) throw error;
      await sleep(host.clock, 200);
    }
  }
}

/** Runs and restarts the coordinator; the last run has no faults. */
export async function liveAll(
  { random, logger }: ScenarioRun,
  { world, server, client }: {
    readonly world: GroupWorld;
    readonly server: SimHost;
    readonly client: SimHost;
  },
): Promise<void> {
  const { clock } = client.host;
  for (let life = 0; life < LIFE_COUNT; life++) {
    if (random.chance(0.3)) server.disk.crashAtCall(1 + random.below(60));
    world.lateness = random.pick([0, 0, 0.02]);
    if (await hasStarted(world, server, logger)) {
      if (random.chance(0.2)) server.disk.failNthCall(1 + random.below(200));
      else if (random.chance(0.5)) {
        server.disk.crashAtCall(1 + random.below(400));
      }
      const endMs = client.loop.nowMs + random.between(100, 15_000);
      while (!server.isCrashed && client.loop.nowMs < endMs) {
        await sleep(clock, random.between(50, 1500));
        if (!server.isCrashed) await world.checkReplay();
      }
      if (!server.isCrashed && random.chance(0.2)) {
        await Promise.race([world.stop().catch(ignoreFault), server.crashed]);
      }
    }
    // After a failed sync the state of the page cache is unknown, so the machine goes
    // down.
    const cause = random.chance(0.7) ? "power" : "kill";
    logger(
      `life ${life} ends at ${Math.round(client.loop.nowMs)} ms: ${cause}`,
    );
    const hadFailed = world.hasFailed;
    world.lose();
    server.crash(hadFailed ? "power" : cause);
    server.disk.clearFaults();
    server.restart();
    await sleep(clock, random.between(0, 3000));
  }
  world.lateness = 0;
  check(await hasStarted(world, server, logger), "It does not start any more");
  logger(`healed at ${Math.round(client.loop.nowMs)} ms`);
}

async function hasStarted(
  world: GroupWorld,
  server: SimHost,
  logger: (line: string) => void,
): Promise<boolean> {
  const crashed = server.crashed.then((): never => {
    throw new SimCrash("It crashed while it started");
  });
  crashed.catch(() => {});
  const starting = world.start();
  starting.catch(() => {});
  try {
    await Promise.race([starting, crashed]);
    return true;
  } catch (error) {
    const isFault = server.isCrashed || error instanceof HostError ||
      error instanceof KafkaError;
    if (error instanceof SimFailure || !isFault) throw error;
    logger(`did not start: ${String(error)}`);
    return false;
  }
}

function ignoreFault(error: unknown): void {
  const isFault = error instanceof SimCrash || error instanceof HostError ||
    error instanceof KafkaError;
  if (!isFault) throw error;
}
