// Counts the records that a consumer returns, and publishes them on a diagnostics channel.

import type {
  DiagnosticsChannel,
  LibraryHost,
} from "../../platform/host/library_host.ts";
import type { Record } from "../../platform/record/record.ts";
import type { TopicPartition } from "../metadata.ts";
import type { RecordChunk } from "./fetched_data.ts";

/** The message of the diagnostics channel `kq:consumer:receive`. */
export interface ReceiveEvent extends TopicPartition {
  readonly clientId: string;
  /** `null` for a consumer without a group. */
  readonly groupId: string | null;
  /** The same object that the program gets next, from `poll` or `for await`. */
  readonly record: RecordChunk["records"][number];
}

export class ConsumerObserver {
  recordCount = 0;
  readonly #ids: Pick<ReceiveEvent, "clientId" | "groupId">;
  readonly #channel: DiagnosticsChannel | undefined;

  constructor(host: LibraryHost, clientId: string, groupId: string | null) {
    this.#ids = { clientId, groupId };
    this.#channel = host.channel?.("kq:consumer:receive");
  }

  received(place: TopicPartition, record: Record): void {
    this.recordCount++;
    if (!this.#channel?.hasSubscribers) return;
    const event: ReceiveEvent = {
      ...this.#ids,
      topic: place.topic,
      partition: place.partition,
      record,
    };
    this.#channel.publish(event);
  }

  polled(chunks: readonly RecordChunk[]): void {
    for (const chunk of chunks) {
      if (!this.#channel?.hasSubscribers) {
        this.recordCount += chunk.records.length;
      } else for (const record of chunk.records) this.received(chunk, record);
    }
  }
}
