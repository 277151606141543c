// Seeded simulation: an application changes two tables while the capture, the brokers and PostgreSQL
// crash, and other instances take over.

import { deepEqual, equal, ok } from "node:assert/strict";
import { CaptureWorld } from "../../core/testing/fixtures/capture_world.ts";
import { SimRandom } from "../../core/testing/sim/random.ts";
import { caseCount } from "../../core/testing/thoroughness.ts";

const LINE = "--table orders --table customers";
const KEY_COUNT = 300;

async function simulate(world: CaptureWorld, random: SimRandom): Promise<void> {
  const { postgres, kafka } = world;
  /** What each key of `orders` went through: a version with its body, or a delete. */
  const history = new Map<string, string[]>();
  const textOf = (row: readonly string[] | null): string =>
    row === null ? "deleted" : `${row[1]} ${row[2]}`;
  let version = 0;
  const change = (name: string): void => {
    const { rows, columns } = postgres.tables.get(name)!;
    const note = (key: string, row: readonly string[] | null): void => {
      if (name === "orders") {
        history.set(key, [...history.get(key) ?? [], textOf(row)]);
      }
    };
    const [key, otherKey] = [0, 1].map(() => `${random.below(KEY_COUNT)}`),
      old = rows.get(key);
    if (old !== undefined && random.chance(0.15)) {
      note(key, null);
      return postgres.write(name, key, null);
    }
    const newKey =
      old !== undefined && !rows.has(otherKey) && random.chance(0.2)
        ? otherKey
        : key;
    const body = old !== undefined && random.chance(0.7)
      ? old[2]
      : `${version}`.padEnd(random.pick([5, 200, 1500]), "x");
    const row = [newKey, `${version++}`, body, ...columns.slice(3)];
    if (newKey !== key) note(key, null);
    note(newKey, row);
    postgres.write(name, old === undefined ? null : key, row);
  };
  for (let count = 0; count < 2 * KEY_COUNT; count++) {
    change(random.pick(["orders", "customers"]));
  }
  postgres.commit();

  let isLoaded = true, capture = world.start(LINE);
  /** The length of each key's history when the first copy was complete. */
  let copiedCounts = undefined as Map<string, number> | undefined;
  const load = (async () => {
    for (; isLoaded; await world.sleep(random.between(0, 600))) {
      if (/Copied .*orders/.test(capture.process.stderr)) {
        copiedCounts ??= new Map(
          Array.from(history, ([key, all]) => [key, all.length]),
        );
      }
      if (postgres.isDown) continue;
      if (random.chance(0.01)) postgres.addColumn("customers", "default");
      if (random.chance(0.01)) postgres.truncate("customers");
      if (random.chance(0.05)) postgres.checkpoint();
      const name = random.pick(["orders", "customers"]);
      // The largest transactions outlast several Kafka transactions.
      for (
        let count = random.chance(0.01) ? 3000 : random.below(4);
        count > 0;
        count--
      ) change(name);
      postgres.commit();
    }
  })();

  for (let round = 0; round < 10; round++) {
    await world.sleep(random.between(0, round < 4 ? 3000 : 15_000));
    const fault = random.pick([
        "kill",
        "kill",
        "stop",
        "second",
        "broker",
        "postgres",
      ]),
      old = capture;
    if (fault === "broker") {
      const index = random.below(kafka.machines.length);
      kafka.machines[index].crash("kill");
      await world.sleep(random.pick([1000, 1000, 70_000]));
      await kafka.start([index]);
      await world.sleep(8000);
    } else if (fault === "postgres") {
      postgres.crash();
      await world.sleep(random.between(0, 3000));
      postgres.isDown = false;
    } else {
      if (fault === "kill") old.machine.crash("kill");
      if (fault === "stop") old.process.signal("SIGTERM");
      capture = world.start(LINE);
    }
    ok(!old.process.stderr.includes("were lost"), old.process.stderr);
    if (fault === "second") {
      await world.sleep(5000);
      old.machine.crash("kill");
    }
  }
  isLoaded = false;
  await load;
  capture.machine.crash("kill");
  await world.capture(`${LINE} --until-end`);
  await world.expectEqual("orders");
  await world.expectEqual("customers");

  for (
    const [key, records] of Map.groupBy(
      await world.records("orders"),
      ({ key }) => key,
    )
  ) {
    const all = history.get(key)!,
      found = records.map(({ row }) => textOf(row));
    // An update without its large value may be left to the first copy, if that has not reached the row.
    let index = 0;
    for (const text of found) {
      ok(
        (index = all.indexOf(text, index) + 1) > 0,
        `key ${key} has a wrong, repeated or late record`,
      );
    }
    const later = all.slice(
      copiedCounts === undefined ? all.length : copiedCounts.get(key) ?? 0,
    );
    deepEqual(found.slice(found.length - later.length), later);
  }
  equal(postgres.slot!.confirmedLsn, postgres.lsn);
}

for (let seed = 1; seed <= caseCount(2, 40); seed++) {
  Deno.test(`topics equal their tables, and have each change once: seed ${seed}`, () =>
    CaptureWorld.run(
      {
        seed,
        brokerCount: seed % 2 === 0 ? 3 : 1,
        maxLatencyMs: 5,
        a: { "num.partitions": 2, "log.cleaner.enable": "false" },
      },
      (world) => simulate(world, new SimRandom(seed)),
    ));
}
