// A cluster for an SQL server, in memory: what is written goes at once through all
// queries, and requests are answered without a network.

import { denoHost } from "../host/deno_host.ts";
import type { HttpExchange } from "../host/http.ts";
import { LiveTopics } from "../sql/cases/live_topics.ts";
import {
  type Input,
  inputOf,
  type InputSize,
  type ListedTopic,
  type ReadOptions,
  type SqlCluster,
  type TopicToMake,
} from "../sql/cluster/cluster.ts";
import type { ResultRecord } from "../sql/engine/record_writer.ts";
import { TopicRegistry } from "../sql/registry/topic_registry.ts";
import type { Routes } from "../sql/server/routes.ts";
import type { Runner, ServerWorld } from "../sql/server/world.ts";
import { MemoryDatabases } from "../streams/state/memory_databases.ts";

export class MemoryCluster implements SqlCluster {
  readonly live = new LiveTopics();
  readonly made = new Map<string, TopicToMake>();

  list(): Promise<ListedTopic[]> {
    return Promise.resolve(
      [...this.made.values()].map((
        { name, partitionCount = 1, replicationFactor = 1 },
      ) => ({ name, partitionCount, replicationFactor })),
    );
  }

  make(topic: TopicToMake): Promise<void> {
    if (!this.made.has(topic.name)) {
      this.made.set(topic.name, topic);
      this.live.partitionCounts.set(topic.name, topic.partitionCount ?? 1);
    }
    return Promise.resolve();
  }

  remove(topic: string): Promise<void> {
    return Promise.resolve(void this.made.delete(topic));
  }

  write(topic: string, record: ResultRecord): Promise<number> {
    this.live.write(topic, record);
    return Promise.resolve(this.live.read(topic).at(-1)!.offset);
  }

  /** Also a reading without an end has one: where nothing more is there. */
  async read(topic: string, { from }: ReadOptions): Promise<Input> {
    const starts = typeof from === "string"
      ? await this.offsets(topic, from)
      : [...from];
    const { live } = this;
    return inputOf(function* () {
      for (const record of live.read(topic)) {
        if (record.offset >= (starts[record.partition] ?? 0)) yield [record];
      }
    }());
  }

  offsets(topic: string, which: "earliest" | "latest"): Promise<number[]> {
    const offsets = Array(this.live.partitionCounts.get(topic) ?? 1).fill(0);
    for (
      const { partition } of which === "latest" ? this.live.read(topic) : []
    ) offsets[partition]++;
    return Promise.resolve(offsets);
  }

  members(): Promise<never[]> {
    return Promise.resolve([]);
  }

  size(topic: string): Promise<InputSize> {
    return Promise.resolve({
      recordCount: this.live.read(topic).length,
      sizeBytes: null,
    });
  }

  async require(): Promise<void> {}
}

export function memoryWorld(cluster: MemoryCluster): ServerWorld {
  const { clock } = denoHost();
  const running = new Set<string>();
  const runner: Runner = {
    async start({ id, prepare, scope }) {
      running.add(id);
      cluster.live.start(await prepare(), scope);
    },
    stop(id) {
      running.delete(id);
      return Promise.resolve(cluster.live.keep(running));
    },
    async clean() {},
    failureOf: () => null,
    committed: (_id, topic) => cluster.offsets(topic, "latest"),
  };
  return {
    serviceId: "s",
    cluster,
    runner,
    clock,
    registry: new TopicRegistry(cluster, clock),
    databases: new MemoryDatabases(),
    directory: "",
    note() {},
    keepScript() {},
  };
}

export interface Answer {
  readonly status: number;
  readonly text: string;
}

/** Sends a request to routes, and waits for the whole answer. */
export async function request(
  routes: Routes,
  path: string,
  body: string | null = null,
  headers: Readonly<Record<string, string>> = {},
  onBegin = () => {},
): Promise<Answer> {
  let status = 0;
  let text = "";
  const exchange: HttpExchange = {
    method: body === null ? "GET" : "POST",
    path,
    query: "",
    header: (name) => headers[name] ?? null,
    body: bodyOf(body ?? ""),
    gone: new AbortController().signal,
    begin(given) {
      status = given;
      onBegin();
    },
    write(piece) {
      text += piece;
      return Promise.resolve();
    },
    end() {},
  };
  await routes.answer(exchange);
  return { status, text };
}

async function* bodyOf(text: string): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(new TextEncoder().encode(text));
}
