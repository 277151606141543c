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
  /** A value as JSON if it has a schema; otherwise the stored bytes. */
  decodedValue(record: PrintedRecord): Promise<Uint8Array | null>;
  newSearch(): RecordSearch;
}

/** Reports the result of a filter for each record. */
export function observed(
  filter: RecordFilter,
  onResult: (
    record: PrintedRecord,
    isMatch: boolean,
  ) => Promise<void> | undefined,
): RecordFilter {
  return (record) => {
    const note = (isMatch: boolean): boolean | Promise<boolean> =>
      onResult(record, isMatch)?.then(() => isMatch) ?? isMatch;
    const result = filter(record);
    return result instanceof Promise ? result.then(note) : note(result);
  };
}

/** The conditions of the request. A record that cannot be compared does not pass, and `search` counts it. */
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
  search: RecordSearch,
  sources: ReadonlySet<string>,
  originals: Originals,
): RecordFilter {
  const matches = conditionFilter(request, search);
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
  /** How many records of other keys have each text of the customer: her id in quotes, or a private text. */
  readonly mentionCounts = new Map<string, number>();
  /** Whether the customer is a number that may be another id in this topic. */
  readonly isAmbiguous: boolean;
  readonly #request: Request;
  readonly #footprint: Footprint;
  readonly #isNamed: boolean;
  readonly #isTable: boolean;
  /** Whether the customer may be the topic's key. */
  #mayBeKey = true;
  /** Whether a record that is no recognized copy matches. */
  #hasGuess = false;
  #guessHasPrivateText = false;
  #isConfirmed = false;
  #isDisputed = false;
  #hasCopyUnderOtherKey = false;

  constructor(
    request: Request,
    footprint: Footprint,
    { isNamed, hasNamedInput, isTable, mayBeRekeyed }: {
      readonly isNamed: boolean;
      /** Whether the request names a topic that no application writes. */
      readonly hasNamedInput: boolean;
      /** See `Footprint.hasCopy`. */
      readonly isTable: boolean;
      /** Whether a state topic may have other keys than the customer. An output always may. */
      readonly mayBeRekeyed: boolean;
    },
  ) {
    const { identity, grep } = request;
    const isNumber = identity === null
      ? grep?.texts.every(isNumeric) ?? false
      : isNumeric(identity.text);
    this.#request = request;
    this.#footprint = footprint;
    this.#isNamed = isNamed;
    this.#isTable = isTable;
    // `--grep` means what it says in a named topic, and so does `--key` in one that is named without its input.
    this.isAmbiguous = isNumber &&
      (isNamed
        ? identity !== null && (hasNamedInput || !identity.isKey)
        : mayBeRekeyed || identity === null);
  }

  /** Whether it matches by a number alone, and the timestamps do not show that the number is the customer. */
  get isDoubtful(): boolean {
    return this.isAmbiguous && this.#hasGuess &&
      (!this.#isConfirmed || this.#isDisputed);
  }

  /**
   * Stops matching by key if the customer's records have other keys, as in a join by order.
   *
   * @returns Whether the topic must be searched again.
   */
  ruleOutKey(): boolean {
    if (
      !this.isAmbiguous || !this.#hasGuess || !this.#hasCopyUnderOtherKey ||
      this.#guessHasPrivateText
    ) return false;
    this.#mayBeKey = this.#hasGuess = this.#hasCopyUnderOtherKey = false;
    this.mentionCounts.clear();
    return true;
  }

  readonly filter: RecordFilter = (record) => {
    const footprint = this.#footprint;
    const hasKey = this.#mayBeKey && footprint.hasKeyOf(record);
    const isCopy = footprint.hasCopy(record, this.#isTable) ||
      this.#isNamed && footprint.hasFieldOf(record);
    const hasNumber = hasKey ||
      this.#request.grep?.search.finds(record) === true;
    const mention = isCopy || hasNumber
      ? undefined
      : footprint.isNamedIn(record)
      ? JSON.stringify(this.#request.identity!.text)
      : footprint.privateTexts.find(record.value);
    if (mention !== undefined) {
      this.mentionCounts.set(
        mention,
        (this.mentionCounts.get(mention) ?? 0) + 1,
      );
    }
    this.#hasCopyUnderOtherKey ||= this.#mayBeKey && !hasNumber &&
      (isCopy || mention !== undefined);
    if (hasNumber && record.value !== null) {
      this.#isConfirmed ||= isCopy || footprint.hasTimestampOf(record);
      this.#hasGuess ||= !isCopy;
      this.#guessHasPrivateText ||= !isCopy &&
        footprint.privateTexts.find(record.value) !== undefined;
      this.#isDisputed ||= !isCopy && footprint.isDisputed(record);
    }
    return isCopy || hasNumber;
  };
}
