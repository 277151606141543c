// Global tables, which every instance holds in full. Every record of their topics is
// applied at once, regardless of the tasks' stream time.

import { assert } from "../../../platform/base/assert.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import type { GlobalState, Task } from "./task_api.ts";
import type { TaskHost } from "./task_host.ts";
import { createTask } from "./task.ts";

/** Creates the global tables of a topology; `null` if it has none. */
export function createGlobalState(
  plan: TopologyPlan,
  host: TaskHost,
): GlobalState | null {
  if (plan.globalTables.length === 0) return null;
  const tasks = new Map<string, Task>();
  const byStore = new Map<string, Task>();
  for (
    const { subtopology: id, topic, source, processor, store } of plan
      .globalTables
  ) {
    const part = { id, nodes: [source, processor], stores: [store] };
    const tablePlan = { ...plan, subtopologies: [part], globalTables: [] };
    const task = createTask(
      tablePlan,
      { subtopology: id, partition: 0 },
      host,
      null,
    );
    task.start();
    tasks.set(topic, task);
    byStore.set(store.name, task);
  }
  return {
    topics: [...tasks.keys()],
    update(topic, partition, record) {
      const task = tasks.get(topic);
      assert(task !== undefined, `no global table reads ${topic}`);
      task.add(topic, [{ ...record, partition }]);
      task.process();
    },
    store<S>(name: string): S {
      return byStore.get(name)?.store(name) as S;
    },
  };
}
