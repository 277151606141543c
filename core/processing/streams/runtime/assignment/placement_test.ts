import { deepStrictEqual, ok, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import {
  type Instance,
  type PlacementRules,
  placeTasks,
  RUNNING,
} from "./placement.ts";
import { compareTasks, type TaskName, taskName } from "../task_name.ts";

/** One line of the test data: Java's input and its result. */
interface JavaCase {
  readonly instances: readonly {
    readonly id: string;
    readonly capacity: number;
    readonly lags: Record<TaskName, number>;
  }[];
  readonly stateful: TaskName[];
  readonly stateless: TaskName[];
  readonly rules: PlacementRules;
  readonly shares: readonly [active: TaskName[], standby: TaskName[]][];
  readonly needsProbing: boolean;
}

Deno.test("tasks go where Java places them", () => {
  const url = new URL(
    "../../../../../testdata/streams/java_placements.ndjson",
    import.meta.url,
  );
  const lines = Deno.readTextFileSync(url).trimEnd().split("\n");
  strictEqual(lines.length, 400);
  for (const line of lines) {
    const { instances, rules, ...wanted } = JSON.parse(line) as JavaCase;
    const { shares, needsProbing } = placeTasks(
      instances.map((instance) => ({
        ...instance,
        lags: new Map(Object.entries(instance.lags) as [TaskName, number][]),
      })),
      wanted,
      rules,
    );
    deepStrictEqual(
      [...shares.values()].map(({ active, standby }) => [
        [...active].sort(compareTasks),
        [...standby].sort(compareTasks),
      ]),
      wanted.shares,
      line,
    );
    strictEqual(needsProbing, wanted.needsProbing, line);
  }
});

const groups = fc.record({
  instanceCount: fc.integer({ min: 1, max: 6 }),
  partitionCount: fc.integer({ min: 1, max: 12 }),
  standbyCount: fc.integer({ min: 0, max: 2 }),
  warmupsMax: fc.integer({ min: 1, max: 4 }),
});

Deno.test("a group converges: state is caught up, tasks are balanced, and nothing moves", async () => {
  await fc.assert(
    fc.property(groups, (group) => {
      const { instanceCount, partitionCount } = group;
      const tasks = {
        stateful: Array.from(
          { length: partitionCount },
          (_, i) => taskName(0, i),
        ),
        stateless: Array.from(
          { length: partitionCount },
          (_, i) => taskName(1, i),
        ),
      };
      const rules = { ...group, acceptableLag: 10 };
      // All state is on the first instance; the others have just joined.
      let lags = Array.from({ length: instanceCount }, (_, i) =>
        new Map(
          tasks.stateful.map((task) => [task, i === 0 ? RUNNING : 1000]),
        ));
      const place = () => {
        const instances = lags.map((each, i): Instance => ({
          id: String(i),
          capacity: 1,
          lags: each,
        }));
        const placement = placeTasks(instances, tasks, rules);
        const shares = [...placement.shares.values()];
        for (const task of [...tasks.stateful, ...tasks.stateless]) {
          strictEqual(
            shares.filter(({ active }) => active.has(task)).length,
            1,
          );
        }
        ok(
          shares.every(({ active, standby }) => active.isDisjointFrom(standby)),
        );
        return { ...placement, shares };
      };
      let rounds = 0;
      let placement = place();
      while (placement.needsProbing) {
        ok(rounds++ < 2 * partitionCount * (1 + group.standbyCount), "settles");
        // Before the next rebalance, standbys catch up, and unassigned state is deleted.
        lags = placement.shares.map(({ active, standby }) =>
          new Map(tasks.stateful.map((task) => [
            task,
            active.has(task) ? RUNNING : standby.has(task) ? 0 : 1000,
          ]))
        );
        placement = place();
      }
      const counts = placement.shares.map(({ active }) => active.size);
      ok(Math.max(...counts) - Math.min(...counts) <= 2, `${counts}`);
      const copies = Math.min(group.standbyCount, instanceCount - 1);
      const standbys = placement.shares.reduce(
        (n, each) => n + each.standby.size,
        0,
      );
      strictEqual(standbys, copies * partitionCount);
    }),
    { seed: 16, numRuns: 500 },
  );
});
