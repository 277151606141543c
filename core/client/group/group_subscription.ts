// A group member's subscription, by topic name or pattern, and whether a change to
// those topics requires a rebalance.
//
// Source: Kafka documentation, "Consumer API": subscribe, metadata.max.age.ms.

import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type { Cluster } from "../cluster.ts";
import { partitionCounts } from "./group_join.ts";
import { type ClusterMetadata, decodeMetadata } from "../metadata.ts";

/** How often to check for missing topics. */
const MISSING_INTERVAL_MS = 1000;

const INTERNAL_TOPICS = [
  "__consumer_offsets",
  "__transaction_state",
  "__share_group_state",
];

export interface GroupSubscriptionParts {
  readonly cluster: Cluster;
  /** A pattern has to match whole names. */
  readonly wanted: readonly string[] | RegExp;
  readonly excludesInternal: boolean;
  /** Called when the group has to rebalance. */
  readonly onChange: () => void;
}

export class GroupSubscription {
  readonly #parts: GroupSubscriptionParts;
  readonly #pattern: RegExp | null;
  #topics: readonly string[];
  #isKnown: boolean;
  /** The partition counts that the assignment used, if this member computed it. */
  #counts: ReadonlyMap<string, number> | null = null;
  #looking: Promise<void> | null = null;
  #lookAtMs = 0;
  /** The cached metadata that was last compared with `#counts`. */
  #compared: ClusterMetadata | null = null;
  #hasWarned = false;
  /** The topics that existed at the first join; `null` if that is not known. */
  #firstTopics: Promise<ReadonlySet<string> | null> | null = null;

  constructor(parts: GroupSubscriptionParts) {
    const { wanted } = parts;
    this.#parts = parts;
    this.#pattern = wanted instanceof RegExp
      ? new RegExp(`^(?:${wanted.source})$`, wanted.flags.replace("g", ""))
      : null;
    this.#topics = wanted instanceof RegExp ? [] : [...new Set(wanted)];
    this.#isKnown = this.#pattern === null;
  }

  get topics(): readonly string[] {
    return this.#topics;
  }

  /**
   * The pattern in a form that a broker can match; `null` if there is none, or if it
   * would match excluded internal topics.
   */
  get brokerPattern(): string | null {
    const { wanted, excludesInternal } = this.#parts;
    if (!(wanted instanceof RegExp) || /[imsv]/.test(wanted.flags)) return null;
    const isRisky = excludesInternal &&
      INTERNAL_TOPICS.some((name) => this.#pattern!.test(name));
    return isRisky ? null : wanted.source;
  }

  /** Whether this member computed the assignment without some topic, which it now keeps requesting. */
  get lacksTopics(): boolean {
    return [...this.#counts?.values() ?? []].includes(0);
  }

  /** Waits until the topics that match a pattern are known. */
  async known(): Promise<void> {
    if (!this.#isKnown) await this.#lookOnce();
  }

  /** Looks up in the background which topics exist, once; for `isNew`. */
  noteFirstTopics(): void {
    const { cluster } = this.#parts;
    this.#firstTopics ??= this.#pattern !== null
      ? Promise.resolve(new Set(this.#topics))
      : cluster.fetchMetadata(this.#topics, { deadlineMs: cluster.deadline() })
        .then(({ topics }) =>
          new Set(
            topics.filter(({ errorCode }) =>
              errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            ).map(({ name }) => name ?? ""),
          ), () => null);
  }

  /** True if the topic was created after this subscription began. */
  async isNew(topic: string): Promise<boolean> {
    return (await this.#firstTopics)?.has(topic) === false;
  }

  /** Records the partition counts that an assignment used; `null` if another member computed it. */
  joined(counts: ReadonlyMap<string, number> | null): void {
    this.#counts = counts;
    this.#lookLater();
  }

  /** Checks for changes in the background, if a check is due. */
  look(): void {
    if (this.#hasCachedChange()) {
      this.#lookAtMs = Math.min(
        this.#lookAtMs,
        this.#nowMs() + MISSING_INTERVAL_MS,
      );
    }
    if (this.#nowMs() < this.#lookAtMs) return;
    if (this.#pattern === null && this.#counts === null) return;
    // A failure is retried by the next check.
    this.#lookOnce().catch(() => this.#lookLater());
  }

  /** Whether a refresh for another reason, such as a recreated topic, has shown a new partition count. */
  #hasCachedChange(): boolean {
    const { metadata } = this.#parts.cluster;
    if (this.#counts === null || metadata === this.#compared) return false;
    this.#compared = metadata;
    return [...this.#counts].some(([topic, count]) => {
      const cachedCount = metadata.topics.get(topic)?.partitions.length ?? 0;
      return cachedCount > 0 && cachedCount !== count;
    });
  }

  #lookOnce(): Promise<void> {
    this.#looking ??= this.#compare().finally(() => {
      this.#looking = null;
    });
    return this.#looking;
  }

  async #compare(): Promise<void> {
    const counts = this.#counts;
    const hasNewTopics = this.#pattern !== null && await this.#match();
    const hasNewCounts = counts !== null && await this.#hasChanged(counts);
    this.#lookLater();
    if (hasNewTopics || hasNewCounts) this.#parts.onChange();
  }

  /** @returns True if the pattern matches other topics than before. */
  async #match(): Promise<boolean> {
    const { cluster, excludesInternal } = this.#parts;
    const known = cluster.metadata.topics;
    const response = await cluster.fetchMetadata(null, {
      deadlineMs: cluster.deadline(),
      keep: (name) => known.has(name),
    });
    const names = [...decodeMetadata(response).topics.values()]
      .filter(({ isInternal }) => !(excludesInternal && isInternal))
      .map(({ name }) => name);
    const topics = names.filter((name) => this.#pattern!.test(name)).sort();
    if (topics.length === 0) this.#warnOfPartialMatch(names);
    const isChanged = this.#isKnown &&
      (topics.length !== this.#topics.length ||
        topics.some((name, index) => name !== this.#topics[index]));
    this.#topics = topics;
    this.#isKnown = true;
    return isChanged;
  }

  /** In JavaScript, a pattern usually matches any part of a string. */
  #warnOfPartialMatch(names: readonly string[]): void {
    const { cluster, wanted } = this.#parts;
    if (this.#hasWarned || !(wanted instanceof RegExp)) return;
    const name = names.find((each) => each.search(wanted) >= 0);
    if (name === undefined) return;
    this.#hasWarned = true;
    cluster.host.warn?.(
      `The pattern ${wanted} matches no topic, because it must match the whole name: add .* to read ${name}`,
    );
  }

  async #hasChanged(counts: ReadonlyMap<string, number>): Promise<boolean> {
    const now = await partitionCounts(this.#parts.cluster, [...counts.keys()]);
    if (counts !== this.#counts) return false;
    return [...counts].some(([topic, count]) => now.get(topic) !== count);
  }

  #lookLater(): void {
    const isMissing = this.#topics.length === 0 || this.lacksTopics;
    const { metadataMaxAgeMs } = this.#parts.cluster.settings;
    this.#lookAtMs = this.#nowMs() +
      (isMissing
        ? Math.min(MISSING_INTERVAL_MS, metadataMaxAgeMs)
        : metadataMaxAgeMs);
  }

  #nowMs(): number {
    return this.#parts.cluster.host.clock.monotonicMs();
  }
}
