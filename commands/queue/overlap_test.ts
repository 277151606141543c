// Two redrives of a queue never overlap.

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { CommandCluster } from "../../core/testing/scenarios/commands/world.ts";
import { startApplication } from "../../core/testing/scenarios/lag/application.ts";

const COUNT = 1500;
const LINE = "queue redrive dlq --to back --any-record -o name";
const VALUES = Array.from({ length: COUNT }, (_, index) => `${index}`);

function test(
  name: string,
  run: (cluster: CommandCluster) => Promise<void>,
): void {
  Deno.test(name, () =>
    CommandCluster.run(async (cluster) => {
      await cluster.kq("topic create dlq back --replica-assignment 1");
      await cluster.kq("produce dlq", VALUES.join("\n"));
      await run(cluster);
    }));
}

async function sent(cluster: CommandCluster): Promise<string[]> {
  return (await cluster.kq("consume back --until-end")).split("\n").slice(
    0,
    -1,
  );
}

for (const delayMs of [0, 300, 1500]) {
  test(`a redrive that starts ${delayMs} ms after another sends no dead letter again`, async (cluster) => {
    const slowly = () =>
      cluster.attempt(`${LINE} --timeout=60s`, {
        beforeWrite: () => cluster.sleep(50),
      });
    const results = await Promise.all([
      slowly(),
      cluster.sleep(delayMs).then(slowly),
    ]);
    deepEqual(results.map(({ exitCode }) => exitCode), [0, 0]);
    deepEqual(await sent(cluster), VALUES);
    const [{ diagnosis, memberCount }] = JSON.parse(
      await cluster.kq("group describe kq-redrive -o json"),
    );
    deepEqual([diagnosis, memberCount], [null, 0]);
  });
}

test("a redrive that stalls keeps others out until its session expires, and then stops", async (cluster) => {
  const resumed = Promise.withResolvers<void>();
  let isStalled = false;
  const first = cluster.attempt(`${LINE} --timeout=120s`, {
    beforeWrite: () => isStalled ? resumed.promise : cluster.sleep(200),
  });
  while ((await sent(cluster)).length === 0) await cluster.sleep(50);
  isStalled = true;
  const rejected = await cluster.attempt(`${LINE} --timeout=2s`);
  match(rejected.stderr, /nothing was sent, because another redrive/);
  equal(rejected.exitCode, 3);
  const second = await cluster.attempt(`${LINE} --timeout=60s`);
  match(second.stderr, /^waiting: another redrive/);
  equal(second.exitCode, 0);
  resumed.resolve();
  match((await first).stderr, /has lost its session in group kq-redrive/);
  const values = await sent(cluster);
  deepEqual(new Set(values), new Set(VALUES));
  ok(values.length <= COUNT + 500, "Only the batch in flight is repeated");
});

for (const protocol of ["classic", "consumer"]) {
  test(`a redrive does not join an application's group with the ${protocol} protocol`, async (cluster) => {
    const stop = startApplication(cluster.terminal.host, "uncommitted", {
      "bootstrap.servers": "b1:9092",
      "group.id": "app",
      "group.protocol": protocol,
    }, { topic: "dlq" });
    await cluster.sleep(10_000);
    const { exitCode, stderr } = await cluster.attempt(
      `${LINE} --progress-group app`,
    );
    await stop();
    match(stderr, /in group app: it has running consumers/);
    equal(exitCode, 3);
    deepEqual(await sent(cluster), []);
  });
}
