// Copies topics up to their current end offsets, for a promotion or a failback.

import { asError } from "../../../client/client_error.ts";
import { partitionsOf, spansOf } from "../../../client/topic_lookups.ts";
import { sum } from "../../../platform/base/sum.ts";
import { Copier } from "../copier.ts";
import type { FlowClients } from "../clients.ts";
import type { RateLimit } from "../rate_limit.ts";
import type { Sink, TopicMapping } from "../partition.ts";
import { isRetriable, TopicStoppedError } from "../topic_errors.ts";
import {
  backOffUntil,
  retry,
  type RetryWait,
} from "../../../platform/host/retry.ts";

const RETRY_MS = 200;

interface CopyOptions {
  readonly rateLimit: RateLimit;
  readonly note: (line: string) => void;
  /** How long the source may send no records; without a limit if omitted. */
  readonly stallMs?: number;
}

/** Retries transient errors until they have lasted for the clients' timeout. */
export function withRetries<T>(
  { host: { clock }, timeoutMs }: FlowClients,
  work: () => Promise<T>,
): Promise<T> {
  let wait: RetryWait | undefined;
  return retry(work, {
    isRetriable: (error) => isRetriable(asError(error)),
    wait: (...failure) =>
      (wait ??= backOffUntil(
        clock,
        clock.monotonicMs() + timeoutMs,
        () => RETRY_MS,
      ))(...failure),
  });
}

export function copyAll(
  parent: FlowClients,
  { rateLimit, note, stallMs = Infinity }: CopyOptions,
  mappings: readonly TopicMapping[],
  sinkOf: (clients: FlowClients) => Sink,
): Promise<void> {
  const { clock } = parent.host;
  return withRetries(parent, async () => {
    const clients = parent.clone(), sink = sinkOf(clients);
    const copier = new Copier(clients, sink, rateLimit, {
      onTopicError: (_topic, error) => {
        throw error;
      },
      onMissed: (topic, what) => note(`${topic}: ${what}`),
    });
    const readSpans = () =>
      spansOf(
        clients.source,
        mappings.flatMap(({ topic, partitionCount }) =>
          partitionsOf(topic, partitionCount)
        ),
        sink.isCommittedOnly ? "read_committed" : "read_uncommitted",
      );
    try {
      const spans = await readSpans();
      await copier.add(mappings);
      const partitions = mappings.flatMap(({ topic }) =>
        copier.topics.get(topic)!
      );
      const left = (): number =>
        sum(
          partitions.map(({ position }, index) =>
            Math.max(0, spans[index].end - position)
          ),
        );
      let progressMs = clock.monotonicMs();
      for (let before; (before = left()) > 0;) {
        await copier.round();
        if (left() < before) progressMs = clock.monotonicMs();
        // A reader waits for its source forever; this fails if the source is unreachable.
        else await readSpans();
        if (clock.monotonicMs() - progressMs > stallMs) {
          throw new TopicStoppedError(
            `the source sent no records for ${stallMs} ms`,
          );
        }
      }
    } finally {
      copier.close();
    }
  });
}
