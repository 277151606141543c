// The schemas of a running persistent query. If the registry loses the schema that the query
// writes with, or gives its id to another one, the schema is registered again.

import { CachedSchema } from "../../schemas/registry/cached_schema.ts";
import type { SchemaJson } from "../../schemas/registry/registry.ts";
import { schemaById } from "../../schemas/registry/resolve.ts";
import { SchemaStore } from "../../schemas/store.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { isFramed } from "../formats/registry.ts";
import { sourcesOf } from "../plan/query_plan.ts";
import type { SideFormat } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import type { Schemas } from "./schemas.ts";

export class QuerySchemas {
  readonly #refreshes: (() => Promise<void>)[] = [];
  #prepared: PersistentQuery | null = null;

  constructor(
    private readonly schemas: Schemas,
    private readonly query: PersistentQuery,
  ) {}

  /** The query with the schemas of its sink registered. A restart keeps them, because its stores have their ids. */
  async prepare(): Promise<PersistentQuery> {
    if (this.#prepared !== null) return this.#prepared;
    this.#refreshes.length = 0;
    const sink = await this.schemas.forWriting(this.query.sink);
    const key = await this.#followed(sink.key);
    const value = await this.#followed(sink.value);
    return this.#prepared = { ...this.query, sink: { ...sink, key, value } };
  }

  /** Fetches the schemas of input records, and checks those of the sink. */
  async beforeRecords(
    topic: string,
    records: readonly Pick<TopicRecord, "key" | "value">[],
  ): Promise<void> {
    await this.schemas.forRecords(sourcesOf(this.query.plan), topic, records);
    for (const refresh of this.#refreshes) await refresh();
  }

  async #followed(side: SideFormat): Promise<SideFormat> {
    if (!isFramed(side) || side.schemas.writeId === null) return side;
    const { writeId, subject } = side.schemas;
    // The shared store takes another schema for the id when the registry does.
    const store = new SchemaStore();
    store.add(null, this.schemas.store.byId(writeId));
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
      current = await watch(await registry.register(subject, json));
    });
    const currentId = () => current.found.id;
    return { ...side, schemas: { ...side.schemas, store, currentId } };
  }
}
