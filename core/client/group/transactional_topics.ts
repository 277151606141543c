// The topics whose offsets a program commits with `sendOffsets`. Automatic commits leave them
// out, because they would also commit the records of an aborted transaction.

import type { ClientHost } from "../../platform/host/host.ts";
import type { OffsetToCommit } from "./group_offsets.ts";

/** By the results of `groupMetadata()`, for consumers that commit automatically. */
export const autoCommitters = new WeakMap<object, TransactionalTopics>();

export class TransactionalTopics {
  readonly #host: ClientHost;
  readonly #topics = new Set<string>();

  constructor(host: ClientHost) {
    this.#host = host;
  }

  /** Notes a call of `sendOffsets`. */
  static note(offsets: readonly OffsetToCommit[], metadata: object): void {
    const own = autoCommitters.get(metadata);
    if (own === undefined) return;
    for (const { topic } of offsets) {
      if (own.#topics.has(topic)) continue;
      own.#topics.add(topic);
      own.#host.warn?.(
        `sendOffsets: the consumer stops its automatic commits for ${topic}, which would include ` +
          'the records of aborted transactions: set "enable.auto.commit" to false',
      );
    }
  }

  /** Receives the calls of `sendOffsets` with this result of `groupMetadata()`. */
  watch(metadata: object): void {
    autoCommitters.set(metadata, this);
  }

  /** The offsets that may be committed automatically. */
  exclude(offsets: readonly OffsetToCommit[]): OffsetToCommit[] {
    return offsets.filter(({ topic }) => !this.#topics.has(topic));
  }
}
