// The record filter of `consume`, `topic copy` and `queue redrive`: selects records, and counts those
// scanned. A key or value that a condition inspects is decoded first if it has a schema.

import {
  decodeUtf8Lossy,
  encodeUtf8Pooled,
} from "../../platform/base/bytes.ts";
import {
  FRAME_BYTES,
  likelySchemaId,
} from "../../processing/schemas/framing.ts";
import type { CommandContext } from "../cli/command.ts";
import {
  type PrintedRecord,
  withContent,
} from "../cli/formats/printed_record.ts";
import { formatBytes } from "../cli/expressions/rate_expression.ts";
import {
  type Condition,
  parseCondition,
} from "../cli/expressions/record_condition.ts";
import {
  type OmittedValue,
  RecordFields,
} from "../cli/formats/record_fields.ts";
import { TextSearch } from "../cli/formats/text_search.ts";
import type { RecordDecoder, RegistryPatience } from "./record_decoder.ts";

type Side = "key" | "value";

export interface SearchFlags {
  readonly grep: readonly string[];
  readonly where: readonly string[];
  readonly "max-scanned"?: number;
  /** `none` compares the stored bytes. */
  readonly decode?: string;
  readonly "schema-registry"?: string;
  readonly timeout?: number;
  /** The search must miss no record: it tracks `missingFields`, and never advises `--decode none`. */
  readonly isStrict?: boolean;
}

/** How a search reaches the schema registry, once a record needs it. */
export interface SchemaAccess {
  readonly context: CommandContext;
  readonly config: ReadonlyMap<string, string>;
  readonly patience: RegistryPatience;
}

const QUOTE = 0x22;
const BRACE = 0x7b;

export class RecordSearch {
  readonly #flags: SearchFlags;
  readonly #nowMs: number;
  readonly #access: SchemaAccess;
  readonly #conditions: readonly Condition[];
  /** Whether a condition depends on the content of the key, and of the value. */
  readonly #decodesKeys: boolean;
  readonly #decodesValues: boolean;
  readonly #decoders = new Map<Side, RecordDecoder>();
  /** The ids of JSON Schemas, whose payloads are readable without a registry. */
  readonly #jsonIds = new Set<number>();
  /** The paths in the conditions that no record has had so far. */
  readonly #unseen = new Map<string, Condition>();
  readonly #scannedMax: number;
  #scannedCount = 0;
  #skippedCount = 0;
  #scannedBytes = 0;
  #foundCount = 0;
  #lastSizeBytes = 0;

  /** @throws {UsageError} If a condition is invalid. */
  constructor(flags: SearchFlags, nowMs: number, access: SchemaAccess) {
    this.#flags = flags;
    this.#nowMs = nowMs;
    this.#access = access;
    this.#scannedMax = flags["max-scanned"] ?? Infinity;
    const inspected = new Set(flags.grep.length > 0 ? ["key", "value"] : []);
    this.#conditions = [
      ...flags.grep.map((text) => new TextSearch(text))
        .map((text): Condition => (fields) => fields.mentions(text)),
      ...flags.where.map((text) =>
        parseCondition(text, nowMs, inspected, this.#unseen)
      ),
    ];
    if (!flags.isStrict) this.#unseen.clear();
    if (flags.decode === "none") inspected.clear();
    this.#decodesKeys = inspected.has("key");
    this.#decodesValues = inspected.has("value");
  }

  /** The same search, with counts of its own. */
  copy(): RecordSearch {
    return new RecordSearch(this.#flags, this.#nowMs, this.#access);
  }

  /** How many more records the scan limit allows. */
  get leftCount(): number {
    return this.#scannedMax - this.#scannedCount - this.#skippedCount;
  }

  /** True once the scan limit is reached. */
  get isSpent(): boolean {
    return this.leftCount <= 0;
  }

  /** The fields that a condition names and no tested record has. Empty before the first record. */
  get missingFields(): string[] {
    return this.#scannedCount === 0 ? [] : [...this.#unseen.keys()];
  }

  /** The size of the record that was tested last. */
  get lastSizeBytes(): number {
    return this.#lastSizeBytes;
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
   * Tests one more record.
   *
   * @param shown The record after the decoding that the user has asked for.
   * @returns A promise only if a schema must be fetched first.
   * @throws {ExitError} If an inspected key or value has a schema, and cannot be decoded.
   */
  finds(
    stored: PrintedRecord,
    shown: PrintedRecord = stored,
    omitted?: OmittedValue,
  ): boolean | Promise<boolean> {
    const side = this.#encodedSide(shown);
    if (side !== null) return this.#decodeAndFind(side, stored, shown, omitted);
    this.#scannedCount++;
    this.#lastSizeBytes = (shown.key?.length ?? 0) + (shown.value?.length ?? 0);
    this.#scannedBytes += this.#lastSizeBytes;
    const fields = new RecordFields(
      shown === stored ? shown : withPlainStrings(shown, stored),
      omitted,
    );
    if (this.#unseen.size > 0) {
      for (const [path, isIn] of this.#unseen) {
        if (isIn(fields)) this.#unseen.delete(path);
      }
    }
    for (const condition of this.#conditions) {
      if (!condition(fields)) return false;
    }
    this.#foundCount++;
    return true;
  }

  #encodedSide(record: PrintedRecord): Side | null {
    const side = this.#decodesValues && this.#isEncoded(record.value)
      ? "value"
      : this.#decodesKeys && this.#isEncoded(record.key)
      ? "key"
      : null;
    // The records of Kafka's internal topics begin with a version, which looks like a schema id.
    return side === null || record.topic.startsWith("__") ? null : side;
  }

  #isEncoded(bytes: Uint8Array | null): boolean {
    const id = likelySchemaId(bytes);
    if (id === null || this.#jsonIds.has(id)) return false;
    if (!isJsonObject(bytes!.subarray(FRAME_BYTES))) return true;
    this.#jsonIds.add(id);
    return false;
  }

  #decodeAndFind(
    side: Side,
    stored: PrintedRecord,
    shown: PrintedRecord,
    omitted: OmittedValue | undefined,
  ): boolean | Promise<boolean> {
    const decoder = this.#decoders.get(side);
    if (decoder === undefined) {
      return this.#openDecoder(side).then(() =>
        this.finds(stored, shown, omitted)
      );
    }
    const own = decoder.omittedIn(shown);
    const find = (decoded: PrintedRecord) =>
      this.finds(
        stored,
        decoded,
        (each, path) => (each === side ? own : omitted)?.(each, path),
      );
    const decoded = decoder.decode(shown);
    return decoded instanceof Promise ? decoded.then(find) : find(decoded);
  }

  async #openDecoder(side: Side): Promise<void> {
    const { RecordDecoder } = await import("./record_decoder.ts");
    const { context, config, patience } = this.#access;
    const { "schema-registry": url, timeout, isStrict } = this.#flags;
    const otherwise = isStrict
      ? "check that this user has Read on the topic _schemas"
      : "--decode none to compare the stored bytes";
    this.#decoders.set(
      side,
      await RecordDecoder.open(context, config, {
        "schema-registry": url,
        timeout,
        decode: side,
        advice:
          `the search needs its schema: pass --schema-registry URL, or ${otherwise}`,
      }, patience),
    );
  }

  /** @param foundMax The limit on the number of matches. */
  summary(foundMax: number): string {
    const count = this.#scannedCount;
    const limit = this.#foundCount >= foundMax
      ? "--max-messages"
      : this.isSpent
      ? "--max-scanned"
      : null;
    return `found ${this.#foundCount} in ${count} record${
      count === 1 ? "" : "s"
    } ` +
      `(${formatBytes(this.#scannedBytes)})` +
      (limit === null ? "" : `; stopped at ${limit}, there may be more`);
  }
}

function isJsonObject(bytes: Uint8Array): boolean {
  if (bytes[0] !== BRACE) return false;
  try {
    JSON.parse(decodeUtf8Lossy(bytes));
    return true;
  } catch {
    return false;
  }
}

/** A schema of a single string decodes to `"ada"`, which must match `key == ada`. */
function withPlainStrings(
  decoded: PrintedRecord,
  stored: PrintedRecord,
): PrintedRecord {
  if (decoded.key?.[0] !== QUOTE && decoded.value?.[0] !== QUOTE) {
    return decoded;
  }
  const plain = (side: Side): Uint8Array | null => {
    const bytes = decoded[side];
    return bytes?.[0] === QUOTE && stored[side]?.[0] === 0
      ? encodeUtf8Pooled(JSON.parse(decodeUtf8Lossy(bytes)))
      : bytes;
  };
  return withContent(decoded, plain("key"), plain("value"));
}
