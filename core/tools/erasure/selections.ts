// Decides which records of each topic an erasure selects: in a named topic those that match the
// conditions, and in a derived topic the copies of those records.

import type { Span } from "../../client/topic_lookups.ts";
import { crc32c } from "../../platform/base/crc32c.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import type { RecordFilter } from "../copy/copy_source.ts";
import { deadLetterSource } from "../queues/dead_letters.ts";
import type { RecordSearch } from "../registry/record_search.ts";
import { type Footprint, type Identity, isNumeric } from "./footprint.ts";
import { withoutWindow } from "./wrapped_keys.ts";

/** What the user has asked to erase. */
export interface Request {
  /** The partitions of each named topic. */
  readonly topics: ReadonlyMap<string, readonly number[]>;
  readonly offsets: Span;
  /** Whether it has `--key`, `--where` or `--grep`. */
  readonly hasConditions: boolean;
  /** Whether the bytes of a key are text, unless a window follows them. */
  readonly hasTextKeys: boolean;
  /** Set if the conditions are one equality, and cover whole topics. */
  readonly identity: Identity | null;
  /** Set if the conditions are only `--grep`, and cover whole topics. It compares the stored bytes. */
  readonly grep: {
    readonly texts: readonly string[];
    readonly search: RecordSearch;
  } | null;
  /** Whether a derived topic must stay as it is. */
  readonly isExcluded: (topic: string) => boolean;
  /** @param isStrict Whether a record that it cannot compare is an error. */
  newSearch(isStrict?: boolean): RecordSearch;
}

/** Applies `onMatch` to each record that passes a filter. */
export function observed(
  filter: RecordFilter,
  onMatch: (record: PrintedRecord) => void,
): RecordFilter {
  return (record) => {
    const note = (isMatch: boolean): boolean => {
      if (isMatch) onMatch(record);
      return isMatch;
    };
    const result = filter(record);
    return result instanceof Promise ? result.then(note) : note(result);
  };
}

/** The conditions of the request. */
export function conditionFilter(
  { hasTextKeys }: Request,
  search: RecordSearch,
): RecordFilter {
  return (record) => {
    const key = hasTextKeys && record.key !== null
      ? withoutWindow(record.key)
      : record.key;
    return search.finds(key === record.key ? record : { ...record, key });
  };
}

/** The selected records of topics with dead letters, by their place. */
export class Originals {
  readonly #checksums = new Map<string, number | null>();

  add({ topic, partition, offset, value }: PrintedRecord): void {
    this.#checksums.set(
      `${topic}:${partition}:${offset}`,
      value && crc32c(value),
    );
  }

  /** The value tells a record from one at the same offset of an earlier topic. A dead letter may lack it. */
  has({ topic, partition, offset, value }: PrintedRecord): boolean {
    const checksum = this.#checksums.get(`${topic}:${partition}:${offset}`);
    return checksum !== undefined &&
      (value === null || checksum === crc32c(value));
  }
}

/** Selects the dead letter of a selected record, and one whose copy matches although its original has expired. */
export function deadLetterFilter(
  request: Request,
  sources: ReadonlySet<string>,
  originals: Originals,
): RecordFilter {
  const matches = conditionFilter(request, request.newSearch());
  const { start, end } = request.offsets;
  return (letter) => {
    const source = deadLetterSource(letter.headers);
    if (source === null || !sources.has(source.topic)) return false;
    const { topic, partition, offset } = source;
    // The time of the failure says nothing about the time of the record.
    const original = { ...letter, topic, partition, offset, timestampMs: NaN };
    if (originals.has(original)) return true;
    const isSelected = offset >= start && offset < end &&
      (request.topics.get(topic)?.includes(partition) ?? true);
    return request.hasConditions && isSelected &&
      (letter.key ?? letter.value) !== null && matches(original);
  };
}

/** Selects in a topic that an application writes. */
export class StateSelection {
  /** The records of other keys that name the customer in their value. */
  mentionCount = 0;
  readonly #request: Request;
  readonly #footprint: Footprint;
  readonly #isTable: boolean;
  /** Whether the customer may be the topic's key, even if she is not the key of the named topics. */
  readonly #mayBeKey: boolean;
  readonly #isAmbiguous: boolean;
  #hasMatch = false;
  #isConfirmed = false;

  constructor(
    request: Request,
    footprint: Footprint,
    { isNamed, isTable, mayBeRekeyed }: {
      readonly isNamed: boolean;
      /** See `Footprint.hasCopy`. */
      readonly isTable: boolean;
      /** Whether the topic may have other keys than the named topics have. */
      readonly mayBeRekeyed: boolean;
    },
  ) {
    const { identity, grep } = request;
    const isNumber = identity === null
      ? grep?.texts.every(isNumeric) ?? false
      : isNumeric(identity.text);
    this.#request = request;
    this.#footprint = footprint;
    this.#isTable = isTable;
    this.#mayBeKey = !isNumber || isNamed || mayBeRekeyed;
    // In a named topic, `--key` and `--grep` mean what they say.
    this.#isAmbiguous = isNumber &&
      (isNamed ? identity?.isKey === false : mayBeRekeyed || identity === null);
  }

  /** Whether its matches are by a number alone, and none has the timestamp of a selected record. */
  get isDoubtful(): boolean {
    return this.#isAmbiguous && this.#hasMatch && !this.#isConfirmed;
  }

  readonly filter: RecordFilter = (record) => {
    const footprint = this.#footprint;
    const isMatch = footprint.hasCopy(record, this.#isTable) ||
      (this.#mayBeKey || footprint.isSourceKey) &&
        footprint.hasKeyOf(record) ||
      this.#request.grep?.search.finds(record) === true;
    if (!isMatch && footprint.isNamedIn(record)) this.mentionCount++;
    if (isMatch && record.value !== null) {
      this.#hasMatch = true;
      this.#isConfirmed ||= footprint.hasTimestampOf(record);
    }
    return isMatch;
  };
}
