// The schemas of a running persistent query. If the registry loses the schema that the query
// writes with, or gives its id to another one, the schema is registered again.
//
// The keys of its groups keep the id that they were first stored with. The keys of its input
// cannot: another id puts them in another partition, so the query stops.

import { CachedSchema } from "../../schemas/registry/cached_schema.ts";
import type { SchemaJson } from "../../schemas/registry/registry.ts";
import { schemaById } from "../../schemas/registry/resolve.ts";
import { SchemaStore } from "../../schemas/store.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { isFramed, schemaIdOf } from "../formats/registry.ts";
import { sourcesOf } from "../plan/query_plan.ts";
import type { SideFormat, Source } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import { type FramedState, framedState } from "../topology/framed_state.ts";
import type { Schemas } from "./schemas.ts";

export class QuerySchemas {
  readonly #refreshes: (() => Promise<void>)[] = [];
  #prepared: PersistentQuery | null = null;
  readonly #state: FramedState;
  /** The id of the input's keys, if the state is stored under them. */
  #inputKeyId: number | null = null;

  /** @param storedKeyId Reads the id of the keys in internal topics. Omit it if the state is only in memory. */
  constructor(
    private readonly schemas: Schemas,
    private readonly query: PersistentQuery,
    private readonly storedKeyId?: (
      topics: readonly string[],
    ) => Promise<number | null>,
  ) {
    this.#state = framedState(query);
  }

  /** The query with the schemas of its sink registered. */
  async prepare(): Promise<PersistentQuery> {
    if (this.#prepared !== null) return this.#prepared;
    this.#refreshes.length = 0;
    const sink = await this.schemas.forWriting(this.query.sink);
    const { ownTopics, input } = this.#state;
    const key = await this.#followed(sink.key, ownTopics);
    const value = await this.#followed(sink.value, []);
    this.#inputKeyId = input &&
      (await this.storedKeyId?.([input.topic]) ?? null);
    return this.#prepared = { ...this.query, sink: { ...sink, key, value } };
  }

  /** Fetches the schemas of input records, and checks those of the sink. */
  async beforeRecords(
    topic: string,
    records: readonly Pick<TopicRecord, "key" | "value">[],
  ): Promise<void> {
    await this.schemas.forRecords(sourcesOf(this.query.plan), topic, records);
    for (const refresh of this.#refreshes) await refresh();
    const source = this.#state.input?.source;
    if (source?.topic === topic) this.#checkKeyIds(source, records);
  }

  #checkKeyIds(
    { name, what, key: { schemas } }: Source,
    records: readonly Pick<TopicRecord, "key">[],
  ): void {
    for (const { key } of records) {
      const id = key && schemaIdOf(key);
      if (id === null || id === this.#inputKeyId) continue;
      // Such a record is skipped and counted.
      if (this.schemas.store.ofRecord(id, schemas!.subject) === null) continue;
      this.#inputKeyId ??= id;
      if (id === this.#inputKeyId) continue;
      throw new SqlError(
        `a key of ${name} has schema id ${id}, but the query's state has keys with id ${this.#inputKeyId}, ` +
          "so equal keys would not match; create the query again on a copy with plain keys: " +
          `CREATE ${what} … WITH (KEY_FORMAT='JSON') AS SELECT * FROM ${name}`,
      );
    }
  }

  /** @param stateTopics The internal topics whose keys have this side's schema. */
  async #followed(
    side: SideFormat,
    stateTopics: readonly string[],
  ): Promise<SideFormat> {
    if (!isFramed(side) || side.schemas.writeId === null) return side;
    const { writeId, subject } = side.schemas;
    // The shared store takes another schema for the id when the registry does.
    const store = new SchemaStore();
    const stateId = await this.storedKeyId?.(stateTopics) ?? writeId;
    store.add(null, { ...this.schemas.store.byId(writeId)!, id: stateId });
    const registry = await this.schemas.registry();
    const watch = async (id: number) => {
      const found = await schemaById(registry, id, subject);
      if (found === null) {
        throw new SqlError(`the registry has no schema ${id}`);
      }
      const cached = new CachedSchema(
        registry,
        this.schemas.clock,
        found,
        subject,
      );
      return { cached, found };
    };
    let current = await watch(writeId);
    const { schema, schemaType, references } =
      (await registry.byId(writeId, subject))!;
    const json: SchemaJson = { schema, schemaType, references };
    this.#refreshes.push(async () => {
      await current.cached.refresh();
      if (current.cached.holds(current.found)) return;
      const id = await registry.register(subject, json);
      // Without stored keys, a server that starts now would choose the new id.
      if (
        this.storedKeyId && stateTopics.length > 0 &&
        await this.storedKeyId(stateTopics) !== stateId
      ) {
        this.#prepared = null;
        this.schemas.expire();
        throw new SqlError(
          `the schema of ${subject} now has id ${id}, so the query must be restarted`,
        );
      }
      current = await watch(id);
    });
    const currentId = () => current.found.id;
    return {
      ...side,
      schemas: { ...side.schemas, store, writeId: stateId, currentId },
    };
  }
}
