// A cluster as SQL works on it, with the permissions of one user.

import type { Erasures } from "../../../client/erasures.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { ResultRecord } from "../engine/record_writer.ts";

export interface ListedTopic {
  readonly name: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
}

/** A stream of records; `null` at the end. */
export interface Input {
  next(): Promise<readonly TopicRecord[] | null>;
  /** Makes the records of all partitions arrive in timestamp order. */
  order(): void;
  close(): void;
}

export interface ReadOptions {
  /** Or an offset for each partition; the start for those without one. */
  readonly from: "earliest" | "latest" | readonly number[];
  /** Reads only up to the current end. */
  readonly hasEnd: boolean;
  readonly end?: AbortSignal;
  /** If given, offline partitions are skipped and added to it, as `topic:partition`. */
  readonly offline?: Set<string>;
}

export interface TopicToMake {
  readonly name: string;
  readonly partitionCount?: number;
  readonly replicationFactor?: number;
  readonly configs: Readonly<Record<string, string>>;
}

/** `null` for what is not known. */
export interface InputSize {
  readonly recordCount: number | null;
  readonly sizeBytes: number | null;
}

export type TopicConfigs = Readonly<Record<string, string | null>>;

export type TopicRight = "READ" | "WRITE" | "DELETE";

export interface SqlCluster {
  clusterId?(): Promise<string | null>;
  list(): Promise<readonly ListedTopic[]>;
  /** Changes when the topic is recreated; `null` if it does not exist. */
  topicId(topic: string): Promise<string | null>;
  /** The finished erasures of these topics. */
  erasures(topics: readonly string[]): Promise<Erasures>;
  /** `null` if they cannot be read, as without the DescribeConfigs permission. */
  configs(topic: string): Promise<TopicConfigs | null>;
  /** The settings that a new topic would have, as far as the brokers report them. */
  previewConfigs(topic: TopicToMake): Promise<TopicConfigs>;
  /** Leaves an existing topic unchanged. */
  make(topic: TopicToMake): Promise<void>;
  remove(topic: string): Promise<void>;
  /** @returns Its offset, once it is acknowledged. */
  write(topic: string, record: ResultRecord): Promise<number>;
  /** Resolves once the start offsets are fixed. */
  read(topic: string, options: ReadOptions): Promise<Input>;
  /** One offset per partition. */
  offsets(topic: string, which: "earliest" | "latest"): Promise<number[]>;
  /** The members of all groups, with the topics of their assigned partitions. */
  members(): Promise<
    { readonly group: string; readonly topics: readonly string[] }[]
  >;
  size(topic: string): Promise<InputSize>;
  /** @throws {DeniedError} If the user lacks the permission. */
  require(right: TopicRight, topic: string): Promise<void>;
}

export class DeniedError extends Error {
  override readonly name = "DeniedError";
  readonly errorName = "TOPIC_AUTHORIZATION_FAILED";
}

export async function may(
  user: SqlCluster,
  ...asked: Parameters<SqlCluster["require"]>
): Promise<boolean> {
  try {
    await user.require(...asked);
    return true;
  } catch (error) {
    if (error instanceof DeniedError) return false;
    throw error;
  }
}

/** Yields all record lists of an input, then closes it. */
export async function* listsOf(
  input: Input,
): AsyncGenerator<readonly TopicRecord[]> {
  try {
    for (
      let list = await input.next();
      list !== null;
      list = await input.next()
    ) yield list;
  } finally {
    input.close();
  }
}

/** An input of lists that are already in order. */
export function inputOf(
  lists:
    | Iterator<readonly TopicRecord[]>
    | AsyncIterator<readonly TopicRecord[]>,
): Input {
  return {
    next: async () => (await lists.next()).value ?? null,
    order() {},
    close: () => void lists.return?.(),
  };
}

/** How far a topic has been read. */
export interface TailPosition {
  readonly topicId: string | null;
  /** The next offset, by partition. */
  readonly next: readonly number[];
}

/** Reads the records that a topic has received since the previous read. */
export class TopicTail {
  #next: number[];
  /** The topic that the offsets belong to; `null` before the first read. */
  #topicId: string | null;

  /** @param onRecreated Discards what was built from the earlier topic, or throws. The new one is read from its start. */
  constructor(
    readonly cluster: SqlCluster,
    readonly topic: string,
    private readonly onRecreated: () => void,
    start: TailPosition | null = null,
  ) {
    this.#next = [...start?.next ?? []];
    this.#topicId = start?.topicId ?? null;
  }

  get position(): TailPosition {
    return {
      topicId: this.#topicId,
      next: Array.from(this.#next, (offset) => offset ?? 0),
    };
  }

  /** @param offline See `ReadOptions`. A later call reads what was skipped. */
  async *news(offline?: Set<string>): AsyncGenerator<readonly TopicRecord[]> {
    const topicId = await this.cluster.topicId(this.topic) ?? this.#topicId;
    if (this.#topicId !== null && topicId !== this.#topicId) {
      this.onRecreated();
      this.#next = [];
    }
    this.#topicId = topicId;
    const input = await this.cluster.read(this.topic, {
      from: this.#next,
      hasEnd: true,
      offline,
    });
    for await (const records of listsOf(input)) {
      yield records;
      for (const { partition, offset } of records) {
        this.#next[partition] = offset + 1;
      }
    }
  }
}

/** The warning for a query that has skipped these partitions. */
export function incompleteResult(offline: ReadonlySet<string>): string {
  return `the result is incomplete: it has no records of ${
    [...offline].join(", ")
  }`;
}
