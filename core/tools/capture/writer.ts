// Writes records and the capture's state in Kafka transactions.

import { createProducer, type Producer } from "../../client/producer.ts";
import type { Receipt } from "../../client/producer/producer_record.ts";
import { anyRecordSize } from "../../client/producer/producer_settings.ts";
import { ignore } from "../../platform/base/ignore.ts";
import { KIB } from "../../platform/base/units.ts";
import type { Host } from "../../platform/host/host.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { hasName } from "../inventory/read_errors.ts";
import type { OutputRecord } from "./formats/format.ts";
import {
  type CaptureNames,
  type Progress,
  stateRecord,
  type TableState,
} from "./state.ts";

const PRODUCER_DEFAULTS = [["batch.size", `${256 * KIB}`], [
  "linger.ms",
  "100",
]] as const;

export class CaptureWriter {
  readonly #host: Host;
  readonly #stateTopic: string;
  readonly #producer: Producer;
  readonly #receipts = new Map<string, Receipt>();
  #openedMs: number | null = null;
  /** The time of the transaction's records. */
  #timestampMs = 0;
  #sizeError: ExitError | null = null;

  constructor(
    host: Host,
    config: ReadonlyMap<string, string>,
    { stateTopic, transactionalId }: CaptureNames,
  ) {
    this.#host = host;
    this.#stateTopic = stateTopic;
    this.#producer = createProducer(
      host,
      // Rows are found again by their key, so a client file must not change the partitioner.
      new Map([...PRODUCER_DEFAULTS, ...config, [
        "transactional.id",
        transactionalId,
      ], ["partitioner.ignore.keys", "false"]]),
      { ...anyRecordSize(config), mayCreateTopic: () => false },
    );
  }

  /** Fences other instances, and aborts their transactions. */
  fence(): Promise<void> {
    return this.#producer.initTransactions();
  }

  /** How long the transaction has been open; -1 without one. */
  get ageMs(): number {
    return this.#openedMs === null
      ? -1
      : this.#host.clock.monotonicMs() - this.#openedMs;
  }

  /** @returns A promise if the caller should wait. A failure is thrown by `commit`. */
  send(
    topic: string,
    { key, value, headers }: OutputRecord,
  ): Promise<void> | undefined {
    if (this.#openedMs === null) this.#begin();
    return this.#producer.sendNoWait(
      { topic, key, value, headers, timestampMs: this.#timestampMs },
      this.#receipts.get(topic) ?? this.#newReceipt(topic),
    );
  }

  async commit(entries: readonly (Progress | TableState)[]): Promise<void> {
    try {
      if (this.#openedMs === null) this.#begin();
      for (const entry of entries) {
        await this.#producer.sendNoWait({
          topic: this.#stateTopic,
          partition: 0,
          ...stateRecord(entry),
        });
      }
      await this.#producer.commitTransaction();
      this.#openedMs = null;
    } catch (error) {
      throw this.#sizeError ?? error;
    }
  }

  /** Aborts an open transaction, if the cluster responds soon. */
  close(): Promise<void> {
    return this.#producer.close({ timeoutMs: 2000 }).catch(ignore);
  }

  #begin(): void {
    this.#producer.beginTransaction();
    this.#openedMs = this.#host.clock.monotonicMs();
    this.#timestampMs = this.#host.clock.wallMs();
  }

  #newReceipt(topic: string): Receipt {
    const receipt: Receipt = (error) => {
      const cause = error?.cause as Error | undefined;
      if (
        !hasName(cause ?? null, "MESSAGE_TOO_LARGE") &&
        !hasName(cause ?? null, "RECORD_LIST_TOO_LARGE")
      ) return;
      this.#sizeError ??= new ExitError(
        ExitCode.REFUSED,
        `a row is too large for the topic ${topic}: ${
          cause!.message.replace(/\.$/, "")
        }; raise that limit, as with kq config set topic ${topic} max.message.bytes=BYTES, and start the capture again`,
      );
    };
    receipt.onWritten = ignore;
    this.#receipts.set(topic, receipt);
    return receipt;
  }
}
