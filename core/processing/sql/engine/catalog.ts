// The catalog: the streams, tables, types and settings that statements have created.

import { likelyName } from "../likely_name.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { readSettings, type Settings } from "../plan/settings.ts";
import type { Source } from "../plan/source.ts";
import { SchemaStore } from "../../schemas/store.ts";
import { SqlError } from "../sql_error.ts";
import type { SqlType } from "../../values/sql_type.ts";

/** A query that writes its results to a topic for as long as it exists. */
export interface PersistentQuery {
  readonly id: string;
  readonly plan: QueryPlan;
  readonly sink: Source;
  /** Whether it writes to a stream that another statement created. */
  readonly isInsert: boolean;
  readonly isPaused: boolean;
}

export class Catalog {
  readonly sources = new Map<string, Source>();
  readonly types = new Map<string, SqlType>();
  readonly settingTexts = new Map<string, string>();
  readonly queries = new Map<string, PersistentQuery>();
  /** Counts the statements that may start a query, for its id. */
  nextQuery = 0;

  /** @param schemas The registry's schemas. */
  constructor(readonly schemas = new SchemaStore()) {}

  /** An independent copy. */
  clone(): Catalog {
    const copy = new Catalog(this.schemas);
    for (
      const name of ["sources", "types", "settingTexts", "queries"] as const
    ) {
      const to: Map<string, unknown> = copy[name];
      for (const [key, value] of this[name]) to.set(key, value);
    }
    copy.nextQuery = this.nextQuery;
    return copy;
  }

  get settings(): Settings {
    return readSettings(this.settingTexts);
  }

  /** @throws {SqlError} If there is none of this name. */
  source(name: string, at: number): Source {
    const source = this.sources.get(name);
    if (source !== undefined) return source;
    throw new SqlError(
      `there is no stream or table ${name}${
        likelyName(name, this.sources.keys())
      }`,
      at,
    );
  }

  /** The query of an id, or ALL. @throws {SqlError} If there is none. */
  queriesNamed(
    { id, at }: { readonly id: string; readonly at: number },
  ): PersistentQuery[] {
    if (id === "ALL") return [...this.queries.values()];
    const query = this.queries.get(id);
    if (query !== undefined) return [query];
    throw new SqlError(
      `there is no query ${id}${likelyName(id, this.queries.keys())}`,
      at,
    );
  }

  /** Queries that read or write a source. */
  queriesOf(name: string): PersistentQuery[] {
    return [...this.queries.values()].filter(({ plan, sink }) =>
      sink.name === name || plan.source.name === name ||
      plan.joins.some(({ source }) => source.name === name)
    );
  }
}
