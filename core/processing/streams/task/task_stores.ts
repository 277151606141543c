// The stores of one task, each with its changelog.

import type { RecordHeader } from "../message.ts";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { TaskMeters } from "../metrics/task_meters.ts";
import { openStore } from "../stores/open_store.ts";
import type {
  CacheBudget,
  Change,
  RecordContext,
  StoreContext,
  TaskStore,
} from "../stores/store_context.ts";
import { changelogName, type StorePlan } from "../topology/plan.ts";
import type { InputRecord, TaskHost } from "./task_host.ts";

/** Where the stores find the record that is being processed. */
export interface RecordHolder {
  record: RecordContext;
  readonly meters: TaskMeters;
  readonly watermarkMs: number;
}

/** A store as its task sees it. */
class OpenStore implements StoreContext {
  readonly budget: CacheBudget;
  readonly meters: TaskMeters;
  readonly tables;
  readonly changelog: string;
  readonly partition: number;
  readonly #host: TaskHost;
  readonly #task: RecordHolder;
  readonly #isLogged: boolean;

  constructor(
    plan: StorePlan,
    host: TaskHost,
    task: RecordHolder,
    budget: CacheBudget,
    partition: number,
  ) {
    const { changelog } = plan;
    this.budget = budget;
    this.meters = task.meters;
    this.partition = partition;
    this.tables = host.stores.tables(plan.isPersistent);
    this.changelog = changelogName(host.applicationId, plan);
    this.#isLogged = changelog !== null && !changelog.isSource;
    this.#host = host;
    this.#task = task;
  }

  get watermarkMs(): number {
    return this.#task.watermarkMs;
  }

  get record(): RecordContext {
    return this.#task.record;
  }

  set record(record: RecordContext) {
    this.#task.record = record;
  }

  log(
    key: Uint8Array,
    value: Uint8Array | null,
    timestampMs: number | null,
    headers: readonly RecordHeader[] = NO_HEADERS,
  ): void {
    if (!this.#isLogged) return;
    // What a processor writes in its `init` has no record's time.
    const timeMs = Math.max(timestampMs ?? this.#host.wallMs(), 0);
    const { partition, changelog } = this;
    this.#host.emit(changelog, partition, key, value, timeMs, headers);
  }
}

/** All stores of a task. */
export class TaskStores {
  readonly plans: readonly StorePlan[];
  readonly budget: CacheBudget;
  readonly #stores = new Map<string, TaskStore>();

  constructor(
    plans: readonly StorePlan[],
    host: TaskHost,
    task: RecordHolder,
    partition: number,
  ) {
    this.plans = plans;
    const budget = { bytesMax: host.cacheBytesMax, bytes: 0 };
    this.budget = budget;
    task.meters.own.gauge("cache-size-bytes-total", () => budget.bytes);
    for (const plan of plans) {
      const context = new OpenStore(plan, host, task, budget, partition);
      this.#stores.set(plan.name, openStore(plan, context));
    }
  }

  get(name: string): TaskStore | undefined {
    return this.#stores.get(name);
  }

  restore(name: string, records: readonly InputRecord[]): void {
    this.#stores.get(name)!.restore(
      records.filter((record): record is InputRecord & Change =>
        record.key !== null
      ),
    );
  }

  /** Whether a flush forwards updates that a later flush could have merged. */
  get cachesUpdates(): boolean {
    return this.budget.bytesMax > 0 &&
      this.plans.some(({ hasCache, isByTime }) => hasCache && !isByTime);
  }

  expire(timeMs: number): void {
    for (const store of this.#stores.values()) store.expire?.(timeMs);
  }

  /** Writes what the caches hold, in the order of the topology. */
  flush(): void {
    for (const store of this.#stores.values()) store.flush();
  }
}
