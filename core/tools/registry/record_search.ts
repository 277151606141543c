// The record filter of `consume`, `topic copy`, `topic erase` and `queue redrive`: selects records,
// and counts those that it has scanned and those that it could not read.

import {
  decodeUtf8,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import { counted } from "../../platform/base/counted.ts";
import {
  FRAME_BYTES,
  likelySchemaId,
  undeclaredSchemaId,
} from "../../processing/schemas/framing.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { formatBytes } from "../cli/expressions/rate_expression.ts";
import {
  allOf,
  type Condition,
  parseCondition,
} from "../cli/expressions/record_condition.ts";
import {
  decodePlain,
  type Decoding,
  encodePlain,
  type Side,
  SIDES,
} from "../cli/formats/content_types.ts";
import { isNumberType } from "../cli/formats/java_numbers.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import {
  type Doubt,
  isNumberText,
  RecordFields,
} from "../cli/formats/record_fields.ts";
import { TextSearch } from "../cli/formats/text_search.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import {
  type ContentFlags,
  decodeFailure,
  type SchemaAccess,
} from "./content_access.ts";
import { TopicContents } from "./topic_contents.ts";

export interface SearchFlags extends ContentFlags {
  readonly grep: readonly string[];
  readonly where: readonly string[];
  readonly "max-scanned"?: number;
  /** The search must miss no record, so it never advises `--decode none`. */
  readonly isStrict?: boolean;
  /** The matches are printed decoded, so a match whose declared key or value cannot be decoded is unread. */
  readonly needsDecoding?: boolean;
}

const BRACE = 0x7b;

export class RecordSearch {
  readonly #flags: SearchFlags;
  readonly #nowMs: number;
  readonly #contents: TopicContents;
  readonly #condition: Condition;
  /** Whether a condition depends on the content of the key, and of the value. */
  readonly #inspects: Readonly<Record<Side, boolean>>;
  /** The sides that a match must have decoded. */
  readonly #needed: readonly Side[];
  /** The ids of JSON Schemas, whose payloads are readable without a registry. */
  readonly #jsonIds = new Set<number>();
  /** The paths in the conditions that no record has had so far. */
  #unseen = new Map<string, Condition>();
  readonly #scannedMax: number;
  #scannedCount = 0;
  #skippedCount = 0;
  #scannedBytes = 0;
  #foundCount = 0;
  #lastSizeBytes = 0;
  readonly #lastDecodings: Record<Side, Decoding> = { key: null, value: null };
  #unread: { count: number; readonly first: string } | null = null;

  /**
   * @param source The contents that the command already has, or how to look them up.
   * @throws {UsageError} If a condition is invalid.
   */
  constructor(
    flags: SearchFlags,
    nowMs: number,
    source: TopicContents | SchemaAccess,
  ) {
    this.#flags = flags;
    this.#nowMs = nowMs;
    this.#contents = source instanceof TopicContents
      ? source
      : new TopicContents(flags, source);
    this.#scannedMax = flags["max-scanned"] ?? Infinity;
    const inspected = new Set(flags.grep.length > 0 ? ["key", "value"] : []);
    this.#condition = allOf([
      ...flags.grep.map((text): Condition => {
        const search = new TextSearch(text), isNumber = isNumberText(text);
        return (fields) =>
          fields.mentions(search) ||
          (fields.mayHide("value", isNumber) || fields.mayHide("key", isNumber)
            ? null
            : false);
      }),
      ...flags.where.map((text) =>
        parseCondition(text, nowMs, {
          inspected,
          paths: this.#unseen,
          spell: (side, literal) => this.#spell(side, literal),
        })
      ),
    ]);
    const { declared } = this.#contents;
    this.#needed = SIDES.filter((side) =>
      flags.needsDecoding && declared[side]
    );
    const [key, value] = SIDES.map((side) =>
      inspected.has(side) || this.#needed.includes(side)
    );
    this.#inspects = { key, value };
  }

  /** The same search, with counts of its own. A field that either has seen is not missing. */
  copy(): RecordSearch {
    const copy = new RecordSearch(this.#flags, this.#nowMs, this.#contents);
    copy.#unseen = this.#unseen;
    return copy;
  }

  /** How many more records the scan limit allows. */
  get leftCount(): number {
    return this.#scannedMax - this.#scannedCount - this.#skippedCount;
  }

  /** True once the scan limit is reached. */
  get isSpent(): boolean {
    return this.leftCount <= 0;
  }

  /** The fields that a condition names and no tested record has. Empty before the first readable record. */
  get missingFields(): string[] {
    return this.#scannedCount === this.unreadCount
      ? []
      : [...this.#unseen.keys()];
  }

  /** How many records may or may not match, because a comparison could not be made. */
  get unreadCount(): number {
    return this.#unread?.count ?? 0;
  }

  /** Why the first unread record could not be compared, and the flag to add. */
  get firstUnread(): string | undefined {
    return this.#unread?.first;
  }

  /** The error that counts the unread records, and names the flag to add; `null` if there are none. */
  get incomplete(): ExitError | null {
    return this.#unread && new ExitError(
      ExitCode.FAILED,
      `the result is incomplete: ${this.#unreadText}`,
    );
  }

  get #unreadText(): string {
    const { count, first } = this.#unread!;
    return `could not search ${counted(count, "record")}; ${first}`;
  }

  /** Warns of missing fields, and marks the command's result as incomplete if records were not read. */
  report(context: Pick<CommandContext, "note" | "incomplete">): void {
    for (const line of this.missingFieldWarnings()) context.note(line);
    if (this.#unread !== null) context.incomplete(this.#unreadText);
  }

  /** The size of the record that was tested last. */
  get lastSizeBytes(): number {
    return this.#lastSizeBytes;
  }

  /** With `needsDecoding`: the declared key and value of the last match. */
  get lastDecodings(): Readonly<Record<Side, Decoding>> | undefined {
    return this.#flags.needsDecoding ? this.#lastDecodings : undefined;
  }

  /** Counts a record that a copy of this search has rejected. */
  countMiss(sizeBytes: number): void {
    this.#scannedCount++;
    this.#scannedBytes += sizeBytes;
  }

  /** Counts a record toward the scan limit that another filter has excluded. */
  skip(): void {
    this.#skippedCount++;
  }

  /**
   * Tests one more stored record. One that cannot be compared is not found, and makes the search
   * `incomplete`.
   *
   * @returns A promise only if a schema must be fetched first.
   * @throws {ExitError} If the registry is unavailable.
   */
  finds(record: PrintedRecord): boolean | Promise<boolean> {
    // Most records are plain, and are tested without a call.
    const { declared } = this.#contents;
    const value =
      this.#inspects.value && (declared.value || record.value?.[0] === 0)
        ? this.#decode(record, "value")
        : null;
    if (value instanceof Promise) return this.#retry(value, record, "value");
    const key = this.#inspects.key && (declared.key || record.key?.[0] === 0)
      ? this.#decode(record, "key")
      : null;
    if (key instanceof Promise) return this.#retry(key, record, "key");
    const fields = new RecordFields(record, key, value);
    this.#scannedCount++;
    this.#scannedBytes += this.#lastSizeBytes = fields.sizeBytes;
    if (this.#unseen.size > 0) {
      for (const [path, isIn] of this.#unseen) {
        if (isIn(fields)) this.#unseen.delete(path);
      }
    }
    let isFound = this.#condition(fields);
    if (isFound) {
      this.#lastDecodings.key = key;
      this.#lastDecodings.value = value;
      if (this.#needed.some((side) => fields.isUnreadable(side))) {
        isFound = null;
      }
    }
    if (isFound) this.#foundCount++;
    if (isFound === null) {
      this.#unread ??= {
        count: 0,
        first: this.#explain(record, fields.doubt!),
      };
      this.#unread.count++;
    }
    return isFound === true;
  }

  /** @param foundMax The limit on the number of matches. */
  summary(foundMax: number): string {
    const limit = this.#foundCount >= foundMax
      ? "--max-messages"
      : this.isSpent
      ? "--max-scanned"
      : null;
    return `found ${this.#foundCount} in ${
      counted(this.#scannedCount, "record")
    } (${formatBytes(this.#scannedBytes)})` +
      (limit === null ? "" : `; stopped at ${limit}, there may be more`);
  }

  /** A warning for each field that no record has. */
  missingFieldWarnings(): string[] {
    return this.missingFields.map((field) =>
      `warning: no searched record has the field ${field}; ${
        this.#flags.decode === "none"
          ? "--decode none hides the fields of records with a schema"
          : "check its spelling"
      }`
    );
  }

  #decode(record: PrintedRecord, side: Side): Decoding | Promise<Decoding> {
    const bytes = record[side];
    if (bytes !== null && this.#contents.declared[side] === undefined) {
      const id = undeclaredSchemaId(bytes),
        payload = bytes.subarray(FRAME_BYTES);
      if (
        id !== null && payload[0] === BRACE &&
        (this.#jsonIds.has(id) || isJson(payload))
      ) {
        this.#jsonIds.add(id);
        return { type: "schema", bytes: payload };
      }
    }
    return this.#contents.decode(record, side);
  }

  async #retry(
    lookup: Promise<unknown>,
    record: PrintedRecord,
    side: Side,
  ): Promise<boolean> {
    await lookup.catch((error) => {
      if (error instanceof ExitError && error.message !== "") {
        error.message += `; ${this.#schemaAdvice(side)}`;
      }
      throw error;
    });
    return await this.finds(record);
  }

  /** A literal as a decoded key or value spells it, such as `1.0` for the double `1`. */
  #spell(side: Side, literal: string): string | null {
    const type = this.#contents.declared[side];
    if (type === undefined || type !== "hex" && !isNumberType(type)) {
      return null;
    }
    try {
      return decodeUtf8(
        decodePlain(encodePlain(encodeUtf8(literal), type), type),
      );
    } catch (error) {
      throw new UsageError(
        `cannot compare ${literal} with a ${side} of --${side}-type ${type}: ${
          (error as Error).message
        }`,
      );
    }
  }

  #explain(record: PrintedRecord, { side, cause }: Doubt): string {
    const { topic, partition, offset } = record;
    const place = `the ${side} of ${topic}:${partition} at offset ${offset}`;
    if (cause === "has fields") {
      return `${place} has fields: compare one of them, as in --where '${side}.id == 42'`;
    }
    if (cause !== "binary") {
      const advice = this.#contents.declared[side] === undefined
        ? this.#schemaAdvice(side)
        : this.#flags[`${side}-type`] === undefined
        ? "--decode auto compares such a record as it is"
        : `check --${side}-type; with hex, any ${side} can be compared`;
      return `${decodeFailure(record, side, cause.problem)}; ${advice}`;
    }
    const bytes = record[side]!;
    const types = [
      ...NUMBERS_BY_SIZE[bytes.length] ?? [],
      ...likelySchemaId(bytes) === null ? [] : ["schema"],
      "hex",
    ];
    return `${place} is not text: pass --${side}-type ${
      types.join(", ")
    } or bytes`;
  }

  #schemaAdvice(side: Side): string {
    return `the search needs its schema: pass --schema-registry URL, or ${
      this.#flags.isStrict
        ? "check that this user has Read on the topic _schemas"
        : "--decode none to compare the stored bytes"
    }; if it has no schema, pass --${side}-type`;
  }
}

const NUMBERS_BY_SIZE: Readonly<Record<number, readonly string[]>> = {
  8: ["long", "double"],
  4: ["int32", "float"],
  2: ["int16"],
};

function isJson(bytes: Uint8Array): boolean {
  try {
    JSON.parse(decodeUtf8Lossy(bytes));
    return true;
  } catch {
    return false;
  }
}
