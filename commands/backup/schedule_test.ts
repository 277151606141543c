// `kq backup create --alert-after`, and the metric that shows a stopped timer.

import { deepEqual, equal } from "node:assert/strict";
import { withSites } from "../../core/testing/fixtures/mirror_world.ts";

const CREATE = "backup create --to /b";

Deno.test("every broker reports an overdue backup until a scheduled one succeeds", () =>
  withSites({ brokerCount: 2 }, async (world) => {
    const { a } = world;
    const scrape = (): boolean[] =>
      a.brokers.flatMap(({ running: { broker } }) => {
        const row = broker.features.mbeans().find(({ keys }) =>
          keys.type === "BackupSchedule"
        )!;
        const { read } = row.attributes.find(({ name }) =>
          name === "OverdueSeconds"
        )!;
        return [...row.subjects.all()].map((each) => read(each) !== 0);
      });
    const expectOverdue = async (expected: boolean[]): Promise<void> => {
      scrape();
      await world.sleep(1000);
      deepEqual(scrape(), expected);
    };
    await a.write("t", ["x"]);
    await a.kq(CREATE);
    await expectOverdue([]);
    await a.kq(`${CREATE} --alert-after 10s`);
    await expectOverdue([false, false]);
    a.kill();
    await world.sleep(11_000);
    await a.start();
    // Neither a manual backup, a preview nor a failure counts.
    await a.kq(CREATE);
    await a.kq(`${CREATE} --alert-after 10s --dry-run`);
    equal((await a.attempt(`${CREATE} --alert-after 10s -t typo`)).exitCode, 4);
    await expectOverdue([true, true]);
    await a.kq(`${CREATE} --alert-after 10s`);
    await expectOverdue([false, false]);
    await a.kq(`${CREATE} --alert-after 0s`);
    await expectOverdue([]);
  }));
