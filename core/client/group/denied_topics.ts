// Reports subscribed topics that the brokers deny, or reject with another permanent error. The
// group assigns no partition of such a topic, so no fetch would ever show the error.

import { MINUTE_MS } from "../../platform/base/units.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { Cluster } from "../cluster.ts";
import { decodeMetadata, type TopicMetadata } from "../metadata.ts";
import { stateOfTopic } from "../topic_watch.ts";

/** How often to check while a topic is denied or missing. */
const RECHECK_MS = 5000;
const WARNING_INTERVAL_MS = MINUTE_MS;

/** The consumer stays usable, and reads the topic once it may. */
export class DeniedTopicError extends KafkaError {}

interface DeniedTopicsParts {
  readonly cluster: Cluster;
  readonly topics: readonly string[];
  /** Whether `check` throws in place of a warning. */
  readonly throws: boolean;
  /** Called when `check` has something to throw, or is due earlier. */
  readonly onProblem: () => void;
}

export class DeniedTopics {
  readonly #parts: DeniedTopicsParts;
  #dueMs = -Infinity;
  #warnAtMs = -Infinity;
  #failure: KafkaError | null = null;

  constructor(parts: DeniedTopicsParts) {
    this.#parts = parts;
  }

  /** When to call `check` again, on the monotonic clock. */
  get dueMs(): number {
    return this.#dueMs;
  }

  /**
   * Starts a lookup in the background, if one is due.
   *
   * @param mayCreate Whether the group tries to create missing topics, which can be denied too.
   * @throws {KafkaError} What the last lookup found; once.
   */
  check(mayCreate: () => boolean): void {
    const { cluster, onProblem } = this.#parts;
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure;
    if (cluster.host.clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = cluster.deadline(
      Math.max(cluster.settings.metadataMaxAgeMs, RECHECK_MS),
    );
    // The join and the fetches report an unreachable cluster.
    this.#lookUp(mayCreate()).catch(() => false).then((areUsable) => {
      if (areUsable) return;
      this.#dueMs = cluster.deadline(RECHECK_MS);
      onProblem();
    });
  }

  /** @returns Whether all topics can be read. */
  async #lookUp(allowAutoTopicCreation: boolean): Promise<boolean> {
    const { cluster, topics, throws } = this.#parts;
    const found = decodeMetadata(
      await cluster.fetchMetadata(topics, {
        deadlineMs: cluster.deadline(),
        allowAutoTopicCreation,
      }),
    ).topics;
    const error = topicsError(found, topics);
    if (error === null) {
      return topics.every((topic) =>
        stateOfTopic(found.get(topic)) === "usable"
      );
    }
    if (throws) this.#failure = error;
    else if (cluster.host.clock.monotonicMs() >= this.#warnAtMs) {
      this.#warnAtMs = cluster.deadline(WARNING_INTERVAL_MS);
      cluster.host.warn?.(
        `${error.message} (the consumer keeps waiting; with throw.on.denied.topic=true it throws)`,
      );
    }
    return false;
  }
}

/** The first permanent error of these topics, with the names of all that have it. */
export function topicsError(
  known: ReadonlyMap<string, TopicMetadata>,
  topics: readonly string[],
): KafkaError | null {
  const error = topics.map((topic) => stateOfTopic(known.get(topic))).find((
    state,
  ) => state instanceof KafkaError);
  if (error === undefined) return null;
  const names = topics.filter((topic) =>
    known.get(topic)?.error?.code === error.code
  ).join(", ");
  return new DeniedTopicError(
    error.errorName,
    error.errorName === "TOPIC_AUTHORIZATION_FAILED"
      ? `Not authorized to access topics: [${names}]; this user needs the Read permission on them`
      : `Cannot read ${names}: ${error.message}`,
  );
}
