// Health and doctor beside a broker that is slow, paused or was just killed.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { type Host, sleep } from "../../core/platform/host/host.ts";
import { runCommand } from "../../core/testing/fixtures/command_world.ts";
import {
  type KraftWorld,
  withKraftWorld,
} from "../../core/testing/fixtures/kraft_world.ts";
import { TestBroker } from "../../core/testing/fixtures/broker_fixture.ts";
import { simHost } from "../../core/testing/sim/host.ts";
import { FaultInjector } from "../../core/broker/features/faults/injector.ts";
import { loadLazyModules } from "../../core/testing/lazy_modules.ts";

await loadLazyModules();

const BOTH = "broker,controller";
const START_ADVICE = /start offline|start the node|is offline/;

interface Scene {
  readonly world: KraftWorld;
  /** Neither the controller nor the quorum's leader. */
  readonly victim: number;
  /** Returns both outputs. */
  readonly kq: (line: string) => Promise<string>;
}

function withScene(test: (scene: Scene) => Promise<void>): Promise<void> {
  return withKraftWorld({ 1: BOTH, 2: BOTH, 3: BOTH }, async (world) => {
    await world.start();
    await world.untilSettled();
    const { controllerId } = world.broker(1).cluster.image;
    const victim = world.ids.find((id) =>
      id !== controllerId && id !== world.leaderId()
    )!;
    const kq = commandsAt(world.host, `n${controllerId}:9092`);
    await kq("topic create t --partitions 3 --replication-factor 3");
    await sleep(world.host.clock, 1000);
    await test({ world, victim, kq });
  });
}

/** One broker that delays every request of an API. */
function withSlowApi(
  fault: string,
  test: (kq: Scene["kq"]) => Promise<void>,
): Promise<void> {
  const sim = simHost(1);
  return sim.run(async () => {
    const { host } = sim;
    const broker = await TestBroker.start(
      host,
      { "listeners": "PLAINTEXT://localhost:9092" },
      undefined,
      { wrapApis: new FaultInjector(host).wrap },
    );
    const kq = commandsAt(host, "localhost:9092");
    await kq("topic create t");
    await kq(`fault add ${fault}`);
    await test(kq);
    await broker.stop();
  });
}

function commandsAt(host: Host, address: string): Scene["kq"] {
  return async (line) => {
    const words = `${line} -b ${address}`.split(" ");
    const { stdout, stderr } = await runCommand(words, { host });
    return stdout + stderr;
  };
}

function uncheckedIn(report: string): string[] {
  const lines = report.matchAll(/^could not check ([^:]+):/gm);
  return [...new Set(lines.flatMap(([, names]) => names.split(", ")))];
}

Deno.test("one slow request fails only the check that needs it, and none within --timeout", () =>
  withSlowApi("--api DescribeLogDirs --delay 25s", async (kq) => {
    deepEqual(uncheckedIn(await kq("doctor --timeout 60s")), []);
    const report = await kq("doctor");
    deepEqual(uncheckedIn(report), ["disk"]);
    doesNotMatch(report, /^health:/m);
  }));

Deno.test("health gives a slow broker more time with a longer --timeout", () =>
  withScene(async ({ world, victim, kq }) => {
    world.machine(victim).net.slow(`n${victim}`, "client", 4000);
    const report = await kq("doctor --only health");
    match(report, /this client cannot reach broker/);
    doesNotMatch(report, START_ADVICE);
    match(await kq("cluster health --timeout 40s"), /^healthy/);
  }));

Deno.test("doctor does not advise starting a paused broker, before or after its session ends", () =>
  withScene(async ({ world, victim, kq }) => {
    world.machine(victim).stall(120_000);
    const check = async (problem: RegExp): Promise<void> => {
      const report = await kq("doctor --only health");
      match(report, problem);
      doesNotMatch(report, START_ADVICE);
      doesNotMatch(report, /firewall/);
    };
    await check(new RegExp(`broker ${victim} does not respond`));
    await sleep(world.host.clock, 20_000);
    await check(/does not respond, and has lost its session/);
    await sleep(world.host.clock, 120_000);
  }));

Deno.test("health does not blame the network for a killed broker, and doctor does not contradict it", () =>
  withScene(async ({ world, victim, kq }) => {
    world.kill(victim);
    for (let round = 0; round < 8; round++) {
      const health = await kq("cluster health");
      match(
        health,
        new RegExp(`broker ${victim} (is offline|does not respond)`),
      );
      match(health, /survives 0 more/);
      doesNotMatch(health, /firewall|advertised/);
      await sleep(world.host.clock, 1500);
    }
    match(await kq("doctor --only health"), /start offline brokers/);
  }));

Deno.test("doctor does not predict a failure that the cluster survives", () =>
  withKraftWorld({
    1: "controller",
    2: "broker",
    3: "broker",
    4: "broker",
    5: "controller",
    6: "controller",
  }, async (world) => {
    await world.start();
    await world.untilSettled();
    const kq = (line: string) =>
      runCommand(`${line} -b n2:9092`.split(" "), { host: world.host });
    equal(
      (await kq("topic create t -r 3 -c min.insync.replicas=1")).exitCode,
      0,
    );
    await world.stop(4);
    await sleep(world.host.clock, 1000);
    const { stdout } = await kq("doctor --only health --only failure-domains");
    match(stdout, /broker 4 is offline; the cluster is degraded/);
    match(stdout, /survives 1 more node failure/);
    doesNotMatch(stdout, /clients fail/);
  }));
