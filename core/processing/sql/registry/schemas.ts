// Between a registry, which takes its time, and plans and formats, which wait for nothing:
// schemas are fetched before the statements and the records that need them.

import type { Clock } from "../../../platform/host/host.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import {
  isFramed,
  registryFormats,
  schemaIdOf,
  schemaOptions,
} from "../formats/registry.ts";
import { checkProperties } from "../plan/properties.ts";
import type { Settings } from "../plan/settings.ts";
import type { SideFormat, Source } from "../plan/source.ts";
import type {
  SchemaLanguage,
  SchemaOptions,
} from "../../schemas/columns/language.ts";
import {
  NO_REFERENCES,
  type RegisteredSchema,
  type SchemaStore,
} from "../../schemas/store.ts";
import type { Statement } from "../text/syntax.ts";
import { type Field, typeText } from "../../values/sql_type.ts";
import type { Registry } from "../../schemas/registry/registry.ts";
import { latestSchema, schemaById } from "../../schemas/registry/resolve.ts";

/** For so long, an id that the registry does not have is not asked for again. */
const MISSING_MS = 5000;
const MISSING_MAX = 10_000;

/** The latest schema of a subject, or one by its id, as a statement found it. */
export interface FoundSchema {
  readonly subject: string | null;
  readonly schema: RegisteredSchema | null;
}

type Sides = Pick<TopicRecord, "key" | "value">;

export class Schemas {
  readonly #missing = new Map<number, number>();
  readonly #written = new WeakMap<Source, Source>();

  /** @param registry Asked for when it is first needed. */
  constructor(
    readonly store: SchemaStore,
    readonly registry: () => Promise<Registry>,
    readonly clock: Clock,
  ) {}

  /** Fetches what a statement takes its columns from. */
  async forStatement(
    statement: Statement,
    { keyFormat, valueFormat }: Settings,
  ): Promise<FoundSchema[]> {
    if (statement.kind !== "create" && statement.kind !== "createAs") return [];
    const { text, number } = checkProperties(
      statement.properties,
      "create",
      statement.at,
    );
    const found: FoundSchema[] = [];
    for (
      const [side, usual] of [["KEY", keyFormat], [
        "VALUE",
        valueFormat,
      ]] as const
    ) {
      const id = number(`${side}_SCHEMA_ID`);
      const name = (text(`${side}_FORMAT`) ?? text("FORMAT") ?? usual)
        ?.toUpperCase();
      if (id !== null) {
        found.push({ subject: null, schema: await this.#byId(id) });
      } else if (
        statement.kind === "create" &&
        registryFormats.some((format) =>
          format.isFramed && format.name === name
        )
      ) {
        const subject = `${text("KAFKA_TOPIC")}-${side.toLowerCase()}`;
        found.push({ subject, schema: await this.latest(subject) });
      }
    }
    return found;
  }

  /** Fetches those that records name and that are new here. */
  async forRecords(
    sources: readonly Source[],
    topic: string,
    records: readonly Sides[],
  ): Promise<void> {
    for (const side of ["key", "value"] as const) {
      if (
        !sources.some((source) =>
          source.topic === topic && isFramed(source[side])
        )
      ) continue;
      for (const { [side]: bytes } of records) {
        const id = bytes && schemaIdOf(bytes);
        if (id !== null && this.store.byId(id) === null) await this.of(bytes!);
      }
    }
  }

  /** The schema that bytes name, if they do. */
  async of(bytes: Uint8Array): Promise<RegisteredSchema | null> {
    const id = schemaIdOf(bytes);
    const nowMs = this.clock.monotonicMs();
    if (id === null || id <= 0 || nowMs < (this.#missing.get(id) ?? 0)) {
      return null;
    }
    const schema = await this.#byId(id);
    if (this.#missing.size >= MISSING_MAX) this.#missing.clear();
    if (schema === null) this.#missing.set(id, nowMs + MISSING_MS);
    return schema;
  }

  /** The source with the ids that its records are written by, registered where they are new. */
  async forWriting(source: Source): Promise<Source> {
    const ready = this.#written.get(source) ?? {
      ...source,
      key: await this.#withId(source.key, source.keys, source),
      value: await this.#withId(source.value, source.values, source),
    };
    this.#written.set(source, ready);
    return ready;
  }

  /** Deletes the subjects of a topic that is gone. */
  async remove({ key, value }: Source): Promise<void> {
    for (const { schemas } of [key, value].filter(isFramed)) {
      await (await this.registry()).remove(schemas.subject);
    }
  }

  async #withId(
    side: SideFormat,
    columns: readonly Field[],
    { isQueried }: Source,
  ): Promise<SideFormat> {
    if (
      !isFramed(side) || side.schemas.writeId !== null || columns.length === 0
    ) return side;
    const { schemas, format: { language } } = side;
    const options = schemaOptions(side.format, side);
    // Into a topic of others goes what their readers know.
    let schema = isQueried ? null : await this.latest(schemas.subject);
    if (schema === null || !holds(schema, columns, language, options)) {
      const { kind } = language;
      const text = language.schemaOf(columns, options);
      const json = {
        ...kind === "AVRO" ? {} : { schemaType: kind },
        schema: text,
      };
      const id = await (await this.registry()).register(schemas.subject, json);
      schema = { id, kind, text, references: NO_REFERENCES };
      this.store.add(null, schema);
    }
    return { ...side, schemas: { ...schemas, writeId: schema.id } };
  }

  /** Fetches the latest schema of a subject, with its references. */
  async latest(subject: string): Promise<RegisteredSchema | null> {
    const schema = await latestSchema(await this.registry(), subject);
    this.store.add(subject, schema);
    return schema;
  }

  async #byId(id: number): Promise<RegisteredSchema | null> {
    if (this.store.byId(id) === null) {
      this.store.add(null, await schemaById(await this.registry(), id));
    }
    return this.store.byId(id);
  }
}

/** Whether a schema has a field for each column. */
function holds(
  schema: RegisteredSchema,
  columns: readonly Field[],
  language: SchemaLanguage,
  options: SchemaOptions,
): boolean {
  if (schema.kind !== language.kind) return false;
  const text = ({ name, type }: Field) =>
    `${options.isBare ? "" : name} ${typeText(type)}`.toUpperCase();
  try {
    const fields = language.columnsOf(schema, options).map(text);
    return columns.every((column) => fields.includes(text(column)));
  } catch {
    return false;
  }
}
