// Interactive queries on the stores of a running instance.
//
// Source: Kafka Streams developer guide, "Interactive Queries".

import { partitionForKey } from "../../../platform/base/murmur2.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  type StorePlan,
  type Subtopology,
  type TopologyPlan,
} from "../topology/plan.ts";
import type { LocalTask } from "./local_task.ts";
import type { StreamsSettings } from "./settings.ts";
import { sourcesOf } from "./assignment/subscription.ts";
import type { Worker } from "./worker.ts";

/** The instance that has a key. */
export interface StoreOwner {
  /** Empty if the instance does not set `application.server`. */
  readonly host: string;
  readonly port: number;
  readonly here: boolean;
}

export class StoreQueries {
  readonly #plan: TopologyPlan;
  readonly #settings: StreamsSettings;
  readonly #worker: Worker;

  constructor(plan: TopologyPlan, settings: StreamsSettings, worker: Worker) {
    this.#plan = plan;
    this.#settings = settings;
    this.#worker = worker;
  }

  /** The stores with this name in all tasks that run here. */
  stores(name: string): object[] {
    const { tasks, globals } = this.#worker;
    if (this.#plan.globalTables.some(({ store }) => store.name === name)) {
      if (globals !== null) return [globals.store<object>(name)];
    } else this.#find(name);
    const stores = tasks.running.filter((task) => hasStore(task, name))
      .map(({ engine }) => engine.store<object>(name));
    if (stores.length > 0) return stores;
    throw new KafkaError(
      "INVALID_REQUEST",
      `Store ${name} is not on this instance at the moment: its tasks run ` +
        "elsewhere, or are being restored",
    );
  }

  ownerOf(name: string, key: unknown): StoreOwner {
    const { store, part } = this.#find(name);
    const { tasks, hosts } = this.#worker;
    const topics = sourcesOf(part, this.#plan, this.#settings.applicationId);
    const places = hosts.flatMap(({ partitions }) => partitions)
      .filter(({ topic }) => topics.has(topic));
    const count = Math.max(
      ...[...topics].map((topic) => this.#worker.partitionCount(topic)),
      ...places.map(({ partition }) => partition + 1),
    );
    const partition = partitionForKey(
      store.key.encode(key, `${name}-changelog`),
      Math.max(count, 1),
    );
    const here = tasks.running.some((task) =>
      task.partition === partition && hasStore(task, name)
    );
    const owner = hosts.find(({ partitions }) =>
      partitions.some((place) =>
        topics.has(place.topic) && place.partition === partition
      )
    );
    return { host: owner?.host ?? "", port: owner?.port ?? 0, here };
  }

  #find(name: string): { store: StorePlan; part: Subtopology } {
    for (const part of this.#plan.subtopologies) {
      const store = part.stores.find((each) => each.name === name);
      if (store !== undefined) return { store, part };
    }
    const names = this.#plan.subtopologies.flatMap(({ stores }) =>
      stores.map((each) => each.name)
    );
    throw new KafkaError(
      "INVALID_REQUEST",
      `There is no store ${name}; the topology has ${
        names.join(", ") || "none"
      }`,
    );
  }
}

function hasStore({ engine }: LocalTask, name: string): boolean {
  return engine.stores.some((store) => store.name === name);
}
