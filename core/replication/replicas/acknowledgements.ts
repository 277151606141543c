// What one replica knows to be acknowledged to producers. With acks=1, that can be more
// than the high watermark. A truncation keeps a copy of such records, and a planned change
// of leader waits until the ISR has them.

interface Replica {
  readonly log: {
    readonly highWatermark: number;
    readonly logEndOffset: number;
  } | null;
}

export class Acknowledgements {
  readonly #replica: Replica;
  /** The end of the last append that was acknowledged with acks=1; -1 if none counts. */
  #acknowledgedEnd = -1;
  #acceptedEnd = -1;
  #plainEnd = -1;
  /** An earlier run of this broker may have acknowledged any record below. */
  #inheritedEnd = 0;
  /** The log end offset at `restore`; -1 after a truncation. */
  #restoredEnd = -1;

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  /** Records below were acknowledged to a producer, as far as this replica knows. */
  get endOffset(): number {
    const highWatermark = this.#replica.log?.highWatermark ?? 0;
    return Math.max(highWatermark, this.#acknowledgedEnd);
  }

  /** The end of this leadership's last append with acks=1, whose response may be pending; -1 for none. */
  get acceptedEndOffset(): number {
    return Math.min(this.#acceptedEnd, this.#replica.log?.logEndOffset ?? -1);
  }

  /** Whether an append with acks=all but no producer id still waits for the high watermark. */
  get hasPendingPlainWrites(): boolean {
    const { log } = this.#replica;
    return log !== null &&
      log.highWatermark < Math.min(this.#plainEnd, log.logEndOffset);
  }

  /** Whether `endOffset` also covers what earlier runs of this broker acknowledged. */
  get coversEarlierRuns(): boolean {
    return this.#inheritedEnd <= this.endOffset;
  }

  /** Whether the log is unchanged since `restore`. */
  get isAsAtCleanShutdown(): boolean {
    return this.#restoredEnd === this.#replica.log?.logEndOffset;
  }

  /** The replica has another log, whose records may all have been acknowledged. */
  logReplaced(logEndOffset: number): void {
    this.#inheritedEnd = logEndOffset;
  }

  leadershipStarted(): void {
    this.#acceptedEnd = this.#plainEnd = -1;
  }

  /** An append with acks=1 has its offsets. */
  accepted(endOffset: number): void {
    this.#acceptedEnd = Math.max(this.#acceptedEnd, endOffset);
  }

  /** An append with acks=all but no producer id has its offsets. */
  acceptedPlain(endOffset: number): void {
    this.#plainEnd = endOffset;
  }

  /** An append with acks=1 is durable enough for its response. */
  acknowledged(endOffset: number): void {
    this.#acknowledgedEnd = Math.max(this.#acknowledgedEnd, endOffset);
  }

  /** From now on only the high watermark counts for `endOffset`. */
  forget(): void {
    this.#acknowledgedEnd = this.#restoredEnd = -1;
    const logEndOffset = this.#replica.log?.logEndOffset ?? 0;
    this.#inheritedEnd = Math.min(this.#inheritedEnd, logEndOffset);
  }

  /** Takes over `endOffset` from a clean shutdown. */
  restore(endOffset: number): void {
    this.#acknowledgedEnd = endOffset;
    this.#restoredEnd = this.#inheritedEnd;
    this.#inheritedEnd = 0;
  }
}
