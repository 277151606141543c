// Replaces the keys and values of records with the form that users read, for `--decode` and the
// flags that declare a type.

import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import {
  type Decoding,
  type Side,
  SIDES,
} from "../cli/formats/content_types.ts";
import {
  type PrintedRecord,
  withContent,
} from "../cli/formats/printed_record.ts";
import { ExitError } from "../cli/usage_error.ts";
import { decodeFailure } from "./content_access.ts";
import { OFFSETS_TOPIC, type TopicContents } from "./topic_contents.ts";

export interface DecoderOptions {
  /** Also decodes a side that no flag declares, if it has a schema. */
  readonly decodesUndeclared?: boolean;
  /** Leaves what it cannot decode as it is, and counts it. */
  readonly skipsFailures?: boolean;
  /** Lists the decoded sides in each record. */
  readonly marksDecoded?: boolean;
}

export class RecordDecoder {
  readonly #decodes: Readonly<Record<Side, boolean>>;
  #skipped: { count: number; readonly first: string } | null = null;

  constructor(
    private readonly context: Pick<CommandContext, "note">,
    readonly contents: TopicContents,
    private readonly options: DecoderOptions = {},
  ) {
    const [key, value] = SIDES.map((side) =>
      options.decodesUndeclared || contents.declared[side] !== undefined
    );
    this.#decodes = { key, value };
  }

  /**
   * @param known The decoded key and value, if a search has them already.
   * @returns A promise only if a schema must be fetched first.
   * @throws {ExitError} If the record cannot be decoded, unless failures are skipped.
   */
  decode(
    record: PrintedRecord,
    known?: Readonly<Record<Side, Decoding>>,
  ): PrintedRecord | Promise<PrintedRecord> {
    const key = this.#decodes.key
      ? known?.key ?? this.contents.decode(record, "key")
      : null;
    if (key instanceof Promise) return key.then(() => this.decode(record));
    const value = this.#decodes.value
      ? known?.value ?? this.contents.decode(record, "value")
      : null;
    if (value instanceof Promise) return value.then(() => this.decode(record));
    const content = {
      key: this.#bytesOf(record, "key", key),
      value: this.#bytesOf(record, "value", value),
    };
    const decoded = this.options.marksDecoded
      ? SIDES.filter((side) => content[side] !== record[side])
      : undefined;
    return withContent(record, content.key, content.value, decoded);
  }

  /** Reports what was left undecoded. */
  noteSkipped(): void {
    if (this.#skipped === null) return;
    const { count, first } = this.#skipped;
    this.context.note(
      `left ${count} keys or values undecoded; the first: ${first}`,
    );
  }

  #bytesOf(
    record: PrintedRecord,
    side: Side,
    decoding: Decoding,
  ): Uint8Array | null {
    if (decoding !== null && decoding.problem === undefined) {
      return decoding.bytes;
    }
    const isGroupRecord = record.topic === OFFSETS_TOPIC &&
      this.#decodes[side] && record[side] !== null;
    const problem = decoding?.problem ??
      (isGroupRecord ? "this topic needs --decode both" : null);
    if (problem === null) return record[side];
    const message = decodeFailure(record, side, problem);
    // A newer broker may write group records of types that are unknown here.
    if (!this.options.skipsFailures && !isGroupRecord) {
      throw new ExitError(
        ExitCode.FAILED,
        `${message}; --decode auto leaves such a record as it is`,
      );
    }
    (this.#skipped ??= { count: 0, first: message }).count++;
    return record[side];
  }
}
