// Finds out from a share group's settings what happens to a record that has failed.

import { describeConfigs } from "../admin/configs.ts";
import { ConfigResourceType } from "../admin/types.ts";
import type { Cluster } from "../cluster.ts";
import type { ShareRecord } from "./acquired_records.ts";

const DELIVERY_LIMIT = "share.delivery.count.limit";
const DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";
/** Kafka's default, for a client that cannot read the group's settings. */
export const DEFAULT_DELIVERY_LIMIT = 5;
/** How long the group's settings are cached. */
const SETTINGS_MS = 5000;

/** The end of a record that is not delivered again. */
export interface Fate {
  /** Also true if that cannot be ruled out. */
  readonly isDiscarded: boolean;
  /** The group's settings cannot be read. */
  readonly isUnknown?: boolean;
  readonly text: string;
}

export class RecordFates {
  readonly #cluster: Cluster;
  readonly #groupId: string;
  #settings: Promise<Map<string, string | null>> = Promise.resolve(new Map());
  #expiresMs = -Infinity;

  constructor(cluster: Cluster, groupId: string) {
    this.#cluster = cluster;
    this.#groupId = groupId;
  }

  /** How many deliveries a record has after this one. */
  async attemptsLeft({ deliveryCount }: ShareRecord): Promise<number> {
    const limit = (await this.#read()).get(DELIVERY_LIMIT);
    return Math.max(Number(limit ?? DEFAULT_DELIVERY_LIMIT) - deliveryCount, 0);
  }

  /** Whether the next delivery is the last, and no dead-letter topic is known. */
  async isDiscardedIfRetryFails(record: ShareRecord): Promise<boolean> {
    return await this.attemptsLeft(record) === 1 &&
      !(await this.#read()).get(DEAD_LETTER_TOPIC);
  }

  /** @returns `null` if the record is delivered again. */
  async of(
    record: ShareRecord,
    type: "release" | "reject",
  ): Promise<Fate | null> {
    if (
      type === "release" &&
      (record.deliveryCount === 1 || await this.attemptsLeft(record) > 0)
    ) return null;
    const settings = await this.#read();
    if (!settings.get(DELIVERY_LIMIT)) {
      return {
        isDiscarded: true,
        isUnknown: true,
        text:
          "the record may be discarded (the group's settings cannot be read; that needs DescribeConfigs)",
      };
    }
    const topic = settings.get(DEAD_LETTER_TOPIC);
    return {
      isDiscarded: !topic,
      text: (type === "release" ? "this was the last attempt, so " : "") +
        (topic
          ? `the record goes to ${topic}`
          : "the record is discarded (the group has no dead-letter topic)"),
    };
  }

  /** Returns the previous settings if the current ones cannot be read. */
  #read(): Promise<Map<string, string | null>> {
    const cluster = this.#cluster;
    const nowMs = cluster.host.clock.monotonicMs();
    if (nowMs >= this.#expiresMs) {
      const previous = this.#settings;
      this.#expiresMs = nowMs + SETTINGS_MS;
      this.#settings = describeConfigs(
        cluster,
        [{ type: ConfigResourceType.group, name: this.#groupId }],
        {
          keys: [DELIVERY_LIMIT, DEAD_LETTER_TOPIC],
          deadlineMs: cluster.deadline(SETTINGS_MS),
        },
      ).then(([{ entries }]) => entries, () => []).then((entries) =>
        entries.length === 0
          ? previous
          : new Map(entries.map(({ name, value }) => [name, value]))
      );
    }
    return this.#settings;
  }
}

/** Names a delivery in a message. */
export function deliveryText(record: ShareRecord): string {
  return `${record.topic}:${record.partition} offset ${record.offset}, attempt ${record.deliveryCount}`;
}
