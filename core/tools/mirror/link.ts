// A flow's connections to its two clusters, and the requests that all parts of a mirror
// share.

import { Admin } from "../../client/admin.ts";
import {
  clientSettings,
  readClientConfig,
} from "../../client/client_settings.ts";
import { Cluster } from "../../client/cluster.ts";
import type { PartitionResult } from "../../client/leader_calls.ts";
import { type IsolationLevel, OffsetAt } from "../../client/list_offsets.ts";
import {
  NO_TOPIC_ID,
  type TopicMetadata,
  type TopicPartition,
} from "../../client/metadata.ts";
import { adminConfig } from "../../platform/config/client/client_config.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { FrameMemory } from "../../platform/rpc/frame_memory.ts";
import type { Flow, Site } from "./flows.ts";

const TIMEOUT_MS = 10_000;

export class Link {
  readonly source: Admin;
  readonly target: Admin;

  constructor(
    readonly host: ClientHost,
    readonly flow: Flow,
    readonly timeoutMs = TIMEOUT_MS,
    /** Records pass through the same few buffers: garbage would be half of a mirror's memory. */
    readonly memory = { fetched: new FrameMemory(), sent: new FrameMemory() },
  ) {
    const connect = ({ client }: Site) => {
      const settings = clientSettings(readClientConfig(adminConfig, client), {
        apiTimeoutMs: timeoutMs,
      });
      return new Admin(new Cluster(host, { ...settings, memory }));
    };
    this.source = connect(flow.source);
    this.target = connect(flow.target);
  }

  /** The same, with connections of its own. */
  another(): Link {
    return new Link(this.host, this.flow, this.timeoutMs, this.memory);
  }

  get isClosed(): boolean {
    return this.target.cluster.isClosed;
  }

  close(): void {
    this.source.close();
    this.target.close();
  }
}

/** Learns again of some topics, or of all. */
export async function refresh(
  { cluster }: Admin,
  topics: readonly string[] | null,
): Promise<void> {
  await cluster.fetchMetadata(topics, {
    deadlineMs: cluster.deadline(),
    keep: () => topics !== null,
  });
}

/** A topic as it was last heard of; `null` if there is none. */
export function knownTopic(
  { cluster }: Admin,
  name: string,
): TopicMetadata | null {
  const topic = cluster.metadata.topics.get(name);
  return topic === undefined || topic.partitions.length === 0 ? null : topic;
}

export function knownNames(admin: Admin): string[] {
  return [...admin.cluster.metadata.topics.keys()].filter((name) =>
    knownTopic(admin, name) !== null
  );
}

/** False only where both ids are known, and differ. */
export function mayBeSameTopic(oneId: string, otherId: string): boolean {
  return oneId === otherId || oneId === NO_TOPIC_ID || otherId === NO_TOPIC_ID;
}

export function partitionsOf(topic: string, count: number): TopicPartition[] {
  return Array.from(
    { length: count },
    (_, partition) => ({ topic, partition }),
  );
}

/** @throws The first error among them. */
export function valuesOf<T>(results: readonly PartitionResult<T>[]): T[] {
  throwFirst(results);
  return results.map(({ value }) => value!);
}

export function throwFirst(
  results: readonly { readonly error: Error | null }[],
): void {
  for (const { error } of results) if (error !== null) throw error;
}

/** The offsets that a partition has: from `start` on, before `end`. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export async function spansOf(
  admin: Admin,
  partitions: readonly TopicPartition[],
  isolationLevel: IsolationLevel = "read_uncommitted",
): Promise<Span[]> {
  const at = async (timestampMs: number) =>
    valuesOf(
      await admin.listOffsets(
        partitions.map(({ topic, partition }) => ({
          topic,
          partition,
          timestampMs,
        })),
        { isolationLevel },
      ),
    );
  const [starts, ends] = await Promise.all([
    at(OffsetAt.earliest),
    at(OffsetAt.latest),
  ]);
  return starts.map(({ offset }, index) => ({
    start: offset,
    end: ends[index].offset,
  }));
}

/** Runs `use` on so many items at a time. */
export async function inSlices<T, R>(
  items: readonly T[],
  size: number,
  use: (slice: T[]) => Promise<readonly R[]>,
): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += size) {
    results.push(...await use(items.slice(at, at + size)));
  }
  return results;
}

const AT_ONCE = 32;

/** Maps items, some at a time, so that a long way is not gone for each. */
export function mapAtOnce<T, R>(
  items: readonly T[],
  use: (item: T) => Promise<R>,
): Promise<R[]> {
  return inSlices(items, AT_ONCE, (slice) => Promise.all(slice.map(use)));
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
