// In-memory topics, with queries that process each record as soon as it is written.

import type { StoreFactory } from "../../streams/stores/byte_table.ts";
import { memoryStores } from "../../streams/stores/memory_tables.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { ResultRecord } from "../engine/record_writer.ts";
import { partitionOfKey } from "../engine/windowed_keys.ts";
import { sourcesOf } from "../plan/query_plan.ts";
import type { Scope } from "../plan/scope.ts";
import type { KeyWindow, Source } from "../plan/source.ts";
import { type KeptRun, persistentQuery } from "../topology/persistent_query.ts";

interface Running {
  readonly topics: ReadonlySet<string>;
  readonly sink: Source;
  readonly run: KeptRun;
  readonly stores: StoreFactory;
}

export class LiveTopics {
  /** Other topics have one partition. */
  readonly partitionCounts = new Map<string, number>();
  readonly #records = new Map<string, TopicRecord[]>();
  readonly #queries = new Map<string, Running>();

  /** Starts a query on records written from now on, with the state of the query that it replaces. */
  start(query: PersistentQuery, scope: Scope): void {
    const stores = this.#queries.get(query.id)?.stores ?? memoryStores();
    this.#queries.set(query.id, {
      stores,
      topics: new Set(sourcesOf(query.plan).map(({ topic }) => topic)),
      sink: query.sink,
      run: persistentQuery(query, scope, stores),
    });
  }

  /** Stops all queries except these. */
  keep(ids: ReadonlySet<string>): void {
    for (const id of this.#queries.keys()) {
      if (!ids.has(id)) this.#queries.delete(id);
    }
  }

  read(topic: string): readonly TopicRecord[] {
    return this.#records.get(topic) ?? [];
  }

  write(
    topic: string,
    written: ResultRecord,
    window: KeyWindow | null = null,
  ): void {
    const records = this.#records.get(topic) ?? [];
    this.#records.set(topic, records);
    const count = this.partitionCounts.get(topic) ?? 1;
    const partition = written.key === null
      ? 0
      : partitionOfKey(written.key, window, count);
    const last = records.findLast((each) => each.partition === partition);
    const record = { ...written, partition, offset: (last?.offset ?? -1) + 1 };
    records.push(record);
    for (const { topics, sink, run } of this.#queries.values()) {
      if (!topics.has(topic)) continue;
      for (const result of run.push(topic, record)) {
        this.write(sink.topic, result, sink.window);
      }
    }
  }
}
