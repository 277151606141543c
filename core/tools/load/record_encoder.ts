// Converts the keys and values of a load to what the topic holds.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { schemaIdOf } from "../../processing/schemas/framing.ts";
import type { RegisteredSchema } from "../../processing/schemas/store.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode, exitCodeOf } from "../cli/exit_code.ts";
import type { Side } from "../cli/formats/content_types.ts";
import type { InputPlace } from "../cli/formats/input_place.ts";
import type { RecordInputs } from "../cli/formats/line_reader.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import type {
  Content,
  ContentEncoder,
  ContentFlags,
} from "../registry/content_access.ts";
import type { TopicContents } from "../registry/topic_contents.ts";
import { isRowFormat } from "./row_formats.ts";

export interface EncodeFlags extends ContentFlags {
  readonly topic: string;
  readonly input: string;
  readonly key: string | undefined;
  readonly tombstone: boolean;
}

type Encode = (input: Uint8Array) => Uint8Array;

const ADVICE: Readonly<Record<Side, string>> = {
  key: "--key-type text sends plain keys",
  value: "--encode none sends plain JSON",
};

export class RecordEncoder {
  /** The key of every record: `--key`, encoded. */
  key: Uint8Array | undefined;
  readonly #encode: Partial<Record<Side, Encode>> = {};

  private constructor(
    private readonly flags: EncodeFlags,
    private readonly encoders: Partial<Record<Side, ContentEncoder>>,
    /** Whether the keys are encoded only because they have a subject. */
    private readonly isKeyUndeclared: boolean,
    private readonly rows: typeof import("./row_encoder.ts") | null,
  ) {
    this.#prepare();
  }

  /**
   * @param lookedUp The sides whose subject decides if no flag does.
   * @returns `null` if the input is sent as it is.
   */
  static async open(
    context: CommandContext,
    contents: TopicContents,
    flags: EncodeFlags,
    lookedUp: readonly Side[],
  ): Promise<RecordEncoder | null> {
    const encoders: Partial<Record<Side, ContentEncoder>> = {};
    for (const side of ["value", "key"] as const) {
      const encoder = contents.declared[side] !== undefined
        ? await contents.encoder(flags.topic, side)
        : lookedUp.includes(side)
        ? await subjectEncoder(context, contents, flags.topic, side)
        : null;
      if (encoder !== null && encoder.content.type !== "bytes") {
        encoders[side] = encoder;
      }
    }
    const all = Object.values(encoders);
    if (all.length === 0) return null;
    const hasRowSchema = isRowFormat(flags.input) &&
      all.some(({ content }) => content.type === "schema");
    return new RecordEncoder(
      flags,
      encoders,
      contents.declared.key === undefined,
      hasRowSchema ? await import("./row_encoder.ts") : null,
    );
  }

  contentOf(side: Side): Content | null {
    return this.encoders[side]?.content ?? null;
  }

  schemaOf(side: Side): RegisteredSchema | null {
    const content = this.contentOf(side);
    return content?.type === "schema" ? content.schema : null;
  }

  encoded(records: RecordInputs): RecordInputs {
    const { place } = records;
    const encodeRecord = (record: InputRecord | null): InputRecord | null =>
      record && {
        partition: record.partition,
        timestampMs: record.timestampMs,
        wideTimestampMs: record.wideTimestampMs,
        key: this.#encodeSide(record, record.key, "key", place),
        value: this.#encodeSide(record, record.value, "value", place),
        headers: record.headers,
      };
    return {
      place,
      next() {
        const given = records.next();
        return given instanceof Promise
          ? given.then(encodeRecord)
          : encodeRecord(given);
      },
    };
  }

  /** Registers the schema of `--schema`. Until then, records can be checked but not sent. */
  async register(): Promise<void> {
    for (const encoder of Object.values(this.encoders)) {
      await encoder.register();
    }
    this.#prepare();
  }

  #prepare(): void {
    const { flags, encoders: { key, value }, rows } = this;
    const encodeOf = (side: Side, encode: Encode | undefined) => {
      const schema = this.schemaOf(side);
      return rows !== null && schema !== null
        ? rows.rowEncoder(
          schema,
          side === "value" ? flags.message : undefined,
          this.encoders[side]!.encode,
        )
        : encode;
    };
    this.#encode.value = encodeOf("value", value?.encode);
    if (flags.key === undefined) {
      this.#encode.key = encodeOf("key", key?.encodeText);
      return;
    }
    try {
      this.key = key?.encodeText(encodeUtf8(flags.key));
    } catch (error) {
      throw new UsageError(`--key ${flags.key}: ${(error as Error).message}`);
    }
  }

  #encodeSide(
    record: InputRecord,
    bytes: Uint8Array | null,
    side: Side,
    place: InputPlace,
  ): Uint8Array | null {
    const encode = side === "key" ? this.#encode.key : this.#encode.value;
    if (
      encode === undefined || bytes === null ||
      this.flags.tombstone && bytes.length === 0 ||
      record.decoded?.includes(side) === false ||
      // A dump with decoded values has its keys as they were stored.
      side === "key" && this.isKeyUndeclared && schemaIdOf(bytes) !== null
    ) return bytes;
    try {
      return encode(bytes);
    } catch (error) {
      const reason = (error as Error).message;
      throw new UsageError(
        `${place}: ${
          reason.startsWith("it ")
            ? `the ${side}${reason.slice(2)}`
            : `the ${side} ${reason}`
        }`,
      );
    }
  }
}

/** @throws {ExitError} If the registry cannot be read: plain data could break the topic's consumers. */
async function subjectEncoder(
  context: CommandContext,
  contents: TopicContents,
  topic: string,
  side: Side,
): Promise<ContentEncoder | null> {
  const subject = `${topic}-${side}`;
  const encoder = await contents.encoder(topic, side).catch((error) => {
    const code = exitCodeOf(error);
    // Without a cluster, the advice would not help.
    if (context.interrupted.aborted || code === ExitCode.UNREACHABLE) {
      throw error;
    }
    throw new ExitError(
      code,
      `cannot look up the schema ${subject}: ${error.message}; ${ADVICE[side]}`,
    );
  });
  if (encoder?.content.type === "schema") {
    context.note(
      `note: encoding with schema ${encoder.content.schema.id} of ${subject}; ${
        ADVICE[side]
      }`,
    );
  }
  return encoder;
}
