// Losses of acknowledged records that a broker has noticed, on their way to the cluster's record.

/**
 * - `truncated`: a replica truncated acknowledged records, and kept them in a file.
 * - `missing`: the leader's log lacks a segment or ends below a known high watermark, or the whole ISR lost its logs.
 * - `transaction`: a transaction was aborted because its outcome was lost.
 * - `offsets`: a group's committed offset was beyond the log end offset, and was moved back.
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
  /** The size of the affected offset range, as far as it is known; 0 if it is unknown. */
  readonly recordCount: number;
  /** Since 1970. */
  readonly timeMs: number;
  /** One line for the operator. */
  readonly message: string;
}

/** The sentence of a loss report that says which promise may be broken. */
export function acksAllClause(mayBeAmongThem: boolean): string {
  return mayBeAmongThem
    ? "Records with acks=all can be among the lost ones"
    : "Only records with acks=1 or acks=0 are lost";
}

/** The cluster's durable record of losses. */
interface Ledger {
  onAdded(): void;
  /** The unacknowledged losses that this broker shows, oldest first. */
  recorded(): readonly DataLoss[];
}

export class DataLosses {
  /** The total of the kinds `truncated` and `missing`, since the broker's start. */
  lostRecordCount = 0;
  eventCount = 0;
  /** The losses that the cluster has not recorded yet, each with what to call once it has. */
  readonly unsaved = new Map<DataLoss, () => void>();
  /** `null` until the broker serves. */
  ledger: Ledger | null = null;

  add(loss: DataLoss, onSaved: () => void = () => {}): void {
    this.unsaved.set(loss, onSaved);
    this.eventCount++;
    if (loss.kind === "truncated" || loss.kind === "missing") {
      this.lostRecordCount += loss.recordCount;
    }
    this.ledger?.onAdded();
  }

  /** One unacknowledged loss for each partition and kind: the latest, with the counts added up. */
  all(): DataLoss[] {
    const groups = Map.groupBy(
      [...this.ledger?.recorded() ?? [], ...this.unsaved.keys()],
      ({ topic, partition, kind }) => `${kind} ${partition} ${topic}`,
    );
    return [...groups.values()].map((losses) => ({
      ...losses.at(-1)!,
      message: losses.at(-1)!.message +
        (losses.length > 1
          ? `; kq cluster losses lists ${losses.length - 1} more`
          : ""),
      recordCount: losses.reduce((sum, each) => sum + each.recordCount, 0),
    }));
  }
}
