// A sink of a running task: it serializes records, and chooses topic and partition.

import { recordSizeMax } from "../../../client/producer/producer_record.ts";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { Message } from "../message.ts";
import { EdgeMeters } from "../metrics/task_meters.ts";
import { settled } from "../operators/settled.ts";
import type { SinkNode } from "../topology/plan.ts";
import { sizeOf } from "./input_fields.ts";
import type { NodeHost, NodeRun } from "./node_run.ts";
import type { TaskHost } from "./task_host.ts";

type AnyMessage = Message<unknown, unknown>;

/** A record as it is written. */
interface Encoded
  extends Required<Message<Uint8Array | null, Uint8Array | null>> {
  readonly topic: string;
}

export class SinkRun implements NodeRun {
  readonly name: string;
  readonly #task: NodeHost;
  readonly #host: TaskHost;
  readonly #node: SinkNode;
  readonly #topic: SinkNode["topic"];
  readonly #meters: EdgeMeters;

  /** @param nameOf Returns a topic's name on the cluster. */
  constructor(
    task: NodeHost,
    node: SinkNode,
    nameOf: (topic: string) => string,
  ) {
    const { name, topic } = node;
    this.name = name;
    this.#task = task;
    this.#host = task.host;
    this.#node = node;
    this.#topic = typeof topic === "string" ? nameOf(topic) : topic;
    this.#meters = new EdgeMeters(task.meters, name, "produced");
  }

  process(record: AnyMessage): void {
    let encoded: Encoded;
    try {
      encoded = this.#encode(record);
    } catch (error) {
      return this.#task.blame("produce", this.name)(error);
    }
    if (this.#node.partition === null) this.#emit(encoded, null);
    else this.#emitToChosen(record, encoded);
  }

  #encode(record: AnyMessage): Encoded {
    const { timestampMs, headers = NO_HEADERS } = record;
    const node = this.#node;
    const topic = this.#topicOf(record);
    const key = record.key === null
      ? null
      : settled(node.key.encode(record.key, topic));
    const value = record.value === null
      ? null
      : settled(node.value.encode(record.value, topic));
    const size = recordSizeMax(key, value, headers);
    if (size > this.#host.recordBytesMax) {
      throw new RangeError(
        `a record of ${size} bytes for ${topic} is larger than max.request.size=` +
          `${this.#host.recordBytesMax}: raise that and the topic's max.message.bytes`,
      );
    }
    return { topic, key, value, timestampMs, headers };
  }

  #topicOf({ key, value }: AnyMessage): string {
    if (typeof this.#topic === "string") return this.#topic;
    const topic = settled(this.#topic(value, key));
    if (typeof topic === "string") return topic;
    throw new TypeError(`expected the name of a topic, got ${topic}`);
  }

  #emitToChosen({ key, value }: AnyMessage, encoded: Encoded): void {
    const fail = this.#task.blame("produce", this.name);
    this.#host.withPartitionCount(encoded.topic, (count) => {
      try {
        this.#emit(encoded, settled(this.#node.partition!(key, value, count)));
      } catch (error) {
        fail(error);
      }
    });
  }

  #emit(encoded: Encoded, partition: number | null): void {
    const { topic, key, value, timestampMs, headers } = encoded;
    const sizeBytes = sizeOf(encoded);
    this.#meters.record(topic, sizeBytes, this.#task.turnMs - timestampMs);
    this.#host.emit(topic, partition, key, value, timestampMs, headers);
  }
}
