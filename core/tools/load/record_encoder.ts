// Encodes JSON keys and values with registered schemas, or with a schema file.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode, exitCodeOf } from "../cli/exit_code.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { readText } from "../cli/read_text.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { SchemaError } from "../../processing/schemas/errors.ts";
import { parseExactJson } from "../../processing/schemas/exact_json.ts";
import { framed } from "../../processing/schemas/framing.ts";
import { parseSchema } from "../../processing/schemas/parse_schema.ts";
import { RegistryError } from "../../processing/schemas/registry/registry_rules.ts";
import {
  latestSchema,
  schemaById,
} from "../../processing/schemas/registry/resolve.ts";
import {
  NO_REFERENCES,
  type RegisteredSchema,
} from "../../processing/schemas/store.ts";
import {
  kindOfFile,
  type RegistryFlags,
  sidesOf,
  withRegistry,
} from "../registry/registry_access.ts";
import type { RecordInputs } from "../cli/formats/line_reader.ts";
import type { InputPlace } from "../cli/formats/input_place.ts";
import { newBytes } from "../../platform/base/new_bytes.ts";

interface EncodeFlags extends RegistryFlags {
  readonly topic: string;
  readonly encode?: string;
  readonly "schema-type"?: ReturnType<typeof kindOfFile>;
  readonly schema?: string;
  readonly "schema-id"?: number;
  readonly message?: string;
  readonly key?: string;
  readonly tombstone: boolean;
}

export interface RecordEncoder {
  /** `null` if only keys are encoded. */
  readonly valueSchema: RegisteredSchema | null;
  encoded(records: RecordInputs): RecordInputs;
  /** Registers the schema of `--schema`. Until then, records can be checked but not sent. */
  register(): Promise<void>;
}

interface FoundSchema extends RegisteredSchema {
  /** Only for a file whose id is not known yet. Returns the id. */
  readonly register?: () => Promise<number>;
}

/** @returns `null` if no flag asks for a schema, and the topic has none for its values. */
export async function openEncoder(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: EncodeFlags,
): Promise<RecordEncoder | null> {
  const isDefault =
    (flags.encode ?? flags.schema ?? flags["schema-id"]) === undefined;
  const ofTopic = isDefault ? await topicSchema(context, config, flags) : null;
  if (isDefault && ofTopic === null) return null;
  const sides = sidesOf("--encode", flags.encode ?? "value", "none");
  if (sides.includes("key") && flags.key !== undefined) {
    throw new UsageError("--key is not encoded: give the keys in the input");
  }
  if (sides.length > 1 && (flags.schema ?? flags["schema-id"]) !== undefined) {
    throw new UsageError(
      "--schema and --schema-id apply to one side: use --encode value or --encode key",
    );
  }
  const encoders = await Promise.all(sides.map(async (side) => {
    const subject = `${flags.topic}-${side}`;
    const schema: FoundSchema = ofTopic ??
      await schemaFor(context, config, flags, subject);
    const encode = parseSchema(schema).encoder({
      style: "plain",
      isFramed: true,
      messageName: side === "value" ? flags.message : null,
    });
    return { side, schema, id: schema.id, encode };
  }));
  const encodeRecord = (
    record: InputRecord | null,
    place: InputPlace,
  ): InputRecord | null => {
    if (record === null) return null;
    const encoded = { ...record };
    for (const { side, schema, id, encode } of encoders) {
      const bytes = record[side];
      if (bytes === null || (flags.tombstone && bytes.length === 0)) continue;
      if (record.decoded?.includes(side) === false) continue;
      try {
        encoded[side] = framed(
          id,
          encode(parseExactJson(decodeUtf8(bytes))),
          newBytes,
        );
      } catch (error) {
        throw new UsageError(
          `${place}: the ${side} does not match schema ${
            schema.register ? flags.schema : id
          }: ${(error as Error).message}`,
        );
      }
    }
    return encoded;
  };
  return {
    valueSchema: encoders.find(({ side }) => side === "value")?.schema ?? null,
    encoded: (records) => ({
      place: records.place,
      next() {
        const given = records.next();
        return given instanceof Promise
          ? given.then((record) => encodeRecord(record, records.place))
          : encodeRecord(given, records.place);
      },
    }),
    async register() {
      for (const encoder of encoders) {
        encoder.id = await encoder.schema.register?.() ?? encoder.id;
      }
    },
  };
}

export function findSchema(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: RegistryFlags,
  subject: string,
): Promise<RegisteredSchema | null> {
  return withRegistry(
    context,
    config,
    flags,
    (registry) => latestSchema(registry, subject),
  );
}

/** @throws {ExitError} If the registry cannot be read: plain JSON could break the topic's consumers. */
async function topicSchema(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: EncodeFlags,
): Promise<RegisteredSchema | null> {
  const subject = `${flags.topic}-value`;
  const advice = "--encode none sends plain JSON";
  const schema = await findSchema(context, config, flags, subject).catch(
    (error) => {
      const code = exitCodeOf(error);
      // Without a cluster, the advice would not help.
      if (context.interrupted.aborted || code === ExitCode.UNREACHABLE) {
        throw error;
      }
      throw new ExitError(
        code,
        `cannot look up the schema ${subject}: ${error.message}; ${advice}`,
      );
    },
  );
  if (schema !== null) {
    context.note(
      `note: encoding with schema ${schema.id} of ${subject}; ${advice}`,
    );
  }
  return schema;
}

async function schemaFor(
  context: CommandContext,
  config: ReadonlyMap<string, string>,
  flags: EncodeFlags,
  subject: string,
): Promise<FoundSchema> {
  const { schema: path, "schema-id": id } = flags;
  if (path !== undefined) {
    const kind = flags["schema-type"] ?? kindOfFile(path, "--schema-type");
    const text = await readText(context, path);
    const source = { kind, text, references: NO_REFERENCES };
    const json = { schema: text, ...kind !== "AVRO" && { schemaType: kind } };
    const reject = (error: unknown): never => {
      if (error instanceof RegistryError || error instanceof SchemaError) {
        throw new ExitError(ExitCode.REFUSED, `${path}: ${error.message}`);
      }
      throw error;
    };
    try {
      parseSchema(source, { isStrict: true });
    } catch (error) {
      reject(error);
    }
    const register = () =>
      withRegistry(
        context,
        config,
        flags,
        (registry) => registry.register(subject, json),
      ).catch(reject);
    return id === undefined
      ? { ...source, id: 0, register }
      : { ...source, id };
  }
  const found = await withRegistry(
    context,
    config,
    flags,
    (registry) =>
      id === undefined
        ? latestSchema(registry, subject)
        : schemaById(registry, id),
  );
  if (found !== null) return found;
  throw new ExitError(
    ExitCode.NOT_FOUND,
    id === undefined
      ? `subject ${subject} does not exist; register a schema for it, or pass --schema FILE`
      : `the registry has no schema ${id}`,
  );
}
