// Publishes a producer's records on diagnostics channels.

import type {
  DiagnosticsChannel,
  LibraryHost,
} from "../../platform/host/library_host.ts";
import type { RecordHeader } from "../../platform/record/record.ts";
import type {
  DeliveryCallback,
  HeaderValue,
  ProducerRecord,
  RecordMetadata,
} from "./producer_record.ts";

/** The message of the diagnostics channels `kq:producer:send` and `kq:producer:delivery`. Both get the same object. */
export interface SendEvent {
  readonly clientId: string;
  /** The argument of `send` or `sendNoWait`. */
  readonly record: ProducerRecord;
  /** The headers to send. A subscriber of `kq:producer:send` may change them. */
  headers: { readonly key: string; readonly value: HeaderValue }[];
  /** Set at the delivery, if it failed. */
  error: Error | null;
  /** Set at the delivery, if it succeeded. */
  metadata: RecordMetadata | null;
}

export class SendEvents {
  readonly #clientId: string;
  readonly #sends: DiagnosticsChannel | undefined;
  readonly #deliveries: DiagnosticsChannel | undefined;

  constructor(host: LibraryHost, clientId: string) {
    this.#clientId = clientId;
    this.#sends = host.channel?.("kq:producer:send");
    this.#deliveries = host.channel?.("kq:producer:delivery");
  }

  /** @returns `null` if there is no subscriber. */
  sent(
    record: ProducerRecord,
    headers: readonly RecordHeader[] | undefined,
  ): SendEvent | null {
    if (!this.#sends?.hasSubscribers && !this.#deliveries?.hasSubscribers) {
      return null;
    }
    const event: SendEvent = {
      clientId: this.#clientId,
      record,
      headers: [...headers ?? []],
      error: null,
      metadata: null,
    };
    this.#sends!.publish(event);
    return event;
  }

  delivered(
    event: SendEvent,
    error: Error | null,
    metadata: RecordMetadata | null,
  ): void {
    this.#deliveries!.publish(Object.assign(event, { error, metadata }));
  }

  /** A callback that publishes the delivery first. */
  publishing(event: SendEvent, callback: DeliveryCallback): DeliveryCallback {
    return (error, metadata) => {
      this.delivered(event, error, metadata);
      callback(error, metadata);
    };
  }
}
