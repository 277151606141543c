import { equal, match, notEqual } from "node:assert/strict";
import { runCommand } from "../../testing/fixtures/command_world.ts";
import { withKraftWorld } from "../../testing/fixtures/kraft_world.ts";

const BOTH = "broker,controller";

Deno.test("health checks fail while the bootstrap servers belong to different clusters", () =>
  withKraftWorld({ 1: BOTH, 2: BOTH }, async (world) => {
    world.settingsOf = (id) => ({
      "cluster.id": `cluster-${id}`,
      "controller.quorum.voters": "",
      "controller.quorum.bootstrap.servers": `n${id}:9093`,
    });
    await world.start([1, 2]);
    const run = (...args: string[]) =>
      runCommand([...args, "-b", "n1:9092,n2:9092"], { host: world.host });
    const waitForHealth = () =>
      run("wait", "cluster", "--healthy", "--for", "5s");
    const problem =
      /different clusters: n1:9092 to cluster-1; n2:9092 to cluster-2/;

    const waited = await waitForHealth();
    notEqual(waited.exitCode, 0);
    match(waited.stderr, problem);
    const health = await run("cluster", "health");
    equal(health.exitCode, 1);
    match(health.stdout, problem);

    await world.stop(2);
    equal((await waitForHealth()).exitCode, 0);
    equal((await run("cluster", "health")).exitCode, 0);
  }));
