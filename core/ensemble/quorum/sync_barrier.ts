// Holds a sync request until the leader knows that it was still the leader when the
// request arrived. A leader that was paused or partitioned may have been replaced, and
// its tree then lacks changes that other clients have seen acknowledged.
//
// The proof is a quorum's response to a ping, or its acknowledgement of a proposal, that
// was sent after the request arrived. Both are part of ZooKeeper's protocol.

interface SyncBarrierOptions {
  /** Sends a ping to the followers. */
  readonly ping: () => void;
  /** Whether a quorum has responded to the ping of this round, or to a later one. */
  readonly isConfirmed: (round: number) => boolean;
}

/** Completes sync requests in order, each once the leadership is confirmed after it. */
export class SyncBarrier {
  /** Counts the pings that the leader has sent. */
  round = 0;
  readonly #options: SyncBarrierOptions;
  readonly #waiting: { readonly round: number; readonly run: () => void }[] =
    [];

  constructor(options: SyncBarrierOptions) {
    this.#options = options;
  }

  /**
   * A sync request has arrived.
   *
   * @returns What to call once all earlier proposals are committed.
   */
  arrived(run: () => void): () => void {
    const round = this.round + 1;
    // Otherwise a ping is in flight, and `check` sends the next.
    if (this.#options.isConfirmed(this.round)) this.#options.ping();
    return () => {
      this.#waiting.push({ round, run });
      this.check();
    };
  }

  /** Completes the requests whose round is confirmed. */
  check(): void {
    const { isConfirmed, ping } = this.#options;
    while (this.#waiting.length > 0) {
      const { round, run } = this.#waiting[0];
      if (round > this.round && isConfirmed(this.round)) ping();
      if (round > this.round || !isConfirmed(round)) return;
      this.#waiting.shift();
      run();
    }
  }

  /**
   * A proposal is about to be committed. It was sent after the waiting requests arrived,
   * so it confirms them, and a session's responses stay in order.
   */
  beforeCommit(): void {
    for (const { run } of this.#waiting.splice(0)) run();
  }
}
