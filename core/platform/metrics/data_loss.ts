// Losses of acknowledged records that a broker has noticed since it started.

/**
 * - `truncated`: a replica truncated acknowledged records, and kept them in a file.
 * - `missing`: the leader's log lacks a segment or ends below a known high watermark, or the whole ISR lost its logs.
 * - `transaction`: a transaction was aborted because its outcome was lost.
 * - `offsets`: a group's committed offset is beyond the log end offset.
 * - `tiered`: tiered storage has records that are not part of the log.
 */
export type DataLossKind =
  | "truncated"
  | "missing"
  | "transaction"
  | "offsets"
  | "tiered";

export interface DataLoss {
  readonly topic: string;
  readonly partition: number;
  readonly kind: DataLossKind;
  /** The size of the affected offset range; 0 if it is unknown. */
  readonly recordCount: number;
  /** Since 1970. */
  readonly timeMs: number;
  /** One line for the operator. */
  readonly message: string;
}

/** Keeps one entry for each partition and kind: the latest, with the counts added up. */
export class DataLosses {
  /** The total of the kinds `truncated` and `missing`. */
  lostRecordCount = 0;
  eventCount = 0;
  readonly #losses = new Map<string, DataLoss>();

  add(loss: DataLoss): void {
    const { topic, partition, kind, recordCount } = loss;
    const key = `${kind} ${partition} ${topic}`;
    const before = this.#losses.get(key)?.recordCount ?? 0;
    this.#losses.set(key, { ...loss, recordCount: before + recordCount });
    this.eventCount++;
    if (kind === "truncated" || kind === "missing") {
      this.lostRecordCount += recordCount;
    }
  }

  all(): Iterable<DataLoss> {
    return this.#losses.values();
  }
}
