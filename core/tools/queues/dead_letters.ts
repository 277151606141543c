// The headers of dead letters (KIP-1191), and the record of which ones `kq queue redrive`
// has sent back.

import { decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import type { PrintedHeader } from "../cli/formats/printed_record.ts";

/** The consumer group whose committed offsets hold the progress of redrives. */
export const REDRIVE_GROUP = "kq-redrive";

/** The default `buffer.memory`. A topic has accepted a failed record before, so the topic's limit should decide. */
export const RECORD_BYTES_MAX = 32 * 1024 * 1024;

/** The setting of a share group that names its dead-letter topic. */
export const DEAD_LETTER_TOPIC = "errors.deadletterqueue.topic.name";
/** What the name of a dead-letter topic has before the name of its source, by default. */
export const USUAL_PREFIX = "dlq.";

export const DEAD_LETTER_PREFIX = "__dlq.errors.";
/** Marks the dead letters of a loader, whose group is no share group. */
export const LOADER_HEADER: PrintedHeader = {
  key: `${DEAD_LETTER_PREFIX}kq.loader`,
  value: null,
};

/** Where a dead letter came from, and why. */
export interface DeadLetterSource {
  /** The library that wrote it; absent if a broker or a loader did. */
  readonly library?: string;
  /** Whether `kq consume --dead-letter-topic` wrote it. */
  readonly isOfLoader?: true;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The original record's timestamp, if the dead letter has it. */
  readonly timestampMs?: number;
  readonly group: string | null;
  readonly deliveryCount: number | null;
  readonly reason: string | null;
}

/** The last value of a header, as text. */
export function headerText(
  headers: readonly PrintedHeader[],
  name: string,
): string | null {
  const value = headers.findLast(({ key }) => key === name)?.value;
  return value ? decodeUtf8Lossy(value) : null;
}

/** `null` if the headers are not those of a dead letter. */
export function deadLetterSource(
  headers: readonly PrintedHeader[],
): DeadLetterSource | null {
  const text = (name: string) => headerText(headers, DEAD_LETTER_PREFIX + name);
  const integer = (name: string) =>
    /^\d{1,15}$/.test(text(name) ?? "") ? Number(text(name)) : null;
  const [topic, partition, offset] = [
    text("topic"),
    integer("partition"),
    integer("offset"),
  ];
  if (topic === null || partition === null || offset === null) return null;
  return {
    topic,
    partition,
    offset,
    group: text("group"),
    deliveryCount: integer("delivery.count"),
    reason: text("message"),
    ...headers.some(({ key }) => key === LOADER_HEADER.key) &&
      { isOfLoader: true },
  };
}

const METADATA =
  /^(?:(?:1:|2:(\d{1,9})(?:,|$))((?:[0-9a-z]+,[0-9a-z]+)(?:,[0-9a-z]+,[0-9a-z]+)*)?)?$/;
/** The default of `offset.metadata.max.bytes`. */
const METADATA_MAX_BYTES = 4096;

/**
 * The finished offsets of one partition, stored as a committed offset: all before that
 * offset, and ranges after it in the commit's metadata. The metadata is `1:` and the
 * lengths of the alternating open and finished ranges, in base 36, separated by commas.
 * Once dead letters have been sent again, it is `2:`, the decimal number of such runs, and those lengths.
 */
export class RedriveProgress {
  /** Ascending and not adjacent; `end` is exclusive. The first starts at 0. */
  #ranges: (readonly [start: number, end: number])[];
  /** A run that sends dead letters again may leave the ranges as they are. This tells its result from the state before it. */
  #repeatCount: number;

  /** @throws {RangeError} If the metadata is not in the format above. */
  constructor(offset: number, metadata: string) {
    const [match, repeats = "0", list] = METADATA.exec(metadata) ?? [];
    if (match === undefined) {
      throw new RangeError(
        "the commit's metadata is not in a format that this kq knows",
      );
    }
    let end = Math.max(offset, 0);
    this.#ranges = [[0, end]];
    this.#repeatCount = Number(repeats);
    const lengths = list?.split(",").map((text) => parseInt(text, 36)) ?? [];
    for (let index = 0; index < lengths.length; index += 2) {
      const start = end + lengths[index];
      end = start + lengths[index + 1];
      this.#ranges.push([start, end]);
    }
  }

  /** The first offset that is not finished. */
  get offset(): number {
    return this.#ranges[0][1];
  }

  get metadata(): string {
    const lengths = this.#ranges.slice(1).flatMap((
      [start, end],
      index,
    ) => [start - this.#ranges[index][1], end - start]);
    const texts = lengths.map((length) => length.toString(36));
    if (this.#repeatCount > 0) return `2:${[this.#repeatCount, ...texts]}`;
    return texts.length === 0 ? "" : `1:${texts}`;
  }

  countRepeat(): void {
    this.#repeatCount++;
  }

  has(offset: number): boolean {
    return this.#ranges.some(([start, end]) => offset >= start && offset < end);
  }

  /** @returns False, with nothing changed, if the result would not fit into a commit. */
  add(start: number, end: number): boolean {
    if (start >= end) return true;
    const former = this.#ranges;
    const touched = former.filter((range) =>
      range[1] >= start && range[0] <= end
    );
    this.#ranges = [
      ...former.filter((range) => range[1] < start),
      [
        Math.min(start, touched[0]?.[0] ?? start),
        Math.max(end, touched.at(-1)?.[1] ?? end),
      ],
      ...former.filter((range) => range[0] > end),
    ];
    if (this.metadata.length <= METADATA_MAX_BYTES) return true;
    this.#ranges = former;
    return false;
  }
}
