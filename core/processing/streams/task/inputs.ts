// What a task reads: a queue for each of its topics, and which one is next.
//
// That is the one whose first record has the lowest timestamp. In a tie, it is the one
// that Kafka Streams would take.

import { assert } from "../../../platform/base/assert.ts";
import { JavaPriorityQueue } from "../java/priority_queue.ts";
import type { SourceNode } from "../topology/plan.ts";
import { matchesWhole } from "../topology/topic_pattern.ts";
import { type ReadRecord, RecordQueue, type Rejects } from "./record_queue.ts";
import type { Position } from "./task_api.ts";
import type { InputRecord } from "./task_host.ts";

/** A record with the queue that it was in. */
export interface NextRecord {
  readonly queue: RecordQueue;
  readonly next: ReadRecord;
}

/** The topics of a task. */
export class Inputs {
  readonly #partition: number;
  readonly #rejects: Rejects;
  readonly #queues = new Map<string, RecordQueue>();
  /** The queues that have a waiting record. */
  readonly #ready = new JavaPriorityQueue<RecordQueue>((a, b) =>
    a.headMs - b.headMs
  );
  /** Sources whose topics are only known from their records. */
  readonly #patterns: (SourceNode & { readonly topics: RegExp })[] = [];
  #allowed: readonly string[] | null = null;
  /** The queues that have a record, but are not allowed. */
  readonly #held: RecordQueue[] = [];

  constructor(partition: number, rejects: Rejects) {
    this.#partition = partition;
    this.#rejects = rejects;
  }

  get topics(): readonly string[] {
    return [...this.#queues.keys()];
  }

  /** Reads the topics of a source. */
  addSource(source: SourceNode, nameOf: (topic: string) => string): void {
    const { topics } = source;
    if (topics instanceof RegExp) this.#patterns.push({ ...source, topics });
    else {
      for (const topic of topics) {
        this.#addQueue(nameOf(topic), source);
      }
    }
  }

  add(topic: string, records: readonly InputRecord[]): void {
    const queue = this.#queueOf(topic);
    const wasEmpty = queue.size === 0;
    queue.add(records);
    if (!wasEmpty || queue.size === 0) return;
    if (this.#allowed?.includes(topic) ?? true) this.#ready.add(queue);
    else this.#held.push(queue);
  }

  /** Lets the records that arrive from all other topics wait; `null` ends that. */
  restrictTo(topics: readonly string[] | null): void {
    this.#allowed = topics;
    for (const queue of this.#held.splice(0)) this.#ready.add(queue);
  }

  buffered(topic: string): number {
    return this.#queues.get(topic)?.size ?? 0;
  }

  /** The topic of the next record; `null` if none waits. */
  get nextTopic(): string | null {
    return this.#ready.peek()?.topic ?? null;
  }

  /** Takes the next record out; `null` if none waits. */
  poll(): NextRecord | null {
    const queue = this.#ready.poll();
    if (queue === undefined) return null;
    const next = queue.poll();
    if (queue.size > 0) this.#ready.add(queue);
    return { queue, next };
  }

  positions(): readonly Position[] {
    return [...this.#queues.values()].flatMap((queue) =>
      queue.nextOffset === null ? [] : [{
        topic: queue.topic,
        offset: queue.nextOffset,
        partitionMs: queue.partitionMs,
      }]
    );
  }

  partitionMs(topic: string): number {
    return this.#queues.get(topic)?.partitionMs ?? -1;
  }

  resume({ topic, partitionMs }: Position): void {
    this.#queueOf(topic).partitionMs = partitionMs;
  }

  #queueOf(topic: string): RecordQueue {
    const known = this.#queues.get(topic);
    if (known !== undefined) return known;
    const source = this.#patterns.find((source) =>
      matchesWhole(source.topics, topic)
    );
    assert(source !== undefined, `the task does not read ${topic}`);
    return this.#addQueue(topic, source);
  }

  #addQueue(topic: string, source: SourceNode): RecordQueue {
    const queue = new RecordQueue(
      topic,
      source,
      this.#partition,
      this.#rejects,
    );
    this.#queues.set(topic, queue);
    return queue;
  }
}
