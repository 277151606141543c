// Replaces binary keys and values with their JSON: those with a schema id, Java's numbers, and
// the records of `__consumer_offsets`.

import { encodeUtf8Pooled } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import {
  type PrintedRecord,
  withContent,
} from "../cli/formats/printed_record.ts";
import type { OmittedValue } from "../cli/formats/record_fields.ts";
import { readText } from "../cli/read_text.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { numberText, type NumberType } from "../cli/formats/java_numbers.ts";
import { waitingForRegistry } from "../sql_shell/registry_outage.ts";
import { offsetsTopicJson } from "../groups/offsets_topic_json.ts";
import { FRAME_BYTES, schemaIdOf } from "../../processing/schemas/framing.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import { schemaById } from "../../processing/schemas/registry/resolve.ts";
import type { Schema } from "../../processing/schemas/schema.ts";
import { NO_REFERENCES } from "../../processing/schemas/store.ts";
import {
  kindOfFile,
  type RegistryFlags,
  sidesOf,
  withRegistry,
} from "./registry_access.ts";

type Side = "key" | "value";

interface Codec {
  readonly schema: Schema;
  readonly decode: (payload: Uint8Array) => string;
}

/** By schema id; a string is the reason why there is no decoder. */
type Decoders = Map<number, { codec: Codec | string; untilMs: number }>;

interface DecodeFlags extends RegistryFlags {
  readonly decode?: string;
  /** Ends the error for a record that cannot be decoded. */
  readonly advice?: string;
  readonly "mark-decoded"?: boolean;
  readonly "key-type"?: NumberType;
  readonly "value-type"?: NumberType;
  readonly schema?: string;
  readonly "schema-type"?: ReturnType<typeof kindOfFile>;
}

/** How long the command waits for a registry that is unavailable. */
export interface RegistryPatience {
  readonly limitMs: number;
  /** Replaces `limitMs` once the registry has responded. */
  readonly laterLimitMs?: number;
  /** A command with an end fails at once if its first lookup finds no registry, as with a wrong URL. */
  readonly hasEnd: boolean;
}

const SIDES: readonly Side[] = ["key", "value"];
const OFFSETS_TOPIC = "__consumer_offsets";
const OPTIONS = { style: "plain", isFramed: true } as const;
/** Binary keys often look framed. After this many unknown ids, `auto` stops asking for more. */
const UNKNOWN_IDS_MAX = 20;
/** After this time an id is looked up again, because a restored registry may give it to another schema. */
const FRESH_MS = 30_000;

export class RecordDecoder {
  /** The sides that have a schema. */
  readonly #sides: readonly Side[];
  readonly #numbers: readonly (readonly [Side, NumberType])[];
  /** Leaves what it cannot decode as it is, and counts it. */
  readonly #isAuto: boolean;
  /** By topic. */
  readonly #decoders = new Map<string, Record<Side, Decoders>>();
  readonly #unknownCounts = { key: 0, value: 0 };
  #hasReachedRegistry = false;
  #skipped: { count: number; readonly first: string } | null = null;

  private constructor(
    private readonly context: CommandContext,
    private readonly config: ReadonlyMap<string, string>,
    private readonly flags: DecodeFlags,
    private readonly patience: RegistryPatience,
    private readonly local: Codec | undefined,
  ) {
    const decode = flags.decode ?? (flags.schema && "value");
    this.#isAuto = decode === "auto";
    this.#numbers = SIDES.flatMap((side) => {
      const type = flags[`${side}-type`];
      return type === undefined ? [] : [[side, type] as const];
    });
    const sides = decode === undefined
      ? []
      : sidesOf("--decode", this.#isAuto ? "both" : decode, "auto", "none");
    const clash = this.#numbers.find(([side]) => sides.includes(side));
    if (clash !== undefined && !this.#isAuto) {
      throw new UsageError(
        `--${clash[0]}-type and ${
          flags.decode === undefined ? "--schema" : `--decode ${decode}`
        } are mutually exclusive`,
      );
    }
    this.#sides = sides.filter((side) => flags[`${side}-type`] === undefined);
  }

  static async open(
    context: CommandContext,
    config: ReadonlyMap<string, string>,
    flags: DecodeFlags,
    patience: RegistryPatience,
  ): Promise<RecordDecoder> {
    const local = flags.schema === undefined ? undefined : codecOf(parseSchema({
      kind: flags["schema-type"] ?? kindOfFile(flags.schema, "--schema-type"),
      text: await readText(context, flags.schema),
      references: NO_REFERENCES,
    }));
    return new RecordDecoder(context, new Map(config), flags, patience, local);
  }

  /** The same decoder, with a count of its own. */
  copy(): RecordDecoder {
    const { context, config, flags, patience, local } = this;
    return new RecordDecoder(context, config, flags, patience, local);
  }

  /**
   * @returns A promise only if a schema must be fetched first.
   * @throws {ExitError} If the record cannot be decoded, unless the mode is `auto`.
   */
  decode(record: PrintedRecord): PrintedRecord | Promise<PrintedRecord> {
    const content = { key: record.key, value: record.value };
    for (const [side, type] of this.#numbers) {
      const bytes = record[side];
      try {
        content[side] = bytes && encodeUtf8Pooled(numberText(bytes, type));
      } catch (error) {
        this.#skipOrThrow(failureOf(record, side, error));
      }
    }
    for (const side of this.#sides) {
      const bytes = record[side];
      if (bytes === null) continue;
      if (record.topic === OFFSETS_TOPIC) {
        content[side] = this.#decodeGroupRecord(record, side, bytes);
        continue;
      }
      const id = schemaIdOf(bytes);
      if (this.#isAuto && (id === null || id <= 0)) continue;
      const known = this.#decodersOf(record, side).get(id!);
      if (known && this.context.host.clock.monotonicMs() > known.untilMs) {
        known.untilMs = this.context.host.clock.monotonicMs() + FRESH_MS;
        // While the registry is unavailable, the known schema stays in use.
        return this.#fetch(id!, side, record, 0).catch(() => {}).then(() =>
          this.decode(record)
        );
      }
      const codec = id === null
        ? "it does not begin with a schema id"
        : this.local ?? known?.codec ??
          (this.#unknownCounts[side] < UNKNOWN_IDS_MAX
            ? null
            : `schema ${id} was not looked up`);
      if (codec === null) {
        const { limitMs, laterLimitMs = limitMs, hasEnd } = this.patience;
        const firstLimitMs = hasEnd ? 0 : limitMs;
        const retryMs = this.#hasReachedRegistry ? laterLimitMs : firstLimitMs;
        return this.#fetch(id!, side, record, retryMs).then(() =>
          this.decode(record)
        );
      }
      try {
        if (typeof codec === "string") throw new Error(codec);
        content[side] = encodeUtf8Pooled(
          codec.decode(bytes.subarray(FRAME_BYTES)),
        );
      } catch (error) {
        this.#skipOrThrow(failureOf(record, side, error));
      }
    }
    const decoded = this.flags["mark-decoded"]
      ? SIDES.filter((side) => content[side] !== record[side])
      : undefined;
    return withContent(record, content.key, content.value, decoded);
  }

  /** A newer broker may write record types that are unknown here; those stay as they are. */
  #decodeGroupRecord(
    record: PrintedRecord,
    side: Side,
    bytes: Uint8Array,
  ): Uint8Array {
    try {
      // Scripts rely on the bytes that `auto` prints for this topic.
      if (this.#isAuto) throw new Error("this topic needs --decode both");
      return encodeUtf8Pooled(offsetsTopicJson(record.key, side, bytes));
    } catch (error) {
      this.#skip(failureOf(record, side, error));
      return bytes;
    }
  }

  #skipOrThrow(failure: Error): void {
    if (this.#isAuto) return this.#skip(failure);
    failure.message += `; ${
      this.flags.advice ?? "--decode auto leaves such a record as it is"
    }`;
    throw failure;
  }

  #skip({ message }: Error): void {
    (this.#skipped ??= { count: 0, first: message }).count++;
  }

  /** The values that `decode` has left out of this record's JSON. */
  omittedIn(record: PrintedRecord): OmittedValue {
    return (side, path) => {
      const bytes = record[side], id = bytes && schemaIdOf(bytes);
      if (id === null || !this.#sides.includes(side)) return undefined;
      const codec = this.local ??
        this.#decodersOf(record, side).get(id)?.codec;
      if (typeof codec !== "object") return undefined;
      const payload = bytes!.subarray(FRAME_BYTES);
      try {
        const value = codec.schema.omittedValue?.(payload, path);
        // Throws for a payload that `auto` has left undecoded.
        if (value !== undefined && this.#skipped !== null) {
          codec.decode(payload);
        }
        return value;
      } catch {
        return undefined;
      }
    };
  }

  /** Reports what was left undecoded. */
  noteSkipped(): void {
    if (this.#skipped === null) return;
    const { count, first } = this.#skipped;
    this.context.note(
      `left ${count} keys or values undecoded; the first: ${first}`,
    );
  }

  #decodersOf({ topic }: PrintedRecord, side: Side): Decoders {
    let sides = this.#decoders.get(topic);
    if (sides === undefined) {
      this.#decoders.set(topic, sides = { key: new Map(), value: new Map() });
    }
    return sides[side];
  }

  /** A registry that is still unavailable after `retryMs` is an error in every mode. */
  async #fetch(
    id: number,
    side: Side,
    record: PrintedRecord,
    retryMs: number,
  ): Promise<void> {
    const subject = `${record.topic}-${side}`;
    const schema = await waitingForRegistry(
      this.context,
      retryMs,
      () =>
        withRegistry(
          this.context,
          this.config,
          this.flags,
          (registry) => schemaById(registry, id, subject),
          // Later lookups wait for any outage, or keep the known schema.
          retryMs === 0 && !this.#hasReachedRegistry ? undefined : 0,
        ),
    ).catch((error) => {
      if (this.context.interrupted.aborted) throw error;
      const failure = failureOf(record, side, error);
      if (this.flags.advice) failure.message += `; ${this.flags.advice}`;
      throw failure;
    });
    this.#hasReachedRegistry = true;
    const decoders = this.#decodersOf(record, side);
    const untilMs = this.context.host.clock.monotonicMs() + FRESH_MS;
    try {
      if (schema === null) {
        throw new Error(
          `the registry has no schema ${id}, or this user may not read it`,
        );
      }
      decoders.set(id, {
        codec: codecOf(parseSchema(schema)),
        untilMs,
      });
    } catch (error) {
      if (!decoders.has(id)) this.#unknownCounts[side]++;
      decoders.set(id, { codec: (error as Error).message, untilMs });
    }
  }
}

function codecOf(schema: Schema): Codec {
  return { schema, decode: schema.decoder(OPTIONS) };
}

function failureOf(
  { topic, partition, offset }: PrintedRecord,
  side: Side,
  error: unknown,
): ExitError {
  return new ExitError(
    ExitCode.FAILED,
    `cannot decode the ${side} of ${topic}:${partition} at offset ${offset}: ${
      (error as Error).message
    }`,
  );
}
